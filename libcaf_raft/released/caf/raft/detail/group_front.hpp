#pragma once

// An include path of earlier releases.

#include "caf/raft/handle/group_front.hpp"
