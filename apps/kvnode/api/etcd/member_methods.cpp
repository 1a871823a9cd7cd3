#include "kvnode/api/etcd/plain_methods.hpp"

#include "kvnode/capacity/capacity_watch.hpp"
#include "kvnode/text.hpp"

#include <caf/raft/admin/health.hpp>
#include <caf/raft/http/audit.hpp>

#include <boost/algorithm/string/split.hpp>

#include <algorithm>
#include <string>
#include <vector>

namespace kvnode::etcd {

namespace {

/// Calls `then` with the status of this member, or fails the call.
template <class Then>
void with_status(rpc& call, Then then) {
  call.start().channel.ask(ask_status{}, [&call, then](const raft::status* x) {
    if (x == nullptr)
      call.fail(
        {grpc_code::unavailable, "this member has not answered in time"});
    else
      then(*x);
  });
}

/// Calls `then` with the status of this member and the description of its store,
/// which is empty if the store cannot give one. Needs no leader, and no rights.
template <class Then>
void describe_member(rpc& call, Then then) {
  with_status(call, [&start = call.start(), then](const raft::status& status) {
    store_result unknown{.revision = start.facts.changes->present().newest};
    auto request = admit(start.facts, {}, describe_store{},
                         {raft::read_as::local{}});
    if (request.refusal != store_error::none)
      return then(status, unknown);
    ask_store(start.channel, std::move(request),
              [then, unknown, status](const store_reply& x) {
                then(status, x.code == raft::errc::none ? x.result : unknown);
              });
  });
}

bool is_learner(const raft::configuration& in, raft::server_id id) {
  return std::count(in.voters.begin(), in.voters.end(), id) == 0
         && std::count(in.outgoing.begin(), in.outgoing.end(), id) == 0;
}

bool is_store_full(const server_facts& facts) {
  return facts.capacity && facts.capacity->report().is_full();
}

void fill_card(pb::Member& to, const member_card& from) {
  to.set_name(on_one_line(from.name));
  std::vector<std::string> urls;
  boost::split(urls, from.client_urls, [](char x) { return x == ','; });
  for (const auto& url : urls)
    if (!url.empty())
      to.add_clienturls(on_one_line(url));
}

} // namespace

// -- the cluster --------------------------------------------------------------

void serve_members(rpc& call, pb::Empty&) {
  describe_member(call, [&call](const raft::status& status,
                                const store_result& store) {
    if (status.members.value == nullptr)
      return call.fail(error_of(raft::errc::no_leader));
    const auto& facts = call.start().facts;
    pb::MemberListResponse response;
    call.fill(*response.mutable_header(), {});
    for (const auto& member : status.members.value->members) {
      auto& to = *response.add_members();
      to.set_id(member.id.value);
      if (call.start().role != token_role::none)
        to.add_peerurls("http://" + on_one_line(member.address));
      to.set_islearner(is_learner(*status.members.value, member.id));
      if (member.id == facts.member && !facts.name.empty())
        fill_card(to, {member.id, facts.name, facts.client_urls});
      else
        for (const auto& card : store.members)
          if (card.id == member.id)
            fill_card(to, card);
    }
    call.reply(response);
  });
}

// -- maintenance --------------------------------------------------------------

void serve_status(rpc& call, pb::Empty&) {
  describe_member(call, [&call](const raft::status& status,
                                const store_result& store) {
    pb::StatusResponse response;
    call.fill(*response.mutable_header(), store.revision);
    response.set_version(std::string{etcd_version});
    // No database of etcd is smaller, and clients take zero for a failure.
    constexpr uint64_t min_size = 4096;
    auto size = std::max(store.live_bytes + store.history_bytes, min_size);
    response.set_dbsize(static_cast<int64_t>(size));
    response.set_dbsizeinuse(response.dbsize());
    response.set_leader(status.leader.value);
    response.set_raftindex(status.commit_index.value);
    response.set_raftterm(status.term.value);
    response.set_raftappliedindex(status.applied_index.value);
    response.set_islearner(status.role == raft::role_name::learner);
    if (!status.leader)
      response.add_errors(error_of(raft::errc::no_leader).text);
    if (!status.trouble.empty())
      response.add_errors(on_one_line(status.trouble));
    if (is_store_full(call.start().facts))
      response.add_errors("memberID:" + raft::to_string(status.id)
                          + " alarm:NOSPACE ");
    call.reply(response);
  });
}

/// The alarm ends by itself, so all actions only list it.
void serve_alarms(rpc& call, pb::Empty&) {
  const auto& facts = call.start().facts;
  pb::AlarmResponse response;
  if (is_store_full(facts)) {
    auto& alarm = *response.add_alarms();
    alarm.set_memberid(facts.member.value);
    alarm.set_alarm(pb::AlarmMember::NOSPACE);
  }
  call.reply(response);
}

void serve_hash(rpc& call, pb::Empty&) {
  call.reply_after<pb::HashResponse>(hash_store{},
                                     [](pb::HashResponse& to,
                                        const store_result& from) {
                                       to.set_hash(from.hash);
                                     },
                                     {raft::read_as::local{}});
}

void serve_hash_kv(rpc& call, pb::RevisionRequest& x) {
  if (x.revision() < 0)
    return call.fail(error_of(store_error::compacted));
  call.reply_after<pb::HashResponse>(
    hash_store{version_t{static_cast<uint64_t>(x.revision())}},
    [](pb::HashResponse& to, const store_result& from) {
      to.set_hash(from.hash);
      to.set_compact_revision(static_cast<int64_t>(from.compacted.value));
    },
    {raft::read_as::local{}});
}

void serve_move_leader(rpc& call, pb::MoveLeaderRequest& x) {
  auto then = [&call](const raft::outcome& result) {
    if (result.code == raft::errc::none)
      call.reply(pb::Empty{});
    else if (result.code == raft::errc::rejected
             || result.code == raft::errc::invalid_argument)
      call.fail(
        {grpc_code::failed_precondition, "etcdserver: bad leader transferee"});
    else
      call.fail(error_of(result.code, result.text));
  };
  // The group would choose a member.
  if (x.targetid() == 0)
    return then({.id = {}, .code = raft::errc::invalid_argument});
  call.audit(action_of(raft::server_id{x.targetid()}));
  call.start().channel.ask(ask_leadership{raft::server_id{x.targetid()}},
                           outcome_handler{then});
}

void serve_nothing(rpc& call, pb::Empty&) {
  call.reply(pb::Empty{});
}

void serve_health(rpc& call, pb::Empty&) {
  with_status(call, [&call](const raft::status& status) {
    auto verdict = ailment_of(status);
    call.start().facts.check_health(verdict);
    pb::HealthCheckResponse response;
    response.set_status(verdict ? pb::HealthCheckResponse::NOT_SERVING
                                : pb::HealthCheckResponse::SERVING);
    call.reply(response);
  });
}

// -- authentication -----------------------------------------------------------

void serve_authenticate(rpc& call, pb::AuthenticateRequest& x) {
  const auto& facts = call.start().facts;
  if (facts.tokens == nullptr)
    return call.fail({grpc_code::failed_precondition,
                      "etcdserver: authentication is not enabled"});
  auto tokens = facts.tokens->current();
  const auto* found = find_token(*tokens, x.password());
  if (found == nullptr || found->name != x.name())
    return call.fail(
      {grpc_code::invalid_argument,
       "etcdserver: authentication failed, invalid user ID or password",
       "the user or the password is wrong"});
  pb::AuthenticateResponse response;
  call.fill(*response.mutable_header(), facts.changes->present().newest);
  response.set_token(x.password());
  call.reply(response);
}

void serve_auth_status(rpc& call, pb::Empty&) {
  const auto& facts = call.start().facts;
  pb::AuthStatusResponse response;
  call.fill(*response.mutable_header(), facts.changes->present().newest);
  response.set_enabled(facts.tokens != nullptr);
  call.reply(response);
}

} // namespace kvnode::etcd
