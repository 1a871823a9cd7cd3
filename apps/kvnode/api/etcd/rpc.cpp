#include "kvnode/api/etcd/rpc.hpp"

#include "kvnode/api/etcd/json_mapping.hpp"

#include <caf/raft/http/audit.hpp>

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
  // The client may have opened the call long ago.
  if (is_withdrawn(start_.token.get(), start_.facts.tokens.get()))
    return fail(invalid_token());
  if (fail_if_diverged())
    return;
  if (start_.is_stream
      && (start_.needs_leader || start_.token || start_.needs_store))
    keep_alarm();
  if (start_.is_json)
    take_objects(bytes);
  else
    on_request(bytes);
}

bool rpc::fail_if_diverged() {
  if (!start_.needs_store || !start_.facts.has_diverged())
    return false;
  fail({grpc_code::unavailable, std::string{diverged_text}});
  return true;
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

void rpc::await_changes() {
  awaits_changes_ = true;
  start_ticks();
}

void rpc::keep_alarm() {
  if (!std::exchange(has_alarm_, true))
    start_.channel.set_alarm(tick);
}

void rpc::after(raft::timespan pause, std::function<void()> then) {
  after_pause_ = std::move(then);
  start_.channel.set_alarm(pause);
}

void rpc::on_alarm() {
  if (fail_if_diverged())
    return;
  if (after_pause_)
    return std::exchange(after_pause_, nullptr)();
  if (start_.token && start_.token->user != 0) {
    if (!keeps_role(start_.token.get(), start_.facts.changes.get())
        && !start_.facts.is_needless(start_.token.get()))
      return fail(invalid_token());
    // The client needs its session to resume this call at another member.
    start_.facts.use_session(start_.token.get());
  } else if (is_withdrawn(start_.token.get(), start_.facts.tokens.get())) {
    return fail(invalid_token());
  }
  if (!start_.misses_leader())
    ticks_without_leader_ = 0;
  else if (++ticks_without_leader_ >= max_ticks_without_leader)
    return fail(error_of(raft::errc::no_leader));
  start_.facts.note_client();
  if (awaits_changes_ && start_.facts.stands_still) {
    start_.channel.send_client_away();
    return fail(member_is_behind());
  }
  start_.channel.set_alarm(tick);
  if (wants_ticks_)
    on_tick();
}

void rpc::on_stop() {
  if (start_.is_stream || wants_ticks_ || after_pause_)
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
  if (audit_ && x.is_outcome_unknown)
    audit_->end(raft::admin::audit_outcome::unknown, x.text);
  if (start_.is_json && !has_replied_)
    return to.answer(json_error(x, start_.is_stream));
  if (start_.is_json)
    to.send(json_error(x, start_.is_stream).body(), "\n");
  to.finish(x.code, x.text);
}

void rpc::audit(std::string action) {
  audit_ = audit_action(std::move(action),
                        start_.token ? start_.token->name : "");
  start_.channel.audit(audit_);
}

void rpc::audit_refusal(std::string_view reason) const {
  std::string action{start_.method};
  if (!claimed_user_.empty())
    action += " as user '" + claimed_user_ + "'";
  start_.channel.audit(raft::admin::audit_refusal(
    std::move(action), start_.token ? start_.token->name : "", reason));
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

store_rights rpc::rights() const {
  if (start_.facts.is_needless(start_.token.get()))
    return rights_of(nullptr);
  auto result = rights_of(start_.token.get());
  result.role = start_.role;
  result.prefix = start_.prefix;
  return result;
}

bool rpc::may(key_range keys, bool writes) const {
  return may_use(rights(), keys, writes, start_.facts.changes.get());
}

// -- the store ----------------------------------------------------------------

void rpc::catch_up(std::function<void()> then, bool is_for_stream) {
  auto take = [=, this, then = std::move(then)](const raft::outcome& x) {
    if (x.code == raft::errc::none)
      then();
    else if (is_for_stream)
      fail(error_for_stream(x.code, x.text, start_.misses_leader()));
    else
      fail(error_of(x.code, x.text));
  };
  start_.channel.ask(raft::request_kind::barrier, {}, {}, std::move(take));
}

void rpc::ask(const store_request& request, receiver then,
              const request_options& how) {
  auto client = rights();
  if (client.user.empty() || !rights_to_empty_leases(request))
    return ask_as(client, request, std::move(then), how);
  // With `denied`, the store has also said that the user still exists.
  ask_as(client, request,
         [this, request, then = std::move(then)](const store_result& x) {
           if (x.error == store_error::denied)
             ask_for_empty_lease(request, then);
           else if (then)
             then(x);
         });
}

void rpc::ask_for_empty_lease(const store_request& request,
                              const receiver& then) {
  auto client = *rights_to_empty_leases(request);
  const auto* renewal = std::get_if<renew_lease>(&request);
  if (renewal == nullptr)
    return ask_as(client, request, then);
  ask_as({}, describe_lease{.id = renewal->id, .wants_keys = true},
         [this, client, request, then](const store_result& x) {
           if (x.error != store_error::none && then)
             then(x);
           else if (x.leases.empty() || !x.leases.front().keys.empty())
             fail(error_of(store_error::denied));
           else
             ask_as(client, request, then);
         });
}

void rpc::ask_as(const store_rights& client, const store_request& request,
                 receiver then, const request_options& how) {
  auto admitted = admit(start_.facts, client, request, how);
  if (admitted.refusal != store_error::none)
    return fail(error_of(admitted.refusal));
  send(std::move(admitted), std::move(then));
}

void rpc::send(admitted_request request, receiver then) {
  std::shared_ptr<admitted_request> again;
  if (request.kind == raft::request_kind::local_query) {
    again = std::make_shared<admitted_request>(request);
    again->kind = raft::request_kind::query;
    again->mode = {};
  }
  auto take = [this, again,
               then = std::move(then)](const store_reply& x) mutable {
    // Another member may have answered with this revision already.
    if (again
        && (x.code == raft::errc::no_leader
            || x.result.error == store_error::future_revision))
      return send(std::move(*again), std::move(then));
    if (x.code != raft::errc::none)
      return fail(error_of(x.code, x.text));
    // Clients answer `user_needed` with a login, but these need none.
    if (x.result.error == store_error::user_needed
        && (start_.token || start_.facts.logins.by_certificate))
      return fail({grpc_code::unavailable,
                   "this member had not heard that users are enabled"});
    if (then)
      then(x.result);
  };
  ask_store(start_.channel, std::move(request), std::move(take));
}

} // namespace kvnode::etcd
