#include "caf/raft/once.hpp"
#include "caf/raft/server/applier_actor.hpp"

// How the applier applies the operations of sessions.

namespace caf::raft {

using namespace as_client;

namespace {

std::optional<bytes> kept_answer(const core::kept_operation& x) {
  if (!x.answer)
    return std::nullopt;
  auto view = as_bytes(*x.answer);
  return bytes{view.begin(), view.end()};
}

/// Answers a repetition as the original was answered.
void answer_again(const core::kept_operation& x, applied_answer& result) {
  result.original = x.entry;
  if (auto answer = kept_answer(x))
    result.answer = std::move(*answer);
  else
    result.code = x.entry.index ? errc::compacted : errc::rejected;
}

} // namespace

void applier_state::apply(const op::open_session& x, operation_call& call) {
  call.result.code = ledger_.sessions.open(session_id{call.entry.index.value},
                                           x.time_to_live, time_,
                                           x.is_hidden != 0);
}

void applier_state::apply(const op::renew_session& x, operation_call& call) {
  if (!ledger_.sessions.renew(x.session, time_))
    call.result.code = errc::session_ended;
}

void applier_state::apply(const op::close_session& x, operation_call& call) {
  if (ledger_.sessions.close(x.session))
    session_ended(x.session, call);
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
  if (past.end != nullptr)
    result = {past.end->entry.index, kept_answer(*past.end)};
  else
    ledger_.sessions.keep(id, entry_id{}, std::nullopt);
  call.result.answer = to_fields(result);
}

} // namespace caf::raft
