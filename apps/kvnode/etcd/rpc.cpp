#include "kvnode/etcd/rpc.hpp"

#include "kvnode/etcd/json_mapping.hpp"
#include "kvnode/requests/audit.hpp"
#include "kvnode/requests/rights.hpp"

#include <algorithm>

namespace kvnode::etcd {

namespace {

/// An election takes less, so clients stay with a member during one.
constexpr int max_ticks_without_leader = 6;

} // namespace

rpc::rpc(rpc_start start) : start_(std::move(start)) {
  // nop
}

// -- events -------------------------------------------------------------------

void rpc::on_message(std::string_view bytes) {
  if (std::exchange(has_request_, true) && !start_.takes_stream)
    return;
  if (start_.is_stream && (start_.needs_leader || start_.token))
    keep_alarm();
  if (start_.is_json)
    take_objects(bytes);
  else
    on_request(bytes);
}

void rpc::take_objects(std::string_view body) {
  auto object = take_json(body);
  if (object.empty() && !start_.takes_stream)
    object = "{}";
  for (; !object.empty() && !has_failed_; object = take_json(body)) {
    on_request(object);
    if (!start_.takes_stream)
      return;
  }
  if (!has_failed_)
    on_end_of_input();
}

void rpc::on_end_of_input() {
  if (!has_request_)
    fail({grpc_code::internal, "the call has no request"});
}

void rpc::start_ticks() {
  wants_ticks_ = true;
  keep_alarm();
}

void rpc::keep_alarm() {
  if (!std::exchange(has_alarm_, true))
    start_.channel.set_alarm(tick);
}

void rpc::on_alarm() {
  if (start_.token) {
    auto all = start_.facts.tokens->current();
    if (std::find(all->begin(), all->end(), *start_.token) == all->end())
      return fail(invalid_token());
  }
  if (!start_.needs_leader || start_.facts.has_leader)
    ticks_without_leader_ = 0;
  else if (++ticks_without_leader_ >= max_ticks_without_leader)
    return fail(error_of(raft::errc::no_leader));
  start_.channel.set_alarm(tick);
  if (wants_ticks_)
    on_tick();
}

void rpc::on_stop() {
  if (start_.is_stream || wants_ticks_)
    fail(error_of(raft::errc::removed));
}

// -- messages -----------------------------------------------------------------

bool rpc::parse(std::string_view bytes, google::protobuf::Message& to) {
  if (start_.is_json) {
    auto ok = from_json(bytes, to);
    if (!ok)
      fail({grpc_code::invalid_argument, ok.error().text});
    return static_cast<bool>(ok);
  }
  if (to.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return true;
  fail({grpc_code::internal, "grpc: error unmarshalling request"});
  return false;
}

void rpc::reply(const google::protobuf::Message& x) {
  auto& to = start_.channel;
  auto is_first = !std::exchange(has_replied_, true);
  if (!start_.is_json) {
    to.send(x.SerializeAsString());
    if (!start_.is_stream)
      to.finish(grpc_code::ok, {});
  } else if (start_.is_stream) {
    if (is_first)
      to.begin_stream("application/json");
    to.send(R"({"result":)", to_json(x) + "}\n");
  } else {
    to.answer(json_answer(to_json(x)));
  }
}

void rpc::fail(const rpc_error& x) {
  auto& to = start_.channel;
  if (std::exchange(has_failed_, true))
    return;
  if (!x.refusal.empty())
    audit_refusal(x.refusal);
  if (start_.is_json && !has_replied_)
    return to.answer(json_error(x, start_.is_stream));
  if (start_.is_json)
    to.send(json_error(x, start_.is_stream).body(), "\n");
  to.finish(x.code, x.text);
}

void rpc::audit(std::string action) const {
  start_.channel.audit(
    audit_action(std::move(action), start_.token ? start_.token->name : ""));
}

void rpc::audit_refusal(std::string_view reason) const {
  start_.channel.audit(
    kvnode::audit_refusal(std::string{start_.method},
                          start_.token ? start_.token->name : "", reason));
}

void rpc::fill(pb::ResponseHeader& to, version_t revision) const {
  to.set_cluster_id(start_.facts.cluster);
  to.set_member_id(start_.facts.member.value);
  to.set_revision(static_cast<int64_t>(revision.value));
  to.set_raft_term(start_.facts.term);
}

void fill_record(pb::KeyValue& to, const key_record& from) {
  to.set_key(from.key.data(), from.key.size());
  to.set_create_revision(static_cast<int64_t>(from.created.value));
  to.set_mod_revision(static_cast<int64_t>(from.modified.value));
  to.set_version(static_cast<int64_t>(from.writes));
  if (!from.value.empty())
    to.set_value(from.value.data(), from.value.size());
  to.set_lease(from.lease);
}

// -- rights -------------------------------------------------------------------

bool rpc::may(key_range keys, bool writes) const {
  return may_use({start_.role, start_.prefix}, keys, writes);
}

// -- the store ----------------------------------------------------------------

void rpc::ask(const store_request& request, receiver then,
              const raft::read_as::mode& mode) {
  store_rights client{start_.role, start_.prefix};
  if (!may_send(client, request))
    return fail(error_of(store_error::denied));
  auto kind = kind_of(request);
  send(kind, encode_for(client, request, *start_.facts.changes),
       std::move(then),
       kind == raft::request_kind::query ? mode : raft::read_as::mode{});
}

void rpc::send(raft::request_kind kind, raft::bytes payload, receiver then,
               const raft::read_as::mode& mode) {
  auto is_local = mode.kind == raft::read_as::kind::local;
  auto take = [this, again = is_local ? payload : raft::bytes{},
               then = std::move(then)](const raft::outcome& x) mutable {
    auto repeat = [&] {
      send(raft::request_kind::query, std::move(again), std::move(then), {});
    };
    if (x.code == raft::errc::no_leader && !again.empty())
      return repeat();
    if (x.code != raft::errc::none)
      return fail(error_of(x.code, x.text));
    auto result = decode_result(x.answer);
    if (!result)
      return fail({grpc_code::internal, result.error().text});
    // Another member may have answered with this revision already.
    if (result->error == store_error::future_revision && !again.empty())
      return repeat();
    if (then)
      then(*result);
  };
  start_.channel.ask(is_local ? raft::request_kind::local_query : kind,
                     std::move(payload), mode, std::move(take));
}

} // namespace kvnode::etcd
