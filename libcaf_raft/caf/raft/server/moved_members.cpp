#include "caf/raft/server/moved_members.hpp"

#include "caf/raft/core/membership.hpp"

#include <algorithm>

namespace caf::raft {

void moved_members::announced(const member_seen& msg) {
  if (msg.address.empty())
    moved_.erase(msg.member.id);
  else
    moved_[msg.member.id] = {msg};
}

void moved_members::compare(const configuration& committed, time_point now) {
  std::erase_if(moved_, [&](auto& kvp) {
    auto* known = core::find_member(committed, kvp.first);
    return known != nullptr ? known->address == kvp.second.content.address
                            : core::is_removed(committed, kvp.first);
  });
  for (auto& [id, x] : moved_) {
    auto* known = core::find_member(committed, id);
    if (known == nullptr || known->address == x.replaces)
      continue;
    if (!x.replaces.empty())
      x.next = now + doubt;
    x.replaces = known->address;
  }
}

std::vector<member_seen> moved_members::take_due(const configuration& committed,
                                                 time_point now,
                                                 timespan retry) {
  std::vector<member_seen> result;
  for (auto& [id, x] : moved_)
    if (now >= x.next && core::names(committed, x.content.member)) {
      x.next = now + retry;
      result.push_back(x.content);
    }
  return result;
}

time_point moved_members::next_deadline(time_point now) const {
  auto result = time_point::max();
  for (auto& [id, x] : moved_)
    if (x.next > now)
      result = std::min(result, x.next);
  return result;
}

} // namespace caf::raft
