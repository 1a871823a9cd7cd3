#include "kvnode/store/lease_table.hpp"

#include "kvnode/store/key_table.hpp"

#include <algorithm>

namespace kvnode {

namespace {

std::chrono::microseconds whole_microseconds(raft::time_point x) {
  return std::chrono::floor<std::chrono::microseconds>(x.time_since_epoch());
}

} // namespace

bool may_see(const stored_lease& x, std::string_view prefix) {
  return x.owner.starts_with(prefix) || prefix.starts_with(x.owner);
}

bool may_attach(const stored_lease& x, std::string_view prefix) {
  if (x.owner.starts_with(prefix))
    return true;
  // The keys are sorted, so all between these two have the prefix as well.
  return may_see(x, prefix)
         && (x.keys.empty()
             || (x.keys.begin()->starts_with(prefix)
                 && x.keys.rbegin()->starts_with(prefix)));
}

bool lease_table::has_owners() const {
  return std::ranges::any_of(leases_,
                             [](auto& x) { return !x.second.owner.empty(); });
}

stored_lease* lease_table::find(lease_id id) {
  auto at = leases_.find(id);
  return at == leases_.end() ? nullptr : &at->second;
}

lease_id lease_table::grant(lease_id id, stored_lease x, raft::time_point now,
                            uint64_t salt) {
  // Ids look random, as etcd's do: CoreDNS takes the low bits for a limit of its
  // TTL, and clients that count their own ids must not meet ours.
  constexpr int unused_bits = 64 - 53;
  for (uint64_t n = leases_.size(); id == 0 || leases_.contains(id); ++n)
    id = static_cast<lease_id>(sip_hash({x.renewed.value ^ salt, n}, "")
                               >> unused_bits);
  x.seconds = std::max(x.seconds, min_lease_seconds);
  restart(id, leases_[id] = std::move(x), now);
  return id;
}

void lease_table::renew(lease_id id, raft::index_t entry,
                        raft::time_point now) {
  auto& x = leases_.at(id);
  x.renewed = entry;
  restart(id, x, now);
}

void lease_table::erase(lease_id id) {
  if (auto removed = leases_.extract(id))
    by_deadline_.erase({removed.mapped().deadline, id});
}

void lease_table::restart_all(raft::time_point now) {
  by_deadline_.clear();
  for (auto& [id, x] : leases_)
    restart(id, x, now);
}

std::vector<lease_age> lease_table::ages(raft::time_point now) const {
  using namespace std::chrono;
  std::vector<lease_age> all;
  all.reserve(leases_.size());
  for (auto& [id, x] : leases_) {
    auto age = whole_microseconds(now) - (x.deadline - seconds{x.seconds});
    all.push_back({x.renewed, static_cast<uint64_t>(
                                std::max<int64_t>(age / milliseconds{1}, 0))});
  }
  std::ranges::sort(all, {}, &lease_age::renewed);
  // Leases of about the same age share an item, which has the lowest one.
  std::vector<lease_age> result;
  uint64_t least_of_item = 0;
  for (auto& x : all) {
    if (result.empty()
        || (x.milliseconds < least_of_item
            && x.renewed != result.back().renewed)) {
      auto spread = std::max<uint64_t>(250, x.milliseconds / 1000);
      least_of_item = x.milliseconds - std::min(x.milliseconds, spread);
      result.push_back(x);
    }
    result.back() = {x.renewed,
                     std::min(x.milliseconds, result.back().milliseconds)};
  }
  result.resize(std::max<size_t>(result.size(), 1));
  return result;
}

void lease_table::take_ages(const std::vector<lease_age>& xs,
                            raft::time_point now) {
  using namespace std::chrono;
  for (auto& [id, x] : leases_) {
    auto found = std::ranges::lower_bound(xs, x.renewed, {},
                                          &lease_age::renewed);
    if (found == xs.end())
      continue;
    auto age = std::min(found->milliseconds,
                        static_cast<uint64_t>(x.seconds) * 1000);
    auto deadline = ceil<microseconds>(now.time_since_epoch())
                    + seconds{x.seconds}
                    - milliseconds{static_cast<int64_t>(age)};
    if (deadline >= x.deadline)
      continue;
    by_deadline_.erase({std::exchange(x.deadline, deadline), id});
    by_deadline_.emplace(deadline, id);
  }
}

std::vector<expire_lease> lease_table::due(const due_leases& asked,
                                           raft::time_point now) const {
  std::vector<expire_lease> result;
  for (auto& [deadline, id] : by_deadline_) {
    if (deadline > whole_microseconds(now) || result.size() == asked.limit)
      break;
    result.push_back({id, leases_.at(id).renewed, asked.term});
  }
  return result;
}

int64_t lease_table::seconds_left(const stored_lease& x, raft::time_point now) {
  auto left = x.deadline - whole_microseconds(now);
  return std::max<int64_t>(left / std::chrono::seconds{1}, 0);
}

void lease_table::restart(lease_id id, stored_lease& x, raft::time_point now) {
  by_deadline_.erase({x.deadline, id});
  x.deadline
    = std::chrono::ceil<std::chrono::microseconds>(now.time_since_epoch())
      + std::chrono::seconds{x.seconds};
  by_deadline_.emplace(x.deadline, id);
}

} // namespace kvnode
