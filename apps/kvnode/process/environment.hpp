#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace kvnode {

/// Returns the value of an environment variable; null if it is not set.
using environment = std::function<const char*(const char* name)>;

/// Returns the names of all variables of this process.
std::vector<std::string> variable_names();

/// Returns the names that begin with `KVNODE_`, except for those with which Kubernetes
/// describes a service.
std::vector<std::string> own_variables(const std::vector<std::string>& names);

/// `--data-dir` becomes `KVNODE_DATA_DIR`.
std::string variable_for(std::string_view option);

/// Returns the value that its variable gives to an option; null if there is none.
const char* variable_value(const environment& variables,
                           std::string_view option);

} // namespace kvnode
