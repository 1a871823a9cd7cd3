#include "kvnode/api/etcd/plain_methods.hpp"
#include "kvnode/api/etcd/range_answer.hpp"

#include <algorithm>
#include <array>
#include <type_traits>
#include <utility>
#include <variant>

namespace kvnode::etcd {

namespace {

// -- requests -----------------------------------------------------------------

/// Takes negative numbers for zero.
version_t revision_of(int64_t x) {
  return version_t{static_cast<uint64_t>(std::max<int64_t>(x, 0))};
}

/// No key is below a negative bound, nor is any in the first entry of the log.
version_t upper_bound_of(int64_t x) {
  return revision_of(x < 0 ? 1 : x);
}

/// Translates requests. The results point into them.
struct translation {
  size_t max_parts = max_transaction_parts;

  transaction_part of(const pb::RangeRequest& x) {
    using enum key_field;
    static constexpr std::array fields{key, writes, created, modified, value};
    if (!pb::RangeRequest::SortTarget_IsValid(x.sort_target())
        || !pb::RangeRequest::SortOrder_IsValid(x.sort_order()))
      return refuse("etcdserver: invalid sort option");
    ++(x.serializable() ? local_reads : other_reads);
    return read_keys{.keys = {x.key(), x.range_end()},
                     .revision = revision_of(x.revision()),
                     .limit = revision_of(x.limit()).value,
                     .sort_by = fields.at(x.sort_target()),
                     .descending = x.sort_order() == pb::RangeRequest::DESCEND,
                     .keys_only = x.keys_only(),
                     .count_only = x.count_only(),
                     .min_modified = revision_of(x.min_mod_revision()),
                     .max_modified = upper_bound_of(x.max_mod_revision()),
                     .min_created = revision_of(x.min_create_revision()),
                     .max_created = upper_bound_of(x.max_create_revision())};
  }

  static transaction_part of(const pb::PutRequest& x) {
    return put_key{.key = x.key(),
                   .value = x.value(),
                   .lease = x.lease(),
                   .wants_previous = x.prev_kv(),
                   .keeps_value = x.ignore_value(),
                   .keeps_lease = x.ignore_lease()};
  }

  static transaction_part of(const pb::DeleteRangeRequest& x) {
    return delete_keys{.keys = {x.key(), x.range_end()},
                       .wants_previous = x.prev_kv()};
  }

  key_comparison of(const pb::Compare& x) {
    using enum key_field;
    static constexpr std::array fields{writes, created, modified, value, lease};
    if (!pb::Compare::CompareTarget_IsValid(x.target())
        || !pb::Compare::CompareResult_IsValid(x.result())) {
      refuse("a comparison has an unknown target or result");
      return {};
    }
    std::array<int64_t, fields.size()> numbers{x.version(), x.create_revision(),
                                               x.mod_revision(), 0, x.lease()};
    return {.keys = {x.key(), x.range_end()},
            .field = fields.at(x.target()),
            .relation = static_cast<key_comparison::relation_t>(x.result()),
            .number = numbers.at(x.target()),
            .value = x.value()};
  }

  transaction_part of(const pb::RequestOp& x) {
    switch (x.request_case()) {
      case pb::RequestOp::kRequestRange:
        return of(x.request_range());
      case pb::RequestOp::kRequestPut:
        return of(x.request_put());
      case pb::RequestOp::kRequestDeleteRange:
        return of(x.request_delete_range());
      case pb::RequestOp::kRequestTxn:
        // As in etcd, its comparisons are linearizable whatever its ranges are.
        ++other_reads;
        return of(x.request_txn());
      default:
        return refuse(error_of(store_error::key_not_found).text);
    }
  }

  transaction of(const pb::TxnRequest& x) {
    transaction result;
    // Before `check`: a part takes far more memory here than on the wire.
    if (std::cmp_greater(
          std::max({x.compare_size(), x.success_size(), x.failure_size()}),
          max_parts)) {
      refuse(error_of(store_error::too_many_parts).text);
      return result;
    }
    for (const auto& comparison : x.compare())
      result.comparisons.push_back(of(comparison));
    for (const auto& part : x.success())
      result.success.push_back(of(part));
    for (const auto& part : x.failure())
      result.failure.push_back(of(part));
    return result;
  }

  template <class Request>
  transaction only(const Request& x) {
    transaction result;
    result.success.push_back(of(x));
    return result;
  }

  transaction_part refuse(std::string text) {
    problem = std::move(text);
    return {};
  }

  /// Why the request is invalid; empty if it is not.
  std::string problem{};
  size_t local_reads = 0;
  size_t other_reads = 0;
};

// -- responses ----------------------------------------------------------------

void fill_part(pb::RangeResponse& to, const part_result& from) {
  for (const auto& x : from.records)
    fill_record(*to.add_kvs(), x);
  to.set_more(from.more);
  to.set_count(static_cast<int64_t>(from.count));
}

void fill_part(pb::PutResponse& to, const part_result& from) {
  if (!from.records.empty())
    fill_record(*to.mutable_prev_kv(), from.records.front());
}

void fill_part(pb::DeleteRangeResponse& to, const part_result& from) {
  to.set_deleted(static_cast<int64_t>(from.count));
  for (const auto& x : from.records)
    fill_record(*to.add_prev_kvs(), x);
}

void fill_txn(pb::TxnResponse& to, const part_result& from,
              const pb::TxnRequest& request) {
  // That of a nested transaction stays empty.
  to.mutable_header();
  to.set_succeeded(from.succeeded);
  size_t number = 0;
  for (const auto& x : from.succeeded ? request.success() : request.failure()) {
    const auto& part = from.parts.at(number++);
    auto complete = [&](auto* one) {
      one->mutable_header()->set_revision(
        static_cast<int64_t>(part.revision.value));
      fill_part(*one, part);
    };
    auto& response = *to.add_responses();
    if (x.has_request_range())
      complete(response.mutable_response_range());
    else if (x.has_request_put())
      complete(response.mutable_response_put());
    else if (x.has_request_delete_range())
      complete(response.mutable_response_delete_range());
    else
      fill_txn(*response.mutable_response_txn(), part, x.request_txn());
  }
}

// -- both ---------------------------------------------------------------------

template <class Response, class Complete>
void run_transaction(rpc& call, const translation& source, transaction x,
                     const Complete& complete) {
  if (!source.problem.empty())
    return call.fail({grpc_code::invalid_argument, source.problem});
  // Only of a put is the brief result all that etcd answers.
  request_options how{.is_brief = std::is_same_v<Response, pb::PutResponse>};
  if (source.local_reads > 0 && source.other_reads == 0)
    how.mode.kind = raft::read_as::kind::local;
  call.reply_after<Response>(std::move(x), complete, how);
}

template <class Response, class Request>
void run_part(rpc& call, const Request& x) {
  translation source;
  run_transaction<Response>(call, source, source.only(x),
                            [](Response& to, const store_result& from) {
                              fill_part(to, from.transaction.parts.at(0));
                            });
}

} // namespace

std::optional<read_keys> read_of(rpc& call, const pb::RangeRequest& x) {
  translation source;
  auto result = source.of(x);
  if (source.problem.empty())
    return std::get<read_keys>(result);
  call.fail({grpc_code::invalid_argument, source.problem});
  return std::nullopt;
}

namespace {

void read_range(rpc& call, const pb::RangeRequest& x) {
  if (call.start().is_json)
    return run_part<pb::RangeResponse>(call, x);
  auto read = read_of(call, x);
  if (!read)
    return;
  request_options how{.needs_only_record = true};
  if (x.serializable())
    how.mode = raft::read_as::local{};
  auto then = [&call](const store_result& result) {
    if (result.error != store_error::none)
      return call.fail(error_of(result.error));
    reply_with_range(call, result);
  };
  call.ask(transaction{.success = {*read}}, then, how);
}

/// `etcdctl endpoint health` reads this key, and takes an answer or a refusal for health.
/// Unlike in etcd, reads go on while the disks of a majority hang.
bool is_probe(const pb::RangeRequest& x) {
  return x.key() == "health" && x.range_end().empty() && !x.serializable();
}

} // namespace

void serve_range(rpc& call, pb::RangeRequest& x) {
  if (!is_probe(x))
    return read_range(call, x);
  // No limit counts the copy that waits.
  x.DiscardUnknownFields();
  when_healthy(call, [&call, x] { read_range(call, x); });
}

void deny_range(rpc& call, pb::RangeRequest& x) {
  auto deny = [&call] { call.fail(error_of(store_error::denied)); };
  if (is_probe(x))
    return when_healthy(call, deny);
  deny();
}

void serve_put(rpc& call, pb::PutRequest& x) {
  run_part<pb::PutResponse>(call, x);
}

void serve_delete(rpc& call, pb::DeleteRangeRequest& x) {
  run_part<pb::DeleteRangeResponse>(call, x);
}

void serve_txn(rpc& call, pb::TxnRequest& x) {
  auto request = std::make_shared<pb::TxnRequest>(std::move(x));
  translation source;
  source.max_parts = call.start().facts.max_parts;
  run_transaction<pb::TxnResponse>(call, source, source.of(*request),
                                   [request](pb::TxnResponse& to,
                                             const store_result& from) {
                                     fill_txn(to, from.transaction, *request);
                                   });
}

void serve_compact(rpc& call, pb::RevisionRequest& x) {
  if (x.revision() < 0)
    return call.fail(error_of(store_error::compacted));
  call.reply_after<pb::HeaderResponse>(
    compact_history{revision_of(x.revision())}, [](auto&, auto&) {});
}

} // namespace kvnode::etcd
