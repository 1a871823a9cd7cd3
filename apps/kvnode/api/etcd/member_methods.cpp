#include "kvnode/api/etcd/plain_methods.hpp"

#include "kvnode/capacity/capacity_watch.hpp"
#include "kvnode/store/kv_content.hpp"
#include "kvnode/text.hpp"
#include "kvnode/urls.hpp"

#include <caf/raft/admin/health.hpp>
#include <caf/raft/admin/member_changes.hpp>
#include <caf/raft/http/audit.hpp>

#include <boost/algorithm/string/split.hpp>

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

namespace kvnode::etcd {

namespace {

/// A linearizable MemberList waits for a change that is under way.
constexpr int attempts_for_commit = 100;
constexpr std::chrono::milliseconds pause_for_commit{50};

/// Calls `then` with the status of this member, or fails the call.
template <class Then>
void with_status(rpc& call, const Then& then) {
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
void describe_member(rpc& call, const Then& then) {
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

std::vector<pb::AlarmMember::AlarmType> alarms_of(const server_facts& facts) {
  std::vector<pb::AlarmMember::AlarmType> result;
  if (facts.capacity && facts.capacity->report().is_full())
    result.push_back(pb::AlarmMember::NOSPACE);
  if (!facts.corruption().empty() || facts.are_states_split())
    result.push_back(pb::AlarmMember::CORRUPT);
  return result;
}

void fill_member_record(pb::Member& to, const member_record& from) {
  to.set_name(on_one_line(from.name));
  std::vector<std::string> urls;
  boost::split(urls, from.client_urls, [](char x) { return x == ','; });
  for (const auto& url : urls)
    if (!url.empty())
      to.add_clienturls(on_one_line(url));
}

pb::MemberListResponse list_of_members(const rpc& call,
                                       const raft::configuration& all,
                                       const store_result& store) {
  const auto& facts = call.start().facts;
  pb::MemberListResponse result;
  call.fill(*result.mutable_header(), {});
  for (const auto& member : all.members) {
    auto& to = *result.add_members();
    to.set_id(member.id.value);
    if (call.start().role != token_role::none || !facts.tokens)
      to.add_peerurls((facts.peers_use_tls ? "https://" : "http://")
                      + on_one_line(member.address));
    to.set_islearner(is_learner(all, member.id));
    if (member.id == facts.member && !facts.name.empty())
      fill_member_record(to, {member.id, facts.name, facts.client_urls});
    else
      for (const auto& record : store.members)
        if (record.id == member.id)
          fill_member_record(to, record);
  }
  return result;
}

using members_handler
  = std::function<void(const raft::configuration&, const store_result&)>;

void with_members(rpc& call, const members_handler& then) {
  describe_member(call, [&call, then](const raft::status& status,
                                      const store_result& store) {
    if (status.members.value == nullptr)
      call.fail(error_of(raft::errc::no_leader));
    else
      then(*status.members.value, store);
  });
}

void reply_with_members(rpc& call, const raft::configuration& all,
                        const store_result& store) {
  auto list = list_of_members(call, all, store);
  // Go's client replaces its endpoints by those of the named voters, even by none.
  auto is_named_voter = [](auto& x) {
    return !x.islearner() && !x.name().empty();
  };
  if (is_learner(all, call.start().facts.member) && !list.members().empty()
      && std::ranges::none_of(list.members(), is_named_voter))
    return call.fail({grpc_code::unavailable,
                      "this member does not know how to reach any voter"});
  call.reply(list);
}

/// The status has the newest list in the log, which a later leader may still undo.
/// @pre This member has caught up.
void list_committed_members(rpc& call, int attempts = attempts_for_commit) {
  describe_member(call, [&call, attempts](const raft::status& status,
                                          const store_result& store) {
    if (status.members.value && status.members.index <= status.commit_index)
      reply_with_members(call, *status.members.value, store);
    else if (attempts > 1)
      call.after(pause_for_commit, [&call, attempts] {
        list_committed_members(call, attempts - 1);
      });
    else
      call.fail({grpc_code::unavailable,
                 "a change of the members is not committed yet"});
  });
}

/// Returns the reason for which etcd refuses a change; none if it does not.
std::optional<rpc_error> objection_to(const raft::change& x,
                                      const raft::configuration& all,
                                      const store_result& store) {
  auto not_now = [](const char* text) {
    return rpc_error{grpc_code::failed_precondition, text};
  };
  const auto& wanted = x.members.front();
  if (x.kind != raft::change_kind::add
      && std::ranges::count(all.members, wanted.id, &raft::member::id) == 0)
    return rpc_error{grpc_code::not_found, "etcdserver: member not found"};
  for (const auto& other : all.members)
    if (other.address == wanted.address && other.id != wanted.id)
      return not_now("etcdserver: Peer URLs already exists");
  if (x.kind != raft::change_kind::promote)
    return std::nullopt;
  if (!is_learner(all, wanted.id))
    return not_now("etcdserver: can only promote a learner member");
  // A member sends its record when it has caught up.
  if (std::ranges::count(store.members, wanted.id, &member_record::id) == 0)
    return not_now("etcdserver: can only promote a learner member which is in "
                   "sync with leader");
  return std::nullopt;
}

void reply_to_change(rpc& call, const raft::change& x,
                     const raft::configuration& all,
                     const pb::MemberListResponse& before) {
  auto list = list_of_members(call, all, {});
  for (auto& to : *list.mutable_members())
    for (const auto& known : before.members())
      if (known.id() == to.id()) {
        to.set_name(known.name());
        *to.mutable_clienturls() = known.clienturls();
      }
  if (x.kind != raft::change_kind::add)
    return call.reply(list);
  pb::MemberAddResponse response;
  *response.mutable_header() = list.header();
  *response.mutable_members() = list.members();
  for (size_t i = 0; i < all.members.size(); ++i)
    if (all.members[i].address == x.members.front().address)
      *response.mutable_member() = list.members(static_cast<int>(i));
  call.reply(response);
}

/// The member records are read first, since this member may remove itself.
void change_member(rpc& call, const raft::change& x) {
  call.audit(action_of(x));
  with_members(call, [&call, x](auto& all, auto& store) {
    if (auto error = objection_to(x, all, store))
      return call.fail(*error);
    auto then = [&call, x, before = list_of_members(call, all, store)](
                  const raft::members_changed& y) {
      if (y.code != raft::errc::none)
        call.fail(error_of(y.code, y.text));
      else if (x.kind == raft::change_kind::promote
               && is_learner(y.members, x.members.front().id))
        call.fail(
          {.code = grpc_code::deadline_exceeded,
           .text = "the learner is not in sync with the leader. It will become "
                   "a voter when it has caught up",
           .is_outcome_unknown = true});
      else
        reply_to_change(call, x, y.members, before);
    };
    call.start().channel.ask(ask_change{x,
                                        x.kind == raft::change_kind::promote},
                             change_handler{then});
  });
}

void change_address(
  rpc& call, raft::change x,
  const google::protobuf::RepeatedPtrField<std::string>& urls) {
  if (urls.size() > 1)
    return call.fail(
      {grpc_code::invalid_argument, "a member of kvnode has one peer URL"});
  auto url = urls.empty() ? std::nullopt : parse_url(urls[0]);
  if (url)
    x.members.front().address = url->address;
  if (!url || !check_addresses(x, {}))
    return call.fail({grpc_code::invalid_argument,
                      "etcdserver: given member URLs are invalid"});
  change_member(call, x);
}

} // namespace

// -- the cluster --------------------------------------------------------------

void serve_members(rpc& call, pb::MemberListRequest& x) {
  if (x.linearizable())
    call.catch_up([&call] { list_committed_members(call); });
  else
    with_members(call, [&call](auto& all, auto& store) {
      reply_with_members(call, all, store);
    });
}

void serve_add_member(rpc& call, pb::MemberAddRequest& x) {
  change_address(call,
                 {raft::change_kind::add,
                  {raft::wanted_member{{}, {}, !x.islearner()}}},
                 x.peerurls());
}

void serve_update_member(rpc& call, pb::MemberRequest& x) {
  change_address(call,
                 {raft::change_kind::address, {{raft::server_id{x.id()}, {}}}},
                 x.peerurls());
}

void serve_remove_member(rpc& call, pb::MemberRequest& x) {
  change_member(call,
                {raft::change_kind::remove, {{raft::server_id{x.id()}, {}}}});
}

void serve_promote_member(rpc& call, pb::MemberRequest& x) {
  change_member(call,
                {raft::change_kind::promote, {{raft::server_id{x.id()}, {}}}});
}

// -- maintenance --------------------------------------------------------------

void serve_status(rpc& call, pb::Empty&) {
  describe_member(call, [&call](const raft::status& status,
                                const store_result& store) {
    // Until then, its id may be that of another member.
    if (!status.cluster)
      return call.fail(
        {grpc_code::unavailable, "this member is in no cluster yet"});
    pb::StatusResponse response;
    call.fill(*response.mutable_header(), store.revision);
    response.set_version(std::string{etcd_version});
    response.set_storageversion(std::string{etcd_cluster_version});
    response.mutable_downgradeinfo();
    const auto& facts = call.start().facts;
    if (facts.capacity)
      response.set_dbsizequota(
        static_cast<int64_t>(facts.capacity->report().limit()));
    // No database of etcd is smaller, and clients take zero for a failure.
    constexpr uint64_t min_size = 4096;
    auto size = std::max(store.live_bytes + store.history_bytes, min_size);
    response.set_dbsize(static_cast<int64_t>(size));
    response.set_dbsizeinuse(response.dbsize());
    response.set_leader(status.leader.value);
    response.set_raftindex(status.commit_index.value);
    response.set_raftterm(status.term.value);
    response.set_raftappliedindex(status.applied_index.value);
    response.set_islearner(
      status.role == raft::role_name::learner
      || (status.members.value
          && is_learner(*status.members.value, status.id)));
    if (!status.leader)
      response.add_errors(error_of(raft::errc::no_leader).text);
    else if (!status.waiting_for.empty())
      response.add_errors(on_one_line(status.waiting_for));
    if (!status.trouble.empty())
      response.add_errors(on_one_line(status.trouble));
    else if (auto x = ailment_of(status, facts.reporters);
             x && x->code != "no_leader" && x->code != "catching_up")
      response.add_errors(on_one_line(x->text));
    for (auto alarm : alarms_of(facts))
      response.add_errors("memberID:" + raft::to_string(status.id) + " alarm:"
                          + pb::AlarmMember::AlarmType_Name(alarm) + " ");
    call.reply(response);
  });
}

namespace {

pb::AlarmResponse list_of_alarms(const rpc& call,
                                 pb::AlarmMember::AlarmType wanted) {
  const auto& facts = call.start().facts;
  pb::AlarmResponse result;
  call.fill(*result.mutable_header(), {});
  for (auto type : alarms_of(facts)) {
    if (wanted != pb::AlarmMember::NONE && wanted != type)
      continue;
    auto& alarm = *result.add_alarms();
    alarm.set_memberid(facts.member.value);
    alarm.set_alarm(type);
  }
  return result;
}

/// People compare the hashes of members, so all hash alike while some run 0.3.0.
hash_store hash_request(const rpc& call, version_t revision = {}) {
  auto& changes = call.start().facts.changes;
  return {revision, changes && changes->present().expects_values_on_disk};
}

} // namespace

/// An alarm ends with its cause, so DEACTIVATE answers that it has ended none.
void serve_alarms(rpc& call, pb::AlarmRequest& x) {
  if (x.action() == pb::AlarmRequest::ACTIVATE)
    return call.fail({grpc_code::unimplemented,
                      "kvnode raises and ends its alarms by itself"});
  auto response = list_of_alarms(call, x.alarm());
  if (x.action() == pb::AlarmRequest::DEACTIVATE)
    response.clear_alarms();
  else if (response.alarms().empty())
    // A member that is behind may not know that the store is full.
    return call.catch_up([&call, wanted = x.alarm()] {
      call.reply(list_of_alarms(call, wanted));
    });
  call.reply(response);
}

void serve_hash(rpc& call, pb::Empty&) {
  call.reply_after<pb::HashResponse>(hash_request(call),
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
    hash_request(call, version_t{static_cast<uint64_t>(x.revision())}),
    [asked = x.revision()](pb::HashResponse& to, const store_result& from) {
      to.set_hash(from.hash);
      to.set_hash_revision(asked != 0 ? asked : to.header().revision());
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
    else if (result.code == raft::errc::outcome_unknown)
      // Clients would repeat the call after `unavailable`.
      call.fail({.code = grpc_code::unknown,
                 .text = "etcdserver: request timed out, leader transfer took "
                         "too long",
                 .is_outcome_unknown = true});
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

namespace {

void await_shrink(rpc& call, uint64_t order) {
  constexpr auto pause = std::chrono::milliseconds(20);
  auto& facts = call.start().facts;
  auto& upkeep = facts.content->upkeep();
  // The upkeep begins when the member has caught up.
  if (!facts.has_caught_up && !facts.has_leader)
    call.fail(error_of(raft::errc::no_leader));
  else if (!upkeep.shrinks.is_done(order))
    call.after(pause, [&call, order] { await_shrink(call, order); });
  else if (auto why = upkeep.shrink_problem(); !why.empty())
    call.fail({grpc_code::internal, "cannot free the space: " + why});
  else
    call.reply(pb::Empty{});
}

} // namespace

void serve_defragment(rpc& call, pb::Empty&) {
  if (auto& content = call.start().facts.content)
    await_shrink(call, content->upkeep().shrinks.give());
  else
    call.reply(pb::Empty{});
}

} // namespace kvnode::etcd
