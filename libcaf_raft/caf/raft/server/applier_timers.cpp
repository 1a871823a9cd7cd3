#include "caf/raft/server/applier_actor.hpp"

#include "caf/raft/timer_table.hpp"

#include <algorithm>
#include <utility>

// Time as an input: the applier says what is due, the leader's server proposes it
// (server_proposals.cpp), and the applier of each member checks it again.

namespace caf::raft {

using namespace in_machine;

namespace {

/// The limits of one round, which the commands of clients wait behind.
constexpr size_t max_due_operations = 1024;
constexpr size_t max_due_bytes = 256 << 10;

timer_table::session_test test_of(const core::sessions& xs) {
  return [&xs](as_client::session_id id) { return xs.is_open(id); };
}

} // namespace

/// Returns the time at which the leader has something to propose, if there is one.
std::optional<wall_time> applier_state::next_due() {
  auto result = ledger_.sessions.next_due(applied_.term);
  if (auto* timers = machine_->table_of_timers())
    timers->visit(test_of(ledger_.sessions), [&](timer_key, auto& x) {
      result = std::min(x.due, result.value_or(x.due));
      return false;
    });
  // The clock of the leader may be behind the replicated time.
  return result && *result <= time_ ? wall_time::min() : result;
}

void applier_state::on(const collect_due& msg) {
  due_operations result{.until = std::max(msg.now, time_)};
  auto end = ledger_.sessions.next_due(applied_.term);
  if (end && *end <= result.until)
    result.operations.push_back(encode_operation({op::tick{*end}}));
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
  post(self_, env_.server, std::move(result));
}

void applier_state::session_ended(as_client::session_id id, operation_call&) {
  if (auto* timers = machine_->table_of_timers())
    timers->session_ended(id);
}

void applier_state::apply(const op::tick&, operation_call&) {
  // Sessions end before every operation.
}

void applier_state::apply(const op::fire& x, operation_call& call) {
  // The timers of such a machine are those of a later entry.
  if (call.entry.index <= known_to_machine_)
    return;
  auto* timers = machine_->table_of_timers();
  if (timers != nullptr
      && timers->take(timer_key{x.timer}, time_, test_of(ledger_.sessions)))
    run_command(call.entry, call.command);
}

} // namespace caf::raft
