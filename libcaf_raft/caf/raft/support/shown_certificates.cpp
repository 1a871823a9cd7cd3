#include "caf/raft/support/shown_certificates.hpp"

namespace caf::raft {

void shown_certificates::add(const std::shared_ptr<const tls_context>& x) {
  std::lock_guard guard{mutex_};
  std::erase_if(all_, [](auto& known) { return known.expired(); });
  all_.emplace_back(x);
}

std::optional<certificate_status>
shown_certificates::most_urgent(wall_time now) const {
  // One that is not valid yet is of no use either.
  auto usable_for = [](const certificate_status& x) {
    return x.left > x.lifetime ? timespan{} : x.left;
  };
  std::optional<certificate_status> result;
  std::lock_guard guard{mutex_};
  auto is_outdated = false;
  for (auto& known : all_) {
    auto x = known.lock();
    if (!x)
      continue;
    auto found = x->status(now);
    is_outdated = is_outdated || found.is_outdated;
    if (!result || usable_for(found) < usable_for(*result))
      result = found;
  }
  if (result)
    result->is_outdated = is_outdated;
  return result;
}

} // namespace caf::raft
