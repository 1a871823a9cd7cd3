#include "kvnode/process/environment.hpp"

#include <boost/algorithm/string/case_conv.hpp>

#include <algorithm>

namespace kvnode {

std::string variable_for(std::string_view option) {
  auto result = "KVNODE_" + boost::to_upper_copy(std::string{option.substr(2)});
  std::replace(result.begin(), result.end(), '-', '_');
  return result;
}

const char* variable_value(const environment& variables,
                           std::string_view option) {
  const auto* value = variables ? variables(variable_for(option).c_str())
                                : nullptr;
  // In a namespace with a service that is called kvnode, Kubernetes gives all containers
  // KVNODE_PORT=tcp://10.0.0.1:9121.
  auto is_service_link = value != nullptr && option == "--port"
                         && std::string_view{value}.find("://")
                              != std::string_view::npos;
  return is_service_link ? nullptr : value;
}

} // namespace kvnode
