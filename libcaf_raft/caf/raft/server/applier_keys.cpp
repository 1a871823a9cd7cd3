#include "caf/raft/server/applier_actor.hpp"

// How the applier applies a command with an idempotency key.

namespace caf::raft {

void applier_state::apply(const op::keyed& x, operation_call& call) {
  auto& answer = call.result.answer;
  auto time = ledger_.time_of_keys.read(call.entry.term, time_);
  auto past = ledger_.keys.use(x, time);
  if (past.verdict != key_verdict::applied) {
    answer.assign(past.answer.begin(), past.answer.end());
  } else if (env_.skipped.contains(call.result.entry)) {
    // A repetition would halt the group again.
    past.verdict = key_verdict::skipped;
    ledger_.keys.keep(x, time, past);
  } else {
    // A machine with a disk of its own does not answer again after a restart.
    auto later = call.entry.index > known_to_machine_
                   ? key_verdict::repeated
                   : key_verdict::answer_lost;
    answer = run_command(call.entry, call.command);
    ledger_.keys.keep(x, time, {later, answer});
  }
  answer.push_back(static_cast<std::byte>(past.verdict));
}

} // namespace caf::raft
