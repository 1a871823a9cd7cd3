#pragma once

// Includes the headers of offline/ that need no actors.

#include "caf/raft/offline/found_cluster.hpp"
#include "caf/raft/offline/stopped_member.hpp"
#include "caf/raft/offline/survivors.hpp"
