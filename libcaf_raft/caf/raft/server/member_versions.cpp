#include "caf/raft/server/member_versions.hpp"

#include "caf/raft/core/membership.hpp"
#include "caf/raft/data/announcement.hpp"
#include "caf/raft/detail/type_tree.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caf::raft {

// -- this member --------------------------------------------------------------

void member_versions::changed(version_changed& msg) {
  version_ = std::move(msg.value);
  missing_version_ = msg.missing;
}

bool member_versions::cannot_begin(const configuration_ptr& members) const {
  auto oldest = env_.versions.oldest;
  if (!members || applied_term_ != roles_.term() || running() >= oldest)
    return false;
  auto leads_with_older = [&](auto& x) {
    return x.first.id == roles_.leader().id() && x.second.oldest < oldest;
  };
  return std::ranges::any_of(announced_, leads_with_older)
         || !core::unable_to_run(oldest, *members, announced_,
                                 core::unheard::able)
               .empty();
}

machine_version_status
member_versions::describe(const configuration_ptr& members) const {
  auto result = version_;
  result.oldest = env_.versions.oldest;
  result.newest = env_.versions.newest;
  if (!members || !result.problem.empty())
    return result;
  auto next = core::next_version(env_.versions, result.running);
  auto wants = [&](auto& x) { return x.second.has(next); };
  auto others = roles_.leads() ? core::unheard::unable : core::unheard::able;
  if (std::ranges::any_of(announced_, wants))
    result.held_up_by = core::unable_to_run(next, *members, announced_, others);
  for (auto& x : older_than(result.running))
    if (core::names(*members, x))
      result.left_behind.push_back(x.id);
  return result;
}

// -- other members ------------------------------------------------------------

void member_versions::compare_programs(const member_identity& from,
                                       const std::string& text) {
  conflicts_.erase(from);
  announced_.erase(from);
  auto theirs = parse_announcement(text);
  auto conflict = detail::type_conflict(env_.types, theirs.types,
                                        detail::types_of::member);
  if (!conflict.empty())
    conflict = "has other types, so its messages are ignored: " + conflict;
  else if (theirs.skipped != env_.skipped)
    conflict = fmt::format("skips other entries, so its messages are ignored: "
                           "skip_entries is \"{}\" there, but \"{}\" here",
                           to_string(theirs.skipped), to_string(env_.skipped));
  if (conflict.empty())
    announced_[from] = theirs.versions;
  else
    env_.say.error(
      conflicts_[from] = fmt::format("the state machine of member {} {}",
                                     from.id.value, conflict));
}

void member_versions::changed(const peer_changed& msg) {
  if (msg.release >= this_release)
    outdated_.erase(msg.id);
  else if (msg.release)
    outdated_.insert(msg.id);
}

void member_versions::forget(server_id id) {
  std::erase_if(announced_, [&](auto& x) {
    return x.first.id == id && x.first != env_.me;
  });
}

std::vector<member_identity> member_versions::left_behind() const {
  // A new leader may not have applied the switch yet.
  auto may_run_newest = roles_.leads() && applied_term_ != roles_.term();
  return older_than(may_run_newest ? env_.versions.newest : version_.running);
}

std::vector<member_identity>
member_versions::older_than(uint64_t version) const {
  std::vector<member_identity> result;
  // A group that has halted everywhere must still be able to replace its voters.
  if (!version_.problem.empty())
    return result;
  for (auto& [member, versions] : announced_)
    if (versions.newest < version)
      result.push_back(member);
  return result;
}

std::string member_versions::conflict_with(server_id id) const {
  for (auto& [member, text] : conflicts_)
    if (member.id == id)
      return text;
  return {};
}

// -- commands -----------------------------------------------------------------

/// Returns why a command must not go to the leader's log; `none` if it may. With
/// `no_leader` it waits, and is checked again.
errc member_versions::check_update(const proposal& x,
                                   const configuration_ptr& members,
                                   time_point now) const {
  auto needed = env_.versions.oldest;
  auto operation = x.is_operation ? decode_operation(x.command) : std::nullopt;
  auto is_outdated = [&](auto& y) { return outdated_.contains(y.id); };
  if (operation && members && core::needs_this_release(*operation)
      && std::ranges::any_of(members->members, is_outdated))
    return errc::update_pending;
  auto command = operation ? operation->command : bytes_view{x.command};
  if (env_.versions.of_command != nullptr && !command.empty())
    needed = std::max(needed, env_.versions.of_command(command));
  if (needed <= version_.running || !members)
    return errc::none;
  // Only a leader that knows the command can judge it.
  auto leader = roles_.leader().id();
  if (leader != env_.me.id) {
    for (auto& [member, versions] : announced_)
      if (member.id == leader)
        return versions.newest >= needed ? errc::none : errc::update_pending;
    return errc::no_leader;
  }
  // A new leader may not have heard from all, or applied the switch, yet.
  auto is_new = now < elected_at_ + env_.cfg.election_timeout
                || applied_term_ != roles_.term();
  auto others = is_new ? core::unheard::able : core::unheard::unable;
  auto comes
    = version_.problem.empty()
      && core::unable_to_run(needed, *members, announced_, others).empty();
  return comes ? errc::no_leader : errc::update_pending;
}

std::vector<proposal_result>
member_versions::refuse_too_new(std::vector<proposal>& xs,
                                const configuration_ptr& members,
                                time_point now) const {
  std::vector<proposal_result> result;
  if (version_.running >= env_.versions.newest && outdated_.empty())
    return result;
  std::erase_if(xs, [&](const proposal& x) {
    auto code = check_update(x, members, now);
    if (code != errc::none)
      result.push_back({x.id, code, {}});
    return code != errc::none;
  });
  return result;
}

// -- for a leader -------------------------------------------------------------

std::optional<op::switch_version>
member_versions::next_switch(const configuration& members) const {
  // Before that, it is not known which version runs, or whether the group is new.
  if (applied_term_ != roles_.term())
    return std::nullopt;
  return core::next_switch(env_.versions, version_.running, members,
                           announced_);
}

std::vector<server_id>
member_versions::successors(const configuration& members) const {
  std::vector<server_id> able;
  // A member that has dropped the missing version may have got past it.
  std::vector<server_id> newer;
  for (auto& [member, versions] : announced_)
    if (member != env_.me && core::is_voter(members, member.id)
        && versions.newest >= missing_version_)
      (missing_version_ == 0 || versions.has(missing_version_) ? able : newer)
        .push_back(member.id);
  return able.empty() ? newer : able;
}

} // namespace caf::raft
