#pragma once

#include <functional>

namespace kvnode {

/// Returns the value of an environment variable; null if it is not set.
using environment = std::function<const char*(const char* name)>;

} // namespace kvnode
