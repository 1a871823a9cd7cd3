#include "caf/raft/core/membership.hpp"
#include "caf/raft/data/announcement.hpp"
#include "caf/raft/detail/type_tree.hpp"
#include "caf/raft/server/server_actor.hpp"

#include <fmt/format.h>

#include <utility>

// Members with different programs: what they announce, which requests have to wait
// for an update, and how the leader switches the version of the state machine.

namespace caf::raft {

namespace {

/// For requests of the server itself, for whose answers no client waits.
constexpr request_id no_client{UINT64_MAX};

} // namespace

/// A member that would compute something else from the same log, or misread our
/// data, is treated as if it were cut off.
/// @param text Its `announcement`.
void server_state::compare_programs(const member_identity& from,
                                    const std::string& text) {
  type_conflicts_.erase(from);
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
      type_conflicts_[from] = fmt::format("the state machine of member {} {}",
                                          from.id.value, conflict));
}

void server_state::on(version_changed& msg) {
  version_ = std::move(msg.value);
  missing_version_ = msg.missing;
}

// -- requests -----------------------------------------------------------------

/// Returns why a command must not go to the leader's log; `none` if it may. With
/// `no_leader` it waits, and is checked again.
errc server_state::check_update(const proposal& x) const {
  auto needed = env_.versions.oldest;
  auto operation = x.is_operation ? decode_operation(x.command) : std::nullopt;
  auto command = operation ? operation->command : bytes_view{x.command};
  if (env_.versions.of_command != nullptr && !command.empty())
    needed = std::max(needed, env_.versions.of_command(command));
  if (needed <= version_.running || !newest_)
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
  auto is_new = now_ < elected_at_ + env_.cfg.election_timeout
                || applied_term_ != roles_.term();
  auto others = is_new ? core::unheard::able : core::unheard::unable;
  auto comes
    = version_.problem.empty()
      && core::unable_to_run(needed, *newest_, announced_, others).empty();
  return comes ? errc::no_leader : errc::update_pending;
}

/// Removes the commands that need an update, and returns their results.
std::vector<proposal_result>
server_state::refuse_too_new(std::vector<proposal>& xs) const {
  std::vector<proposal_result> result;
  if (version_.running >= env_.versions.newest)
    return result;
  std::erase_if(xs, [&](const proposal& x) {
    auto code = check_update(x);
    if (code != errc::none)
      result.push_back({x.id, code, {}});
    return code != errc::none;
  });
  return result;
}

// -- the leader ---------------------------------------------------------------

void server_state::propose_switch() {
  // Before that, it is not known which version runs, or whether the group is new.
  if (applied_term_ != roles_.term())
    return;
  if (auto next = core::next_switch(env_.versions, version_.running, *newest_,
                                    announced_))
    propose_own({encode_operation({*next})});
}

/// For a leader that cannot follow the group. Such a member still campaigns, since
/// it may be the only one with all entries.
void server_state::hand_over() {
  if (now_ < next_handover_)
    return;
  std::vector<server_id> successors;
  for (auto& [member, versions] : announced_)
    if (member != env_.me && core::is_voter(*newest_, member.id)
        && (missing_version_ == 0 || versions.has(missing_version_)))
      successors.push_back(member.id);
  if (successors.empty())
    return;
  roles_.tell(request_transfer{env_.me, roles_.term(), no_client,
                               successors[draw() % successors.size()]});
  next_handover_ = now_ + 2 * env_.cfg.election_timeout;
}

// -- status -------------------------------------------------------------------

machine_version_status server_state::describe_versions() const {
  auto result = version_;
  result.oldest = env_.versions.oldest;
  result.newest = env_.versions.newest;
  if (!newest_ || !result.problem.empty())
    return result;
  auto next = core::next_version(env_.versions, result.running);
  auto wants = [&](auto& x) { return x.second.has(next); };
  auto others = roles_.leads() ? core::unheard::unable : core::unheard::able;
  if (std::ranges::any_of(announced_, wants))
    result.held_up_by = core::unable_to_run(next, *newest_, announced_, others);
  for (auto& x : newest_->members) {
    auto i = announced_.find({x.id, x.incarnation});
    if (i != announced_.end() && i->second.newest < result.running)
      result.left_behind.push_back(x.id);
  }
  return result;
}

} // namespace caf::raft
