#include "kvnode/text.hpp"

#include "kvnode/units.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace kvnode {

std::optional<caf::raft::read_as::mode> parse_read_mode(std::string_view xs) {
  using enum caf::raft::read_as::kind;
  namespace read_as = caf::raft::read_as;
  constexpr uint64_t one_year_ms = 365ULL * 24 * 60 * 60 * 1000;
  for (auto kind : {linearizable, lease, local})
    if (xs == consistency_name(kind))
      return caf::raft::read_as::mode{.kind = kind};
  auto colon = xs.find(':');
  auto argument = colon == xs.npos ? "" : xs.substr(colon + 1);
  auto number = parse_number(argument);
  if (number && xs.substr(0, colon) == consistency_name(at_least))
    return read_as::at_least{*number};
  auto age = number ? std::chrono::milliseconds(std::min(*number, one_year_ms))
                    : parse_time(argument);
  if (age && xs.substr(0, colon) == consistency_name(at_most))
    return read_as::at_most{
      std::min(*age, std::chrono::milliseconds(one_year_ms))};
  return std::nullopt;
}

} // namespace kvnode
