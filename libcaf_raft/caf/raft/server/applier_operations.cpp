#include "caf/raft/assert.hpp"
#include "caf/raft/server/applier_actor.hpp"

#include <variant>

// How the applier applies operations: the entries of the library itself.

namespace caf::raft {

void applier_state::apply_operation(const entry& entry,
                                    applied_answer& result) {
  auto x = decode_operation(entry.payload());
  CAF_RAFT_ASSERT(x);
  ledger_.is_used = true;
  operation_call call{{entry.index(), entry.term(), time_}, x->command, result};
  ledger_.sessions.enter_term(entry.term(), time_);
  for (auto id : ledger_.sessions.expire(time_))
    session_ended(id, call);
  auto version = ledger_.version;
  std::visit([&](auto& what) { apply(what, call); }, x->what);
  note_effect(*x, entry.index(), version);
}

/// Notes what subscribers cannot tell from the log.
void applier_state::note_effect(const operation& x, index_t index,
                                uint64_t version_before) {
  if (std::holds_alternative<op::switch_version>(x.what)) {
    if (ledger_.version == version_before)
      note_void(index);
  } else if (std::holds_alternative<op::fire>(x.what)
             && index <= known_to_machine_) {
    // Timers belong to the state of the machine, which is ahead of this entry.
    ledger_.voids.forget_up_to(index);
    new_voids_.forget_up_to(index);
  } else if (has_command(x) && last_command_ != index) {
    note_void(index);
  }
}

void applier_state::note_void(index_t index) {
  ledger_.voids.add(index);
  new_voids_.add(index);
}

} // namespace caf::raft
