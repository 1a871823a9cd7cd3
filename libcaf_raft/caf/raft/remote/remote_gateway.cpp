#include "caf/raft/remote/remote_gateway.hpp"

#include "caf/raft/compat/middleman.hpp"
#include "caf/raft/compat/unsent_data.hpp"
#include "caf/raft/wire/configuration_codec.hpp"

#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <map>
#include <string>
#include <utility>

namespace caf::raft {

namespace {

/// The group of clients that name none.
constexpr group_id unnamed_group{1};

/// Adds the way back to the actor that has sent a message.
routed_text from_sender(scheduled_actor* self, std::string& text) {
  return {std::move(text), [client = self->current_sender()](
                             scheduled_actor* from, std::string answer) {
            post_as_sender(from, client, std::move(answer));
          }};
}

class remote_gateway_state {
public:
  using handle = remote_gateway_actor;
  static constexpr const char* name = "raft.remote_gateway";

  remote_gateway_state(scheduled_actor* self, published_group group)
    : self_(self),
      group_(std::move(group)) {
    // This also keeps the actor alive as long as the group.
    group_->attach_functor(
      [me = actor_cast<handle>(self)] { post_from_outside(me, stopped{}); });
  }

  void on(std::string& text) {
    on(from_sender(self_, text));
  }

  void on(const routed_text& msg) {
    remote_request x;
    if (!from_remote_text(msg.text, x) || x.kind > remote_kind::operation)
      return;
    // Clients number their requests independently, so their ids may be equal.
    auto id = ++last_;
    auto payload = std::exchange(x.payload, {});
    open_[id] = {x, msg.reply};
    auto me = actor_cast<handle>(self_);
    if (x.kind == remote_kind::probe)
      return post(self_, group_, get_status{id, me});
    auto kind = std::ranges::find(remote_kinds, x.kind) - remote_kinds.begin();
    post(self_, group_,
         submit{id, static_cast<request_kind>(kind), std::move(payload),
                timespan{x.time_left}, me, x.mode.value_or(read_as::mode{})});
  }

  void on(outcome& msg) {
    answer(msg.id, {.code = msg.code,
                    .content = std::move(msg.answer),
                    .term = msg.entry.term.value,
                    .index = msg.entry.index.value,
                    .text = std::move(msg.text),
                    .stamp = msg.stamp});
  }

  void on(const status_report& msg) {
    auto& x = msg.value;
    remote_answer result{.term = x.term.value,
                         .leader = x.leader.value,
                         .leads = x.role == role_name::leader,
                         .types = x.types,
                         .takes_operations = true,
                         .cluster = x.cluster};
    auto versions = x.machine_version;
    // This makes clients turn to other members.
    if (x.symptoms.is_machine_stuck)
      versions.problem = machine_is_stuck_text;
    if (!versions.problem.empty()
        || (result.leads
            && (versions.newest > 1 || !versions.held_up_by.empty())))
      result.versions = versions;
    if (x.members.value)
      result.content = wire::encode_configuration(*x.members.value);
    answer(msg.id, std::move(result));
  }

  /// The group has sent all of its answers before this message. The remaining
  /// requests did not reach it.
  void on(stopped) {
    while (!open_.empty())
      answer(open_.begin()->first,
             {.code = errc::no_leader,
              .text = "the group has ended at this member; nothing was done"});
    self_->quit();
  }

private:
  void answer(request_id id, remote_answer x) {
    auto asked = open_.extract(id);
    if (!asked)
      return;
    auto& [request, reply] = asked.mapped();
    x.id = request.id;
    x.kind = request.kind;
    // The description is long, and a client needs it only once for each connection.
    if (!request.wants_types)
      x.types.clear();
    if (x.kind != remote_kind::query && x.kind != remote_kind::local_query)
      x.stamp.reset();
    reply(self_, to_remote_text(x));
  }

  scheduled_actor* self_;
  published_group group_;
  /// The requests of other processes without their payloads, and the ways back.
  std::map<request_id, std::pair<remote_request, decltype(routed_text::reply)>>
    open_;
  request_id last_;
};

/// The actor that is published at a `port_for_groups`. For the clients of a gateway,
/// its end is a lost connection.
class group_router_state {
public:
  using handle = group_router_actor;
  static constexpr const char* name = "raft.group_router";

  explicit group_router_state(scheduled_actor* self) : self_(self) {
    // nop
  }

  ~group_router_state() {
    for (auto& [group, x] : gateways_)
      anon_send_exit(x.gateway, exit_reason::user_shutdown);
  }

  /// A group may be published again before the end of its former gateway is reported.
  /// That report must not remove the new gateway.
  void on(const gateway_changed& msg) {
    auto before = gateway_of(msg.group, msg.name);
    if (!msg.has_ended) {
      anon_send_exit(before, exit_reason::user_shutdown);
      gateways_[msg.group] = msg;
    } else if (before == msg.gateway) {
      gateways_.erase(msg.group);
    }
  }

  void on(std::string& text) {
    auto msg = from_sender(self_, text);
    on(msg);
  }

  void on(routed_text& msg) {
    remote_request x;
    auto& client = self_->current_sender();
    if (!from_remote_text(msg.text, x))
      return;
    auto is_probe = x.kind == remote_kind::probe;
    auto is_question = client && is_probe && x.id == group_question;
    auto group = x.group ? x.group : unnamed_group;
    if (is_question && !from_fields(x.payload, group.value))
      return;
    auto gateway = actor_cast<strong_actor_ptr>(gateway_of(group, x.name));
    remote_answer answer{.id = x.id, .kind = x.kind};
    if (gateway && is_question) {
      answer.index = group.value;
      send_as(gateway, client, to_remote_text(answer));
    } else if (gateway) {
      post(self_, actor_cast<remote_gateway_actor>(gateway), std::move(msg));
    } else if (is_question || !is_probe || x.group) {
      // To a client with 0.2.0, any answer to a probe would say that the types fit.
      answer.code = errc::no_leader;
      answer.text = "group " + to_string(group)
                    + " is not published at this port";
      msg.reply(self_, to_remote_text(answer));
    }
  }

private:
  actor gateway_of(group_id group, const std::string& group_name) const {
    auto i = gateways_.find(group);
    return i != gateways_.end() && i->second.name == group_name
             ? i->second.gateway
             : actor{};
  }

  /// Only text passes between processes, so a client gets the handle of a gateway as the
  /// sender of an answer.
  void send_as(const strong_actor_ptr& from, const strong_actor_ptr& to,
               std::string text) {
    to->enqueue(detail::parcel_from(from, make_message_id(), std::move(text)),
                self_->context());
  }

  scheduled_actor* self_;
  std::map<group_id, gateway_changed> gateways_;
};

/// Blocks until the member has read its log.
/// @returns None if the group has ended, or is one of another process.
group_id id_of_group(const published_group& group) {
  scoped_actor self{group.home_system()};
  auto me = actor_cast<receiver_of<status_report, stopped>>(self);
  post_from_outside(group, get_status{request_id{}, me});
  group->attach_functor([me] { post_from_outside(me, stopped{}); });
  group_id result;
  self->receive([&](const status_report& x) { result = x.value.group; },
                [](stopped) { /* nop */ });
  return result;
}

} // namespace

struct port_for_groups::impl {
  ~impl() {
    if (number != 0)
      close_port(middleman, number);
    anon_send_exit(router, exit_reason::user_shutdown);
  }

  io::middleman_actor middleman;
  group_router_actor router;
  uint16_t number = 0;
};

result_of<port_for_groups> port_for_groups::open(actor_system& sys,
                                                 uint16_t port,
                                                 const std::string& interface,
                                                 const remote_transport& by) {
  if (auto ok = detail::may_wait(sys, "port_for_groups::open"); !ok)
    return ok.error();
  auto x = std::make_shared<impl>();
  x->middleman = by(sys);
  x->router = spawn_group_router(sys);
  auto opened = publish_actor(x->middleman, actor_cast<actor>(x->router), port,
                              interface);
  if (!opened)
    return opened.error();
  x->number = *opened;
  return port_for_groups{std::move(x)};
}

uint16_t port_for_groups::number() const {
  return impl_->number;
}

result_of<group_id>
port_for_groups::publish(const published_group& group) const {
  auto& sys = group.home_system();
  if (auto ok = detail::may_wait(sys, "port_for_groups::publish"); !ok)
    return ok.error();
  auto id = id_of_group(group);
  if (!id)
    return failure{errc::rejected, "the group does not run in this process"};
  auto gateway
    = actor_cast<actor>(spawn_remote_gateway(group, placement::io_thread));
  post_from_outside(impl_->router, gateway_changed{id, gateway});
  gateway->attach_functor([&sys, router = impl_->router, id, gateway] {
    limit_wait_for_peers(sys);
    post_from_outside(router, gateway_changed{.group = id,
                                              .gateway = gateway,
                                              .has_ended = true});
  });
  return id;
}

group_router_actor spawn_group_router(actor_system& sys) {
  return spawn_at<group_router_state>(sys, io_thread_if_any(sys));
}

remote_gateway_actor spawn_remote_gateway(const published_group& group,
                                          placement where) {
  return spawn_at<remote_gateway_state>(group.home_system(), where, group);
}

} // namespace caf::raft
