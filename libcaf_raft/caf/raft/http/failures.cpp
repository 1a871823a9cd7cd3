#include "caf/raft/http/failures.hpp"

namespace caf::raft::admin {

namespace {

unsigned http_status_of(errc code, bool only_reads) {
  switch (code) {
    case errc::none:
      return 200;
    case errc::invalid_argument:
      return 400;
    case errc::compacted:
      return 404;
    case errc::rejected:
    case errc::session_ended:
      return 409;
    case errc::too_large:
      return 413;
    case errc::overloaded:
      return 429;
    case errc::outcome_unknown:
    case errc::storage_failed:
    case errc::machine_failed:
      // After a failed write, the contents of the disk are unknown.
      return only_reads ? 503 : 504;
    case errc::no_leader:
    case errc::no_space:
    case errc::wrong_cluster:
    case errc::removed:
    case errc::update_pending:
      return 503;
  }
  return 503;
}

/// The default message of an error code.
std::string_view usual_reason(errc code, bool only_reads) {
  switch (code) {
    case errc::none:
      return "done";
    case errc::no_leader:
      return "no leader or no majority; nothing was done";
    case errc::overloaded:
      return "too many requests are waiting; nothing was done";
    case errc::no_space:
      return "no space left on the disk; nothing was done";
    case errc::outcome_unknown:
      return only_reads
               ? "no answer in time; nothing was done"
               : "no answer in time; the change may or may not take effect";
    case errc::rejected:
      return "not possible in the current state";
    case errc::invalid_argument:
      return "the request is invalid";
    case errc::too_large:
      return "the value is too large";
    case errc::compacted:
      return "this part of the log has been compacted";
    case errc::storage_failed:
      return "the disk of this member failed";
    case errc::wrong_cluster:
      return "this member belongs to another cluster";
    case errc::removed:
      return "this member was removed from the cluster";
    case errc::session_ended:
      return "the session has ended";
    case errc::update_pending:
      return "a member is not updated yet, or has not started; nothing was "
             "done";
    case errc::machine_failed:
      return "the state machine of this member failed";
  }
  return "";
}

std::string_view error_name_of(errc code, bool only_reads) {
  if (code == errc::outcome_unknown && only_reads)
    return "timeout";
  if (code == errc::invalid_argument)
    return "bad_request";
  return raft::to_string(code);
}

} // namespace

http_answer failure_answer(errc code, request_effect effect,
                           std::string_view text) {
  auto only_reads = effect == request_effect::reads;
  return error_answer(http_status_of(code, only_reads),
                      error_name_of(code, only_reads),
                      text.empty() ? usual_reason(code, only_reads) : text);
}

http_answer refusal_for_unread() {
  return error_answer(429, "overloaded",
                      "other clients have too many unread answers");
}

http_answer refusal_for_memory() {
  return error_answer(429, "overloaded",
                      "other requests that are arriving take too much memory; "
                      "nothing was done");
}

http_answer refusal_for_stranger() {
  return error_answer(401, "unauthorized",
                      "a request of this size needs a token");
}

http_answer refusal_for_connections() {
  return error_answer(503, "overloaded", "too many connections");
}

http_answer refusal_for_delay() {
  return error_answer(408, "timeout", "the request did not arrive in time");
}

} // namespace caf::raft::admin
