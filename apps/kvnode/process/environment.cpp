#include "kvnode/process/environment.hpp"

#include <boost/algorithm/string/case_conv.hpp>

#include <unistd.h>

#include <algorithm>
#include <cstring>

namespace kvnode {

std::vector<std::string> variable_names() {
  std::vector<std::string> result;
  for (auto* i = environ; *i != nullptr; ++i)
    result.emplace_back(*i, std::strcspn(*i, "="));
  return result;
}

std::vector<std::string> own_variables(const std::vector<std::string>& names) {
  constexpr std::string_view host = "_SERVICE_HOST";
  auto result = names;
  std::erase_if(result, [](auto& x) { return !x.starts_with("KVNODE_"); });
  for (const auto& name : names)
    if (name.ends_with(host))
      std::erase_if(
        result, [service = name.substr(0, name.size() - host.size())](auto& x) {
          return x.starts_with(service + "_SERVICE_")
                 || x.starts_with(service + "_PORT");
        });
  return result;
}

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
