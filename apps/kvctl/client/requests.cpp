#include "kvctl/client/requests.hpp"

#include <fmt/format.h>

namespace kvctl {

void set_consistency(request& read, const std::string& consistency) {
  if (consistency != "linearizable")
    add_query(read, "consistency=" + consistency);
  read.needs_leader = consistency != "local";
}

void require_version(request& change, uint64_t version) {
  change.headers.emplace_back("If-Match", fmt::format("\"{}\"", version));
  // Versions and indexes only grow: one that was replaced never returns.
  change.effect = effect_t::once;
}

void require_absence(request& change) {
  change.headers.emplace_back("If-None-Match", "*");
  change.effect = effect_t::once;
}

request grant_request(uint64_t seconds) {
  // Safe to repeat: a lease whose answer was lost has no keys, and expires.
  return {.method = "POST",
          .target = "/leases",
          .body = fmt::format(R"({{"ttl":{}}})", seconds)};
}

request renew_request(const std::string& lease) {
  return {.method = "POST", .target = "/leases/" + lease};
}

request revoke_request(const std::string& lease) {
  return {.method = "DELETE",
          .target = "/leases/" + lease,
          .effect = effect_t::once,
          .check_with = "kvctl lease show"};
}

} // namespace kvctl
