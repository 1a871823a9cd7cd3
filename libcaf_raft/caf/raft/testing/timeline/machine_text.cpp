#include "caf/raft/testing/machine_text.hpp"

#include <fmt/format.h>

#include <cxxabi.h>

#include <cstdlib>
#include <memory>

namespace caf::raft::testing::detail {

std::string short_name(const std::type_info& type) {
  auto status = 0;
  std::unique_ptr<char, decltype(&std::free)> name{
    abi::__cxa_demangle(type.name(), nullptr, nullptr, &status), &std::free};
  std::string result = name ? name.get() : type.name();
  auto end_of_arguments = result.find('<');
  auto colon = result.rfind(':', end_of_arguments);
  return colon == std::string::npos ? result : result.substr(colon + 1);
}

std::string number_text(double x) {
  return fmt::format("{}", x);
}

} // namespace caf::raft::testing::detail
