#include "caf/raft/core/ledger/delivery.hpp"
#include "caf/raft/core/ledger/messages_in_doubt.hpp"
#include "caf/raft/server/applier_actor.hpp"

#include <fmt/format.h>

#include <stdexcept>

// The applier's part in messages between groups (docs/internals/messages.md).

namespace caf::raft {

// -- the port of the state machine --------------------------------------------

void applier_state::send(const core::group_address& to,
                         in_machine::outgoing_message x) {
  if (!sending_entry_.index)
    throw std::logic_error{"only apply and upgrade may send messages"};
  ledger_.is_used = true;
  auto id = ledger_.messages.sent.add(life_, sending_entry_, to, std::move(x));
  if (courier_.term)
    courier_.changed.push_back(id);
}

size_t applier_state::backlog(const core::group_address& to) const {
  return ledger_.messages.sent.backlog(to);
}

bool applier_state::is_full(const core::group_address& to) const {
  return ledger_.messages.sent.is_full(to);
}

// -- batches for the courier --------------------------------------------------

void applier_state::on(const collect_batches& msg) {
  if (msg.term != courier_.term) {
    courier_ = {msg.term};
    look_at_all_channels();
  }
  batches_due answer{msg.term};
  for (auto id : msg.ended) {
    courier_.under_way.erase(id);
    courier_.changed.push_back(id);
    if (msg.asks_for_empty && ledger_.messages.sent.is_empty(id))
      answer.empty.push_back(id);
  }
  if (!answer.empty.empty())
    post(self_, server_, std::move(answer));
  hand_out_batches();
}

void applier_state::look_at_all_channels() {
  if (courier_.term)
    for (auto& [id, x] : ledger_.messages.sent.all())
      courier_.changed.push_back(id);
}

void applier_state::hand_out_batches() {
  // A command that has thrown may have sent messages before.
  if (courier_.changed.empty() || is_halted_)
    return;
  auto& sent = ledger_.messages.sent;
  auto is_held = ledger_.messages.is_held(life_);
  batches_due result{courier_.term};
  for (auto id : courier_.changed) {
    if (courier_.under_way.contains(id) || (is_held && !sent.is_overflow(id)))
      continue;
    if (auto batch = sent.next_batch(life_, id)) {
      courier_.under_way.insert(id);
      result.batches.push_back(std::move(*batch));
    }
  }
  courier_.changed.clear();
  if (!result.batches.empty())
    post(self_, server_, std::move(result));
}

in_machine::outbox_counts applier_state::count_messages() const {
  auto& all = ledger_.messages;
  auto& total = all.sent.total();
  return {.has_sent = all.sent.has_sent(),
          .has_exchanged = all.has_exchanged(),
          .is_held = all.is_held(life_),
          .messages = total.messages,
          .size_in_bytes = total.size_in_bytes,
          .full_backlogs = total.full};
}

// -- at the receiver ----------------------------------------------------------

void applier_state::apply(const op::deliver& x, operation_call& call) {
  using kind = core::receipt::kind_t;
  auto& all = ledger_.messages;
  if (all.is_held(life_) || all.is_replaced(life_, x.from)) {
    call.result.answer = core::encode_receipt({kind::not_yet});
    return;
  }
  all.last_cut = {};
  if (auto known = all.received.look_up(x)) {
    call.result.answer = encode_receipt(std::move(*known));
    return;
  }
  core::receipt result;
  if (x.mode == delivery_mode::refuse
      || env_.skipped.contains(call.result.entry)) {
    result.kind = kind::refused;
  } else {
    auto answer = run_command(call.entry, call.command);
    // A machine with a disk of its own does not answer again after a restart.
    if (x.mode == delivery_mode::apply_and_answer
        && call.entry.index > known_to_machine_
        && answer.size() <= in_machine::max_message_answer_bytes)
      result = {kind::answered, std::move(answer)};
  }
  all.received.take(x, result);
  call.result.answer = encode_receipt(std::move(result));
}

// -- at the sender ------------------------------------------------------------

void applier_state::apply(const op::route& x, operation_call&) {
  ledger_.messages.sent.route(life_, x);
}

/// Messages cannot be taken back. A member that went on with other ones would deliver some
/// twice, and miss the notices of others.
bool applier_state::check_sent(const settled_range& x) {
  if (is_halted_ || ledger_.messages.sent.knows(x))
    return !is_halted_;
  auto problem = fmt::format(
    "the group has settled a message of entry {} that this member has not sent",
    x.last.entry.value);
  if (env_.skipped.empty())
    fail(problem, "the state machine sends other messages than it did before. "
                  "Make sure that apply is deterministic, also in the order of "
                  "its messages. If you have changed it, start the former "
                  "program, and make the change in a new version");
  else if (!env_.catalog && self_ != nullptr)
    fail(problem,
         "a skipped entry had already led to messages. Start the members "
         "without skipping it, and correct the program instead");
  else // A catalog cannot take a skip back, and a recovery is the last resort.
    env_.say.error(
      problem
      + ". The messages after the skipped entry may be lost or applied twice");
  return false;
}

bool applier_state::settle(const settled_range& x) {
  auto& all = ledger_.messages;
  // Overflow concerns no other group.
  if (!all.sent.is_overflow(x.channel)) {
    if (all.is_held(life_))
      return false;
    all.last_cut = {};
  }
  return all.sent.settle(life_, x);
}

void applier_state::apply(const op::acknowledge&, operation_call& call) {
  for (auto& x : core::items_in<settled_range>(call.items))
    if (check_sent(x))
      settle(x);
}

void applier_state::apply(const op::notify& x, operation_call& call) {
  if (!check_sent(x.range))
    return;
  if (x.is_shortened == 0) {
    if (settle(x.range))
      run_command(call.entry, call.command);
    return;
  }
  auto command = whole_notice(ledger_.messages.sent, x.range, call.command);
  if (!command || !settle(x.range))
    return;
  run_command(call.entry, *command);
  // Subscribers cannot read this command from the log, so they get a gap.
  ledger_.voids.forget_up_to(call.entry.index);
  new_voids_.forget_up_to(call.entry.index);
}

// -- backups and restores -----------------------------------------------------

void applier_state::apply(const op::hold& x, operation_call& call) {
  auto& all = ledger_.messages;
  call.result.answer.resize(all.has_exchanged() ? 1 : 0);
  if (auto i = all.holds.find(x.cut); i != all.holds.end()) {
    call.result.original = i->second.since;
    return;
  }
  apply(op::open_session{.time_to_live = x.time_to_live, .is_hidden = 1}, call);
  if (call.result.code != errc::none)
    return;
  // The snapshot of one backup must not pass for that of another.
  all.last_cut
    = cut_id{x.cut.value + (all.is_held(life_) ? all.last_cut.value : 0)};
  all.holds[x.cut] = {call.result.entry, life_};
}

/// To end a hold is always safe, since its backup checks it after the snapshot.
std::optional<wall_time> applier_state::next_end_of_hold() {
  constexpr auto longest_silence = std::chrono::seconds(40);
  if (ledger_.messages.holds.empty() && hold_ends_.empty())
    return std::nullopt;
  auto time = now(self_);
  for (auto& [cut, x] : ledger_.messages.holds)
    hold_ends_.try_emplace(as_client::session_id{x.since.index.value},
                           time + longest_silence);
  std::erase_if(hold_ends_,
                [this](auto& x) { return !ledger_.sessions.is_open(x.first); });
  if (hold_ends_.empty())
    return std::nullopt;
  auto first = std::ranges::min_element(hold_ends_, {},
                                        [](auto& x) { return x.second; });
  return wall_now(env_.cfg) + (first->second - time);
}

void applier_state::end_hold(as_client::session_id id) {
  auto is_meant = [id](auto& x) {
    return x.second.since.index.value == id.value;
  };
  if (std::erase_if(ledger_.messages.holds, is_meant) > 0)
    look_at_all_channels();
}

void applier_state::apply(const op::summarize&, operation_call& call) {
  auto& all = ledger_.messages;
  if (std::exchange(all.restored_in, life_) != life_)
    all.restored.clear();
  for (auto x : core::items_in<named_sender>(call.items))
    all.restored[x.address] = std::max(all.restored[x.address], x.id);
  all.sent.forget_routes(all.restored);
  call.result.answer = encode_summary(summary_of(all));
}

} // namespace caf::raft
