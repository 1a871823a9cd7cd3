#include "caf/raft/remote/group_router.hpp"

#include "caf/raft/core/ledger/channels.hpp"
#include "caf/raft/wire/configuration_codec.hpp"

#include <map>
#include <string>
#include <unordered_map>
#include <utility>

namespace caf::raft {

namespace {

remote_answer probe_answer(status& x) {
  auto& name = x.symptoms.group_name;
  remote_answer result{.term = x.term.value,
                       .index = name.empty() ? x.group.value
                                             : core::hash_of(name),
                       .leader = x.leader.value,
                       .leads = x.role == role_name::leader,
                       .types = std::move(x.types),
                       .takes_operations = true,
                       .cluster = x.cluster};
  auto& versions = x.machine_version;
  // This makes clients turn to other members.
  if (x.symptoms.is_machine_stuck)
    versions.problem = machine_is_stuck_text;
  // A leader with a full disk hands over if another member is better off.
  else if (!x.trouble.empty() && !result.leads)
    versions.problem = x.trouble;
  if (!versions.problem.empty()
      || (result.leads
          && (versions.newest > 1 || !versions.held_up_by.empty())))
    result.versions = versions;
  if (x.members.value)
    result.content = wire::encode_configuration(*x.members.value);
  return result;
}

class group_router_state {
public:
  using handle = group_router_actor;
  static constexpr const char* name = "raft.group_router";

  explicit group_router_state(scheduled_actor* self) : self_(self) {
    // nop
  }

  ~group_router_state() {
    for (auto& [id, x] : answers_)
      post_from_outside(x.first, std::move(x.second));
  }

  group_router_state(const group_router_state&) = delete;
  group_router_state& operator=(const group_router_state&) = delete;

  void on(const group_published& msg) {
    if (msg.has_ended)
      return withdraw(msg.member.id());
    groups_[msg.group.value] = msg;
    group_of_member_[msg.member.id()] = msg.group;
    // This also keeps the actor alive as long as the group.
    msg.member->attach_functor(
      [me = actor_cast<handle>(self_), id = msg.member.id()] {
        post_from_outside(me, local_member_ended{id});
      });
  }

  void on(routed_requests& msg) {
    auto time = now(self_);
    for (auto& x : msg.all)
      if (auto* group = group_for(x))
        pass_on(x, *group, msg.reply_to, expiry_of(x, time));
      else
        send_soon(msg.reply_to,
                  refusal_of(x, errc::no_leader, why_missing(x.group)),
                  expiry_of(x, time));
  }

  void on(outcome& msg) {
    answer(msg.id.value, {.code = msg.code,
                          .content = std::move(msg.answer),
                          .term = msg.entry.term.value,
                          .index = msg.entry.index.value,
                          .text = std::move(msg.text),
                          .stamp = msg.stamp});
  }

  void on(status_report& msg) {
    answer(msg.id.value, probe_answer(msg.value));
  }

  /// The member has sent all of its answers before this message. The remaining
  /// requests did not reach it.
  void on(local_member_ended msg) {
    for (auto i = open_.begin(); i != open_.end();)
      if (auto& [id, x] = *i++; x.member == msg.member)
        answer(
          id, {.code = errc::no_leader,
               .text = "the group has ended at this member; nothing was done"});
    if (has_only_one())
      self_->quit();
    withdraw(msg.member);
  }

  void on(forward_waiting) {
    for (auto& [id, x] : std::exchange(answers_, {}))
      post(self_, x.first, std::move(x.second));
  }

private:
  /// Of several groups, clients that name none get this one.
  static constexpr group_id unnamed_group{1};

  using way_back = receiver_of<routed_answers>;

  struct open_request {
    way_back reply_to;
    actor_id member;
    uint64_t handle;
    uint64_t id;
    remote_kind kind;
    bool wants_types;
    time_point expires;
  };

  bool has_only_one() const {
    return groups_.contains(0);
  }

  /// Rights are given for names, so the name has to fit, too.
  const group_published* group_for(const remote_request& x) const {
    auto i = groups_.find(
      (x.group || has_only_one() ? x.group : unnamed_group).value);
    return i != groups_.end() && i->second.name == x.name ? &i->second
                                                          : nullptr;
  }

  std::string why_missing(group_id group) const {
    return has_only_one() ? only_group_text(group)
                          : "group " + to_string(group ? group : unnamed_group)
                              + " is not published at this port";
  }

  void withdraw(actor_id member) {
    auto group = group_of_member_.extract(member);
    auto i = group ? groups_.find(group.mapped().value) : groups_.end();
    // Another member may have replaced it.
    if (i != groups_.end() && i->second.member.id() == member)
      groups_.erase(i);
  }

  void pass_on(remote_request& x, const group_published& to,
               const way_back& from, time_point expires) {
    // Clients number their requests independently, so their ids may be equal.
    auto id = ++last_;
    open_.emplace(id.value, open_request{from, to.member.id(), x.handle, x.id,
                                         x.kind, x.wants_types, expires});
    if (x.kind == remote_kind::probe)
      return post(self_, to.member,
                  get_status{id, actor_cast<status_receiver>(self_)});
    post(self_, to.member,
         submit{id, request_kind_of(x.kind), std::move(x.payload),
                timespan{x.time_left}, actor_cast<client_actor>(self_),
                x.mode.value_or(read_as::mode{})});
  }

  void answer(uint64_t id, remote_answer&& x) {
    auto asked = open_.extract(id);
    if (!asked)
      return;
    auto& request = asked.mapped();
    x.handle = request.handle;
    x.id = request.id;
    x.kind = request.kind;
    // The description is long, and a client needs it only once for each connection.
    if (!request.wants_types)
      x.types.clear();
    if (x.kind != remote_kind::query && x.kind != remote_kind::local_query)
      x.stamp.reset();
    send_soon(request.reply_to, std::move(x), request.expires);
  }

  /// Answers that arrive together leave together, whichever groups they are from.
  void send_soon(const way_back& to, remote_answer&& x, time_point expires) {
    if (answers_.empty())
      post_self(self_, forward_waiting{});
    auto& [receiver, batch] = answers_[to.id()];
    batch.expires = receiver ? std::max(batch.expires, expires) : expires;
    if (!receiver)
      receiver = to;
    batch.all.push_back(std::move(x));
  }

  scheduled_actor* self_;
  std::unordered_map<uint64_t, group_published> groups_;
  std::map<actor_id, group_id> group_of_member_;
  std::unordered_map<uint64_t, open_request> open_;
  std::map<actor_id, std::pair<way_back, routed_answers>> answers_;
  request_id last_;
};

} // namespace

std::string only_group_text(group_id wanted) {
  return "this port has one group without an id, so it may not be group "
         + to_string(wanted) + "; members need a port_for_groups for that";
}

group_router_actor spawn_group_router(actor_system& sys) {
  return spawn_at<group_router_state>(sys, io_thread_if_any(sys));
}

} // namespace caf::raft
