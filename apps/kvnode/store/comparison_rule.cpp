#include "kvnode/store/comparison_rule.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>

namespace kvnode {

namespace {

using member_ids = std::set<raft::server_id>;

/// Returns null unless this incarnation of the member has reported.
const report_hash* report_of(const comparison_facts& x,
                             const raft::member& member) {
  auto at = x.reports.find(member.id);
  return at != x.reports.end() && at->second.incarnation == member.incarnation
           ? &at->second
           : nullptr;
}

bool is_majority_of(const raft::configuration& members, const member_ids& ids) {
  auto suffices = [&](const std::vector<raft::server_id>& voters) {
    auto count = std::count_if(voters.begin(), voters.end(),
                               [&](auto id) { return ids.contains(id); });
    return 2 * static_cast<size_t>(count) > voters.size();
  };
  return suffices(members.voters)
         && (members.outgoing.empty() || suffices(members.outgoing));
}

/// @param agreeing The members that have the right hash.
bool can_do_without_one(const comparison_facts& x, member_ids agreeing) {
  std::erase_if(agreeing, [&](auto id) { return !x.alive.contains(id); });
  return x.are_members_committed && x.members.outgoing.empty()
         && is_majority_of(x.members, agreeing);
}

/// Returns the member to rebuild now; none if each has to wait.
raft::server_id next_to_rebuild(const comparison_facts& x,
                                const member_ids& diverged) {
  for (auto& member : x.members.members)
    if (member.returns)
      return diverged.contains(member.id) ? member.id : raft::server_id{};
  for (auto id : {x.rebuilt, x.leader})
    if (diverged.contains(id))
      return id;
  return diverged.empty() ? raft::server_id{} : *diverged.begin();
}

std::string members_text(const member_ids& ids) {
  std::vector<uint64_t> numbers;
  for (auto id : ids)
    numbers.push_back(id.value);
  return fmt::format("member{} {}", ids.size() == 1 ? "" : "s",
                     fmt::join(numbers, ", "));
}

std::map<uint64_t, member_ids> members_by_hash(const comparison_verdict& x) {
  std::map<uint64_t, member_ids> result;
  for (auto& [id, hash] : x.hashes)
    result[hash].insert(id);
  return result;
}

} // namespace

bool has_all_reports(const comparison_facts& x) {
  auto& all = x.members.members;
  return std::all_of(all.begin(), all.end(), [&](const raft::member& y) {
    return !x.alive.contains(y.id) || report_of(x, y) != nullptr;
  });
}

comparison_verdict judge(const comparison_facts& x) {
  comparison_verdict result{.entry = x.entry};
  for (auto& member : x.members.members)
    if (auto* report = report_of(x, member))
      result.hashes.push_back({member.id, report->hash});
    else if (member.id == x.rebuilt)
      result.rebuilt = member.id; // It is not back yet.
  for (auto& [hash, ids] : members_by_hash(result)) {
    auto originals = ids;
    std::erase_if(originals, [&](auto id) { return x.reports.at(id).is_copy; });
    auto has_all = std::ranges::all_of(x.members.voters,
                                       [&agreeing = ids](auto id) {
                                         return agreeing.contains(id);
                                       });
    auto needs_copies = !has_all && !is_majority_of(x.members, originals);
    if (!is_majority_of(x.members, ids)
        || (needs_copies && ids.size() < result.hashes.size()))
      continue;
    result.right_hash = hash;
    result.needs_copies = needs_copies;
    if (!result.rebuilt && can_do_without_one(x, ids))
      result.rebuilt = next_to_rebuild(x, diverged_in(result));
  }
  return result;
}

std::string_view to_string(comparison_result x) {
  constexpr std::string_view names[] = {"equal", "diverged", "split",
                                        "incomplete"};
  return names[static_cast<size_t>(x)];
}

comparison_result conclusion_of(const comparison_verdict& x) {
  if (x.right_hash == 0 && members_by_hash(x).size() > 1)
    return comparison_result::split;
  if (!diverged_in(x).empty())
    return comparison_result::diverged;
  return x.right_hash == 0 ? comparison_result::incomplete
                           : comparison_result::equal;
}

std::set<raft::server_id> diverged_in(const comparison_verdict& x) {
  member_ids result;
  for (auto& [id, hash] : x.hashes)
    if (x.right_hash != 0 && hash != x.right_hash)
      result.insert(id);
  if (x.rebuilt)
    result.insert(x.rebuilt);
  return result;
}

std::string verdict_text(const comparison_verdict& x) {
  std::vector<std::string> groups;
  for (auto& [hash, ids] : members_by_hash(x))
    groups.push_back(fmt::format("{:016x} at {}", hash, members_text(ids)));
  auto hashes = fmt::format("At entry {}, the hash was {}.", x.entry.value,
                            groups.empty()
                              ? "reported by no member"
                              : fmt::to_string(fmt::join(groups, "; ")));
  switch (conclusion_of(x)) {
    case comparison_result::equal:
      return "The states are equal. " + hashes;
    case comparison_result::split:
      return "The states of the members differ, and none has a majority. "
             + hashes;
    case comparison_result::incomplete:
      return "Too few voters have compared their states. " + hashes;
    case comparison_result::diverged:
      break;
  }
  return fmt::format(
    "The state of {} has diverged from that of the majority. {} {}",
    members_text(diverged_in(x)), hashes,
    x.rebuilt ? fmt::format("Member {} is being rebuilt.", x.rebuilt.value)
              : "No member can be taken out at present.");
}

} // namespace kvnode
