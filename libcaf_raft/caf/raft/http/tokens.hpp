#pragma once

// The ports for remote clients use these, too, so they are in a lower layer.

#include "caf/raft/support/client_tokens.hpp"
