#include "caf/raft/support/shown_certificates.hpp"

#include "caf/raft/data/renewal.hpp"

#include <utility>

namespace caf::raft {

void shown_certificates::add(const std::shared_ptr<const tls_context>& x) {
  std::lock_guard guard{mutex_};
  std::erase_if(all_, [](auto& known) { return known.expired(); });
  all_.emplace_back(x);
}

std::optional<certificate_status>
shown_certificates::most_urgent(wall_time now) const {
  // A short-lived certificate must not hide one that is due.
  auto rank = [](const certificate_status& x) {
    // One that is not valid yet is of no use either.
    auto left = x.left > x.lifetime ? timespan{} : x.left;
    return std::pair{!should_renew(x.lifetime, left), left};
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
    if (!result || rank(found) < rank(*result))
      result = found;
  }
  if (result)
    result->is_outdated = is_outdated;
  return result;
}

} // namespace caf::raft
