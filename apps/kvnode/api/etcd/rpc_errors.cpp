// The errors of rpc.hpp. Clients recognize etcd's by their whole text.

#include "kvnode/api/etcd/rpc.hpp"

#include <caf/raft/admin/json.hpp>
#include <caf/raft/http/audit.hpp>

#include <nlohmann/json.hpp>

#include <array>

namespace kvnode::etcd {

namespace {

rpc_error as_etcd(grpc_code code, std::string_view text) {
  return {code, std::string{"etcdserver: "}.append(text)};
}

std::pair<unsigned, std::string_view> http_status_of(grpc_code x) {
  using enum grpc_code;
  switch (x) {
    case invalid_argument:
    case out_of_range:
      return {400, "Bad Request"};
    case unauthenticated:
      return {401, "Unauthorized"};
    case permission_denied:
      return {403, "Forbidden"};
    case not_found:
      return {404, "Not Found"};
    case canceled:
      return {408, "Request Timeout"};
    case failed_precondition:
      return {412, "Precondition Failed"};
    case resource_exhausted:
      return {429, "Too Many Requests"};
    case unimplemented:
      return {501, "Not Implemented"};
    case unavailable:
      return {503, "Service Unavailable"};
    case deadline_exceeded:
      return {504, "Gateway Timeout"};
    default:
      return {500, "Internal Server Error"};
  }
}

} // namespace

rpc_error error_of(store_error x) {
  using enum grpc_code;
  switch (x) {
    case store_error::none:
      break;
    case store_error::not_switched:
    case store_error::value_damaged:
      return {unavailable, std::string{to_string(x)}};
    case store_error::key_too_long:
    case store_error::name_missing:
    case store_error::too_many_users:
      return {invalid_argument, std::string{to_string(x)}};
    case store_error::too_much:
      return {resource_exhausted, std::string{to_string(x)}};
    case store_error::key_missing:
      return as_etcd(invalid_argument, "key is not provided");
    case store_error::too_many_parts:
      return as_etcd(invalid_argument, "too many operations in txn request");
    case store_error::duplicate_key:
      return as_etcd(invalid_argument, "duplicate key given in txn request");
    case store_error::value_provided:
      return as_etcd(invalid_argument, "value is provided");
    case store_error::lease_provided:
      return as_etcd(invalid_argument, "lease is provided");
    case store_error::key_not_found:
      return as_etcd(invalid_argument, "key not found");
    case store_error::lease_not_found:
      return as_etcd(not_found, "requested lease not found");
    case store_error::lease_exists:
      return as_etcd(failed_precondition, "lease already exists");
    case store_error::lease_too_long:
      return as_etcd(out_of_range, "too large lease TTL");
    case store_error::compacted:
      return as_etcd(out_of_range,
                     "mvcc: required revision has been compacted");
    case store_error::future_revision:
      return as_etcd(out_of_range,
                     "mvcc: required revision is a future revision");
    case store_error::denied:
      return {permission_denied, "etcdserver: permission denied",
              token_lacks_rights};
    case store_error::no_space:
      return error_of(raft::errc::no_space);
    case store_error::busy:
      return error_of(raft::errc::overloaded);
    case store_error::value_too_large:
      return error_of(raft::errc::too_large);
    case store_error::user_needed:
      return {invalid_argument, "etcdserver: user name is empty",
              token_is_missing};
    case store_error::session_ended:
      return invalid_token();
    case store_error::user_exists:
    case store_error::user_not_found:
    case store_error::role_exists:
    case store_error::role_not_found:
    case store_error::role_not_granted:
    case store_error::range_not_granted:
    case store_error::root_missing:
    case store_error::root_lacks_role:
      return as_etcd(failed_precondition, to_string(x));
    case store_error::root_needed:
      return as_etcd(invalid_argument, to_string(x));
    case store_error::result_dropped:
      return {.code = unavailable,
              .text = std::string{to_string(x)},
              .is_outcome_unknown = true};
  }
  return {internal, std::string{to_string(x)}};
}

rpc_error error_of(raft::errc x, std::string_view reason) {
  using enum grpc_code;
  using raft::errc;
  switch (x) {
    case errc::no_leader:
      return as_etcd(unavailable, "no leader");
    case errc::overloaded:
      return as_etcd(resource_exhausted, "too many requests");
    case errc::no_space:
      return as_etcd(resource_exhausted, "mvcc: database space exceeded");
    case errc::too_large:
      return as_etcd(invalid_argument, "request is too large");
    case errc::removed:
    case errc::wrong_cluster:
      return as_etcd(unavailable, "server stopped");
    case errc::update_pending:
      return error_of(store_error::not_switched);
    case errc::rejected:
      return {failed_precondition, std::string{reason}};
    case errc::invalid_argument:
      return {invalid_argument, std::string{reason}};
    // A write may have taken effect.
    case errc::none:
    case errc::outcome_unknown:
    case errc::compacted:
    case errc::storage_failed:
    case errc::session_ended:
    case errc::machine_failed:
      break;
  }
  auto result = as_etcd(unavailable, "request timed out");
  result.is_outcome_unknown = true;
  return result;
}

rpc_error member_is_behind() {
  return {grpc_code::unavailable,
          "this member has not caught up with a leader; try another one"};
}

rpc_error error_for_stream(raft::errc x, std::string_view reason,
                           bool reports_no_leader) {
  using raft::errc;
  auto may_pass = x == errc::overloaded || x == errc::outcome_unknown
                  || (x == errc::no_leader && !reports_no_leader);
  return may_pass ? member_is_behind() : error_of(x, reason);
}

std::string_view name_of(grpc_code x) {
  static constexpr std::array names{"OK",
                                    "Canceled",
                                    "Unknown",
                                    "InvalidArgument",
                                    "DeadlineExceeded",
                                    "NotFound",
                                    "AlreadyExists",
                                    "PermissionDenied",
                                    "ResourceExhausted",
                                    "FailedPrecondition",
                                    "Aborted",
                                    "OutOfRange",
                                    "Unimplemented",
                                    "Internal",
                                    "Unavailable",
                                    "DataLoss",
                                    "Unauthenticated"};
  return names.at(static_cast<size_t>(x));
}

rpc_error invalid_token() {
  return {grpc_code::unauthenticated, "etcdserver: invalid auth token",
          token_is_invalid};
}

http_answer json_error(const rpc_error& x, bool is_stream) {
  using json = nlohmann::ordered_json;
  auto [status, phrase] = http_status_of(x.code);
  auto code = static_cast<int>(x.code);
  json body{{"error", x.text}, {"message", x.text}, {"code", code}};
  if (is_stream)
    body = json{{"error", json{{"grpc_code", code},
                               {"http_code", status},
                               {"message", x.text},
                               {"http_status", phrase}}}};
  auto result = json_answer(raft::admin::dump(body));
  result.status = status;
  result.is_outcome_unknown = x.is_outcome_unknown;
  return result;
}

} // namespace kvnode::etcd
