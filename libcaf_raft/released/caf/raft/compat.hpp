#pragma once

// The earlier name of actor.hpp, for programs that include it.

#include "caf/raft/actor.hpp"
#include "caf/raft/compat/actor_api.hpp"
