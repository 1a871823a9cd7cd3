#include "caf/raft/remote/remote_gateway.hpp"

#include "caf/raft/compat/middleman.hpp"
#include "caf/raft/data/remote_protocol.hpp"
#include "caf/raft/wire/configuration_codec.hpp"

#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>

#include <array>
#include <map>
#include <mutex>
#include <string>
#include <utility>

namespace caf::raft {

namespace {

/// The question for a group is a `look` with this id, which no other one has, and
/// with the group as its payload. The answer has that group as its `index`. A
/// gateway that is published alone, also by 0.1.0, answers with an index of zero.
constexpr uint64_t group_question = 0;

/// The group of clients that name none.
constexpr group_id unnamed_group{1};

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

  void on(const std::string& text) {
    remote_request x;
    if (!from_remote_text(text, x) || x.kind > remote_kind::operation)
      return;
    auto id = ++last_;
    open_[id] = {self_->current_sender(), x.id, x.kind, x.wants_types};
    auto me = actor_cast<handle>(self_);
    if (x.kind == remote_kind::look)
      post(self_, group_, get_status{id, me});
    else
      post(self_, group_,
           submit{id, request_kind_of(x.kind), std::move(x.payload),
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
                         .takes_operations = true};
    auto& versions = x.machine_version;
    if (result.leads && (versions.newest > 1 || !versions.held_up_by.empty()))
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
  /// A request of another process.
  struct question {
    strong_actor_ptr from;
    uint64_t id = 0;
    remote_kind kind = remote_kind::look;
    bool wants_types = false;
  };

  static request_kind request_kind_of(remote_kind kind) {
    using enum request_kind;
    // In the order of `remote_kind`, after `look`.
    constexpr std::array all{command, query, local_query, feed, operation};
    return all.at(static_cast<size_t>(kind) - 1);
  }

  void answer(request_id id, remote_answer x) {
    auto asked = open_.extract(id);
    if (!asked)
      return;
    x.id = asked.mapped().id;
    x.kind = asked.mapped().kind;
    if (!asked.mapped().wants_types)
      x.types.clear();
    if (x.kind != remote_kind::query && x.kind != remote_kind::local_query)
      x.stamp.reset();
    post_as_sender(self_, asked.mapped().from, to_remote_text(x));
  }

  scheduled_actor* self_;
  published_group group_;
  std::map<request_id, question> open_;
  request_id last_;
};

} // namespace

/// The gateways behind a port. Any thread may use it.
class gateway_table {
public:
  strong_actor_ptr find(group_id group) {
    std::lock_guard guard{mutex_};
    auto i = gateways_.find(group);
    return i == gateways_.end() ? nullptr
                                : actor_cast<strong_actor_ptr>(i->second);
  }

  void put(group_id group, actor gateway) {
    std::lock_guard guard{mutex_};
    end(std::exchange(gateways_[group], std::move(gateway)));
  }

  /// Does nothing if another gateway has replaced this one.
  void forget(group_id group, actor_id gateway) {
    std::lock_guard guard{mutex_};
    if (auto i = gateways_.find(group);
        i != gateways_.end() && i->second.id() == gateway)
      gateways_.erase(i);
  }

  void clear() {
    std::lock_guard guard{mutex_};
    for (auto& [unused, x] : std::exchange(gateways_, {}))
      end(x);
  }

private:
  /// For its clients, this is a lost connection.
  static void end(const actor& gateway) {
    if (gateway)
      anon_send_exit(gateway, exit_reason::user_shutdown);
  }

  std::mutex mutex_;
  std::map<group_id, actor> gateways_;
};

namespace {

/// The actor that is published at a `port_for_groups`.
class group_router_state {
public:
  using handle = receiver_of<std::string>;
  static constexpr const char* name = "raft.group_router";

  group_router_state(scheduled_actor* self,
                     std::shared_ptr<gateway_table> table)
    : self_(self),
      table_(std::move(table)) {
    // nop
  }

  void on(const std::string& text) {
    remote_request x;
    auto& client = self_->current_sender();
    if (!client || !from_remote_text(text, x))
      return;
    auto is_look = x.kind == remote_kind::look;
    auto is_question = is_look && x.id == group_question;
    auto group = unnamed_group;
    if (is_question && !from_fields(x.payload, group.value))
      return;
    auto gateway = table_->find(group);
    remote_answer answer{.id = x.id, .kind = x.kind};
    if (gateway && is_question) {
      answer.index = group.value;
      send_as(gateway, client, to_remote_text(answer));
    } else if (gateway) {
      send_as(client, gateway, text);
    } else if (is_question || !is_look) {
      // Any answer to a look would say that the types of the group fit.
      answer.code = errc::no_leader;
      answer.text = "group " + to_string(group)
                    + " is not published at this port";
      post_as_sender(self_, client, to_remote_text(answer));
    }
  }

private:
  void send_as(const strong_actor_ptr& from, const strong_actor_ptr& to,
               std::string text) {
    to->enqueue(detail::parcel_from(from, make_message_id(), std::move(text)),
                self_->context());
  }

  scheduled_actor* self_;
  std::shared_ptr<gateway_table> table_;
};

/// Asks one question at a port, and ends.
class gateway_finder_state {
public:
  using handle = receiver_of<std::string, wake>;
  static constexpr const char* name = "raft.gateway_finder";

  gateway_finder_state(scheduled_actor* self, const actor& port, group_id group,
                       dial_remote request)
    : self_(self),
      group_(group),
      request_(std::move(request)) {
    remote_request question{.id = group_question,
                            .payload = to_fields(group.value)};
    post_as_sender(self, actor_cast<strong_actor_ptr>(port),
                   to_remote_text(question));
    wake_at(self, now(self) + patience, wake{});
  }

  void on(const std::string& text) {
    remote_answer x;
    if (!from_remote_text(text, x))
      return;
    if (x.code != errc::none)
      finish({}, x.text);
    else if (x.index == 0 || x.index != group_.value)
      finish({},
             "this port has one group without an id, so it may not be group "
               + to_string(group_)
               + "; members need a port_for_groups for that");
    else
      finish(actor_cast<actor>(self_->current_sender()), {});
  }

  void on(wake) {
    finish({}, "no answer to the question for group " + to_string(group_));
  }

private:
  static constexpr timespan patience = std::chrono::seconds(2);

  void finish(const actor& gateway, const std::string& reason) {
    post(self_, request_.reply_to,
         remote_found{request_.address, gateway, reason});
    self_->quit();
  }

  scheduled_actor* self_;
  group_id group_;
  dial_remote request_;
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

void find_gateway(actor_system& sys, const actor& port, group_id group,
                  const dial_remote& request) {
  spawn_at<gateway_finder_state>(sys, placement::io_thread, port, group,
                                 request);
}

struct port_for_groups::impl {
  ~impl() {
    if (number != 0)
      close_port(middleman, number);
    anon_send_exit(router, exit_reason::user_shutdown);
    table->clear();
  }

  io::middleman_actor middleman;
  std::shared_ptr<gateway_table> table = std::make_shared<gateway_table>();
  actor router;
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
  x->router = actor_cast<actor>(
    spawn_at<group_router_state>(sys, placement::io_thread, x->table));
  auto opened = publish_actor(sys, x->middleman, x->router, port, interface);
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
  impl_->table->put(id, gateway);
  gateway->attach_functor([table = impl_->table, id, which = gateway.id()] {
    table->forget(id, which);
  });
  return id;
}

remote_gateway_actor spawn_remote_gateway(const published_group& group,
                                          placement where) {
  return spawn_at<remote_gateway_state>(group.home_system(), where, group);
}

} // namespace caf::raft
