#pragma once

// Includes all headers of offline/.

#include "caf/raft/offline/recovery.hpp"
#include "caf/raft/stopped_member.hpp"
