#pragma once

// An include path of earlier releases.

#include "caf/raft/client.hpp"
