#include "caf/raft/status.hpp"

namespace caf::raft {

std::string_view to_string(role_name role) {
  // In the order of `role_name`.
  constexpr std::array names{"follower", "pre_candidate", "candidate", "leader",
                             "learner"};
  auto position = static_cast<size_t>(role);
  return position < names.size() ? names[position] : "unknown";
}

} // namespace caf::raft
