#include "kvnode/api/http/store_plan.hpp"

#include "kvnode/api/http/key_fields.hpp"

#include <caf/raft/http/failures.hpp>

namespace kvnode {

namespace {

http_answer refusal_of(const admitted_request& x, const token_entry* token) {
  if (x.refusal != store_error::denied || token == nullptr)
    return store_refusal(x.refusal);
  return x.writes() && token->role < token_role::write
           ? refuse_role(*token, token_role::write)
           : refuse_keys(token->prefix);
}

} // namespace

http_answer store_refusal(store_error why) {
  auto text = to_string(why);
  switch (why) {
    case store_error::not_switched:
      return error_answer(503, "update_pending", text);
    case store_error::lease_not_found:
      return error_answer(404, "not_found", "lease not found");
    case store_error::lease_exists:
    case store_error::future_revision:
      return error_answer(409, "rejected", text);
    case store_error::compacted:
      return error_answer(410, "compacted", text);
    case store_error::too_much:
    case store_error::value_too_large:
      return error_answer(413, "too_large", text);
    case store_error::denied:
      return error_answer(403, "forbidden", text);
    case store_error::user_needed:
      // This member has let the request pass without a look at its credentials.
      return error_answer(503, "catching_up",
                          "this member had not heard that users are enabled; "
                          "nothing was done. Repeat the request");
    case store_error::session_ended:
      return unauthorized(text);
    case store_error::no_space:
      return error_answer(503, "no_space", text);
    case store_error::value_damaged:
      return error_answer(503, "storage_failed", text);
    case store_error::busy:
      return error_answer(429, "overloaded", text);
    case store_error::result_dropped:
      return error_answer(504, "outcome_unknown", text);
    default:
      return bad_request(text);
  }
}

store_step::store_step(const server_facts& facts, const token_entry* token,
                       const store_request& what, const request_options& how) {
  admit_as(facts, token, what, how);
}

void store_step::admit_as(const server_facts& facts, const token_entry* token,
                          const store_request& what,
                          const request_options& how) {
  request = admit(facts, rights_of(token), what, how);
  if (request.refusal != store_error::none)
    refusal = refusal_of(request, token);
}

store_step::store_step(const kv_request& from, const store_request& what,
                       bool is_brief) {
  auto mode = parse_consistency(from.query);
  if (mode)
    admit_as(from.facts, from.token, what, {*mode, is_brief});
  else
    refusal = bad_request(mode.error().text);
  is_stamped = !request.writes() && from.query.find("consistency").has_value();
}

http_answer store_failure(const store_reply& x, raft::request_kind kind) {
  if (x.code == raft::errc::none)
    return store_refusal(x.result.error);
  std::string text{x.text};
  // A local read has come before a leader.
  if (x.code == raft::errc::no_leader && kind == raft::request_kind::local_query
      && !text.empty())
    text
      += ". consistency=at-least:1 reads its last snapshot, which may be "
         "older than earlier answers. If the majority is lost for good, stop "
         "this member: kvnode export writes all its keys, and kvnode recover "
         "makes a new cluster of them";
  return failure_answer(x.code,
                        kind == raft::request_kind::command
                          ? request_effect::changes
                          : request_effect::reads,
                        text);
}

} // namespace kvnode
