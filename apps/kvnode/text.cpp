#include "kvnode/text.hpp"

#include "kvnode/units.hpp"

#include <string>

namespace kvnode {

std::optional<caf::raft::read_as::mode> parse_read_mode(std::string_view xs) {
  const std::string at_most = "at-most:";
  if (auto result = read_mode_named(xs); result || !xs.starts_with(at_most))
    return result;
  auto age = parse_time(xs.substr(at_most.size()));
  return age ? read_mode_named(at_most + std::to_string(age->count()))
             : std::nullopt;
}

} // namespace kvnode
