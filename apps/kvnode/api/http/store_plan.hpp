#pragma once

// The way from all of our routes to the service, and back.

#include "kvnode/api/http/route_table.hpp"
#include "kvnode/service/store_service.hpp"

#include <utility>

namespace kvnode {

/// Makes the answer for a request that the store refuses.
http_answer store_refusal(store_error why);

/// A request to the store, with what is needed to answer it.
struct store_step {
  /// Admits the request.
  /// @param token Null if the client needs none.
  store_step(const server_facts& facts, const token_entry* token,
             const store_request& what, const request_options& how);

  /// The same; one that only reads is as recent as the parameter `consistency` says.
  /// @param is_brief As in `request_options`.
  store_step(const kv_request& from, const store_request& what,
             bool is_brief = false);

  /// Set if the request must not be sent.
  std::optional<http_answer> refusal;
  admitted_request request;
  /// Only a client that names a consistency gets the headers that describe it.
  bool is_stamped = false;

private:
  void admit_as(const server_facts& facts, const token_entry* token,
                const store_request& what, const request_options& how);
};

/// Returns the answer for a reply that has no result, or one with an error.
http_answer store_failure(const store_reply& x, raft::request_kind kind);

inline bool has_failed(const store_reply& x) {
  return x.code != raft::errc::none || x.result.error != store_error::none;
}

/// Returns a function that makes the answer from a `store_reply`.
/// @param show Makes it from a `store_result` without an error, into which it may point.
template <class Show>
auto answer_maker(const store_step& step, Show show) {
  return [kind = step.request.kind, is_stamped = step.is_stamped,
          show = std::move(show)](const store_reply& x) {
    auto result = has_failed(x) ? store_failure(x, kind) : show(x.result);
    if (is_stamped && x.code == raft::errc::none)
      result.stamp = x.stamp;
    return result;
  };
}

/// Plans a request to the store.
/// @param show As above.
template <class Show>
plan store_plan(store_step step, Show show) {
  if (step.refusal)
    return std::move(*step.refusal);
  auto writes = step.request.writes();
  auto make = answer_maker(step, std::move(show));
  auto result = plan_read([request = std::move(step.request),
                           make = std::move(make)](call_channel& to) mutable {
    ask_store(to, std::move(request),
              [&to, make = std::move(make)](const store_reply& x) {
                to.answer(make(x));
              });
  });
  result.may_write = writes;
  result.may_be_large = !writes;
  return result;
}

} // namespace kvnode
