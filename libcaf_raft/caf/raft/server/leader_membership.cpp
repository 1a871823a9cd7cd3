#include "caf/raft/core/leader_membership.hpp"

#include "caf/raft/core/change_plan.hpp"
#include "caf/raft/core/membership.hpp"
#include "caf/raft/server/leader_actor.hpp"
#include "caf/raft/wire/configuration_codec.hpp"

// How a leader changes the members, for clients and on its own.

namespace caf::raft {

void leader_state::on(const request_change& msg) {
  if (context_.over())
    return context_.refuse(msg);
  change_result result;
  result.from = leader_.state.me;
  result.term = leader_.state.term;
  result.id = msg.id;
  auto ok = core::check_request(msg.what);
  auto begun = ok ? core::begin_change(leader_, msg.what, context_.now(),
                                       context_.cfg())
                  : ok.error();
  if (!begun) {
    result.code = begun.error().code;
    result.text = begun.error().text;
  } else {
    result.members = begun->result;
    if (begun->append)
      result.entry = append_members(std::move(*begun->append));
  }
  result.newest = leader_.state.log.newest_configuration().index;
  context_.reply(msg.from.id, std::move(result));
  pump();
}

void leader_state::on(const member_seen& msg) {
  if (context_.over())
    return;
  if (msg.unformed)
    core::on_unformed_member(leader_, msg.member, msg.address);
  else
    core::on_address(leader_, msg.member, msg.address);
  change_members();
}

/// Appends the next configuration if one is due without a request, for example
/// to promote a learner.
void leader_state::change_members() {
  tell_of_slow_learners();
  if (auto next = core::next_configuration(leader_, context_.now(),
                                           context_.cfg())) {
    append_members(std::move(*next));
    pump();
  }
}

/// Warns once for each learner: its operator may not know why it is not
/// promoted.
void leader_state::tell_of_slow_learners() {
  for (auto& [id, x] : leader_.catching_up)
    if (x.too_slow() && slow_.insert(id).second)
      context_.log().warning(
        "member " + to_string(id)
        + " does not catch up: " + std::to_string(core::catch_up::max_rounds)
        + " rounds in a row took longer than an election timeout; it "
          "stays a learner until a round is shorter");
}

entry_id leader_state::append_members(configuration conf) {
  auto value = std::make_shared<const configuration>(std::move(conf));
  auto encoded = wire::encode_configuration(*value);
  auto before = leader_.state.log.newest_configuration().value;
  auto result = core::append_configuration(leader_, value, encoded,
                                           context_.now());
  for (auto& x : before->members) {
    auto* known = core::find_member(*value, x.id);
    if (known != nullptr && known->incarnation != x.incarnation)
      forget(x.id);
  }
  context_.log().info("the members change: new configuration at index "
                      + to_string(result.index) + " with "
                      + std::to_string(value->voters.size()) + " voters among "
                      + std::to_string(value->members.size()) + " members"
                      + (core::is_joint(*value) ? ", joint" : ""));
  context_.note_members(leader_.state);
  return result;
}

bool leader_state::is_member(server_id id) const {
  return core::find_member(leader_.state.members(), id) != nullptr;
}

/// Stops replicating to removed members that know of their removal or have not
/// been heard for too long.
void leader_state::forget_removed() {
  auto leaving = leader_.leaving;
  for (auto& [id, unused] : leaving)
    if (core::told_of_removal(leader_, id, told_[id])
        || core::give_up_on_removed(leader_, id, context_.now(),
                                    context_.cfg()))
      forget(id);
}

/// Drops what was recorded for a removed member, or for an earlier incarnation
/// of a member.
void leader_state::forget(server_id id) {
  told_.erase(id);
  awaited_.erase(id);
  reading_.erase(id);
  senders_.erase(id);
  slow_.erase(id);
}

/// Transfers leadership to a voter. If none can take over, the other members
/// elect a leader by themselves.
void leader_state::step_down() {
  if (!core::must_step_down(leader_) || leader_.transfer_in_progress)
    return;
  auto to = core::begin_transfer(leader_, server_id{}, context_.now(),
                                 context_.cfg());
  if (!to) {
    hand_off(core::role_kind::follower);
    return;
  }
  context_.log().info("this member is not a voter any more: transferring "
                      "leadership to member "
                      + to_string(*to));
  pump();
  tell_successor();
}

} // namespace caf::raft
