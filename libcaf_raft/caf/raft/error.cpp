#include "caf/raft/error.hpp"

#include <array>
#include <stdexcept>

namespace caf::raft {

std::string_view to_string(errc code) {
  // In the order of `errc`.
  constexpr std::array names{"none",
                             "no_leader",
                             "overloaded",
                             "no_space",
                             "outcome_unknown",
                             "rejected",
                             "invalid_argument",
                             "too_large",
                             "compacted",
                             "storage_failed",
                             "wrong_cluster",
                             "removed",
                             "session_ended",
                             "update_pending",
                             "machine_failed"};
  static_assert(names.size() == static_cast<size_t>(errc::machine_failed) + 1);
  auto position = static_cast<size_t>(code);
  return position < names.size() ? names[position] : "unknown";
}

void throw_failure(const failure& reason) {
  throw std::runtime_error(
    reason.text.empty() ? std::string{to_string(reason.code)} : reason.text);
}

} // namespace caf::raft
