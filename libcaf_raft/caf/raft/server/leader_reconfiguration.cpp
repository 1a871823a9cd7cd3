#include "caf/raft/core/change_plan.hpp"
#include "caf/raft/core/leader_membership.hpp"
#include "caf/raft/core/membership.hpp"
#include "caf/raft/server/leader_actor.hpp"
#include "caf/raft/wire/configuration_codec.hpp"

#include <fmt/format.h>

#include <utility>

// When a leader changes the members, for clients and on its own.

namespace caf::raft {

void leader_state::on(const request_change& msg) {
  change_result result{leader_.state.me, leader_.state.term, msg.id};
  auto ok = core::check_request(msg.what);
  auto begun = ok ? core::begin_change(leader_, msg.what, now(), cfg())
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
  if (begun && !result.entry.index)
    reply_if_still_leading(msg.from.id, std::move(result));
  else
    reply(msg.from.id, std::move(result));
}

void leader_state::on(const member_seen& msg) {
  if (msg.unformed)
    core::on_unformed_member(leader_, msg.member, msg.address);
  else
    core::on_address(leader_, msg.member, msg.address);
  changed_.members = true;
}

/// Appends the next configuration if one is due without a request, for example
/// to promote a learner. Steps down if this member has lost its vote.
void leader_state::change_members() {
  if (auto next = core::next_configuration(leader_, now(), cfg()))
    append_members(std::move(*next));
  is_settled_ = core::is_settled(leader_);
  // The operator of a learner may not know why it is not promoted.
  for (auto& [id, peer] : leader_.peers)
    if (peer.learns && peer.learns->too_slow()
        && !std::exchange(peer.warned, true))
      setup_.say.warning(fmt::format(
        "member {} does not catch up: {} rounds in a row took longer than an "
        "election timeout; it stays a learner until a round is shorter",
        id.value, core::catch_up::max_rounds));
  if (core::must_step_down(leader_) && !leader_.transfer_in_progress)
    step_down();
}

entry_id leader_state::append_members(configuration conf) {
  auto value = std::make_shared<const configuration>(std::move(conf));
  auto encoded = wire::encode_configuration(*value);
  auto result = core::append_configuration(leader_, value, encoded, now());
  publish_lease();
  setup_.say.info(fmt::format("the members change: new configuration at index "
                              "{} with {} voters among {} members{}",
                              result.index.value, value->voters.size(),
                              value->members.size(),
                              core::is_joint(*value) ? ", joint" : ""));
  note_members(leader_.state);
  is_settled_ = false;
  changed_.log = true;
  return result;
}

} // namespace caf::raft
