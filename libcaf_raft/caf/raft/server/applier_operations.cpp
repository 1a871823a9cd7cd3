#include "caf/raft/assert.hpp"
#include "caf/raft/fields.hpp"
#include "caf/raft/once.hpp"
#include "caf/raft/server/applier_actor.hpp"
#include "caf/raft/timer_table.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <variant>

// How the applier applies operations: the entries of the library itself.

namespace caf::raft {

void applier_state::apply_operation(const entry& entry,
                                    applied_answer& result) {
  auto x = decode_operation(entry.payload());
  CAF_RAFT_ASSERT(x);
  ledger_.is_used = true;
  operation_call call{
    {entry.index(), entry.term(), time_}, x->command, result, x->items};
  ledger_.sessions.enter_term(entry.term(), time_);
  for (auto id : ledger_.sessions.expire(time_))
    session_ended(id);
  std::visit([&](auto& what) { apply(what, call); }, x->what);
  if (has_command(*x) && last_command_ != entry.index())
    note_void(entry.index());
}

void applier_state::note_void(index_t index) {
  ledger_.voids.add(index);
  new_voids_.add(index);
}

// -- sessions -----------------------------------------------------------------

using namespace as_client;
using namespace in_machine;

namespace {

/// Answers a repetition as the original was answered.
void answer_again(const core::kept_operation& x, applied_answer& result) {
  result.original = x.entry;
  if (x.answer)
    result.answer = to_bytes(*x.answer);
  else
    result.code = x.entry.index ? errc::compacted : errc::rejected;
}

/// The limits of one round, which the commands of clients wait behind.
constexpr size_t max_due_operations = 1024;
constexpr size_t max_due_bytes = 256 << 10;

timer_table::session_test test_of(const core::sessions& xs) {
  return [&xs](as_client::session_id id) { return xs.is_open(id); };
}

} // namespace

void applier_state::apply(const op::open_session& x, operation_call& call) {
  call.result.code = ledger_.sessions.open(session_id{call.entry.index.value},
                                           x.time_to_live, time_,
                                           x.is_hidden != 0);
}

void applier_state::apply(const op::renew_session& x, operation_call& call) {
  hold_ends_.erase(x.session);
  if (!ledger_.sessions.renew(x.session, time_))
    call.result.code = errc::session_ended;
}

void applier_state::apply(const op::close_session& x, operation_call&) {
  if (ledger_.sessions.close(x.session))
    session_ended(x.session);
}

void applier_state::apply(const op::once& x, operation_call& call) {
  operation_id id{x.session, x.number};
  auto past = ledger_.sessions.use(id, x.done_below, time_);
  if (past.is_too_late) {
    call.result.code = errc::session_ended;
    return;
  }
  if (past.end != nullptr)
    return answer_again(*past.end, call.result);
  if (env_.skipped.contains(call.result.entry)) {
    ledger_.sessions.keep(id, entry_id{}, std::nullopt);
    return;
  }
  // A machine with a disk of its own does not answer again after a restart.
  auto has_answer = call.entry.index > known_to_machine_;
  call.entry.client = past.client;
  call.result.answer = run_command(call.entry, call.command);
  ledger_.sessions.keep(
    id, call.result.entry,
    has_answer ? std::optional<bytes_view>{call.result.answer} : std::nullopt);
}

void applier_state::apply(const op::settle& x, operation_call& call) {
  operation_id id{x.session, x.number};
  auto past = ledger_.sessions.use(id, 0, time_);
  if (past.is_too_late) {
    call.result.code = errc::session_ended;
    return;
  }
  fate result;
  if (past.end == nullptr)
    ledger_.sessions.keep(id, entry_id{}, std::nullopt);
  else if (auto& answer = past.end->answer)
    result = {past.end->entry.index, to_bytes(*answer)};
  else
    result = {past.end->entry.index, std::nullopt};
  call.result.answer = to_fields(result);
}

// -- timers -------------------------------------------------------------------

// Time as an input: the applier says what is due, the leader's server proposes it
// (server_proposals.cpp), and the applier of each member checks it again.

void applier_state::advance_time(wall_time of_leader) {
  constexpr auto tolerance = std::chrono::seconds(10);
  if (of_leader >= time_) {
    time_ = of_leader;
    has_warned_of_time_ = false;
  } else if (!has_warned_of_time_ && of_leader < time_ - tolerance) {
    has_warned_of_time_ = true;
    env_.say.warning(
      fmt::format("the log has a time that is {} s earlier than one before it. "
                  "For that long, the replicated time stands still, and timers "
                  "and sessions wait. Check the clocks of all members",
                  (time_ - of_leader) / std::chrono::seconds(1)));
  }
}

/// Returns the time at which the leader has something to propose, if there is one.
std::optional<wall_time> applier_state::next_due() {
  auto result = ledger_.sessions.next_due(applied_.term);
  if (auto* timers = machine_->table_of_timers())
    timers->visit(test_of(ledger_.sessions), [&](timer_key, auto& x) {
      result = std::min(x.due, result.value_or(x.due));
      return false;
    });
  // The clock of the leader may be behind the replicated time.
  if (result && *result <= time_)
    return wall_time::min();
  auto of_hold = next_end_of_hold();
  return result && of_hold ? std::min(result, of_hold) : result;
}

void applier_state::on(const collect_due& msg) {
  due_operations result{.until = std::max(msg.now, time_)};
  auto end = ledger_.sessions.next_due(applied_.term);
  if (end && *end <= result.until)
    result.operations.push_back(encode_operation({op::tick{*end}}));
  for (auto [session, time] : hold_ends_)
    if (time <= now(self_))
      result.operations.push_back(
        encode_operation({op::close_session{session}}));
  size_t size = 0;
  auto add = [&](timer_key key, const timer_table::timer& x) {
    if (x.due > result.until)
      return false;
    auto payload = encode_operation({op::fire{key.value}, x.command});
    if (payload.size() <= msg.max_command_bytes) {
      size += payload.size();
      result.operations.push_back(std::move(payload));
    } else if (!std::exchange(has_warned_of_timer_, true)) {
      env_.say.error("timer " + to_string(key)
                     + " cannot fire: its command needs a larger "
                       "max_command_bytes");
    }
    return result.operations.size() < max_due_operations
           && size < max_due_bytes;
  };
  if (auto* timers = machine_->table_of_timers())
    timers->visit(test_of(ledger_.sessions), add);
  post(self_, server_, std::move(result));
}

void applier_state::session_ended(as_client::session_id id) {
  end_hold(id);
  if (auto* timers = machine_->table_of_timers())
    timers->session_ended(id);
}

void applier_state::apply(const op::tick&, operation_call&) {
  // Sessions end before every operation.
}

void applier_state::apply(const op::fire& x, operation_call& call) {
  // The timers of such a machine are those of a later entry, so it is not known
  // whether this one has fired.
  if (call.entry.index <= known_to_machine_) {
    ledger_.voids.forget_up_to(call.entry.index);
    new_voids_.forget_up_to(call.entry.index);
    return;
  }
  auto* timers = machine_->table_of_timers();
  if (timers != nullptr
      && timers->take(timer_key{x.timer}, time_, test_of(ledger_.sessions)))
    run_command(call.entry, call.command);
}

} // namespace caf::raft
