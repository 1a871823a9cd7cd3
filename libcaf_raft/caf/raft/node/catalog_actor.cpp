#include "caf/raft/node/catalog_actor.hpp"

#include "caf/raft/core/messages.hpp"
#include "caf/raft/feed.hpp"

#include <deque>
#include <map>

namespace caf::raft::in_catalog {

namespace {

/// Keeps a copy of the catalog, and starts, stops and drops the members of this node
/// as that says.
///
/// The copy begins with a linearizable read and only moves forward. So it is never
/// older than one by which an earlier run has dropped a member, and that member is not
/// started again: without its votes and entries, it must not count.
class catalog_state {
public:
  /// Clients have a `handle_of`: their requests are answered by promises.
  using handle
    = receiver_of<create, open, list, remove, get_members, change, get_state,
                  table, applied_command, configuration_known, remove_group,
                  stopped, as_client::feed_ended>;
  static constexpr const char* name = "raft.catalog";

  catalog_state(scheduled_actor* self, group_of<table> own, host node)
    : self_(self),
      catalog_(std::move(own)),
      host_(std::move(node)) {
    // In the simulation, the thread belongs to the test and outlives this actor.
    if (self->getf(abstract_actor::is_detached_flag))
      detail::note_machine_thread(
        std::make_shared<detail::handle_id>(self->id()));
    catalog_->attach_functor([kept_alive = me_] { /* nop */ });
    for (auto id : host_.stored)
      if (id > own_group)
        local(id);
    auto decode = [](as_client::applied_state, bytes_view x) {
      table state;
      return from_fields(x, state) ? make_message(state) : caf::message{};
    };
    auto query = typed_machine<table>::encode_query(whole_table{});
    detail::start_feed(catalog_, self->ctrl(),
                       {.state_query = query, .state_message = decode});
  }

  // -- requests ---------------------------------------------------------------

  void on(const create& x) {
    when_current(x.name, [this, x](auto& to, const auto& known, auto& nodes) {
      if (known.id)
        return to.deliver(known.info());
      auto command = plan(x, nodes, host_.cfg.members);
      if (!command)
        return refuse(to, command.error());
      to.delegate(catalog_, *command);
    });
  }

  void on(const open& x) {
    when_current(x.name, [this](auto& to, const auto& known, auto&) {
      auto group = follow(known.id, known);
      return group ? to.deliver(group->handle) : refuse(to, group.error());
    });
  }

  /// The catalog's own group answers all other requests.
  template <core::one_of<list, remove, get_members, change, get_state> T>
  void on(const T& x) {
    self_->make_response_promise().delegate(catalog_, x);
  }

  // -- following the catalog --------------------------------------------------

  /// The first state, or one that replaces commands that this node has missed.
  void on(table& msg) {
    copy_ = std::move(msg);
    auto unlisted = locals_;
    for (auto& [key, x] : copy_.records) {
      unlisted.erase(x.id);
      std::ignore = follow(x.id, x);
    }
    for (auto& [id, x] : unlisted)
      std::ignore = follow(id, {});
    answer_waiting();
  }

  void on(const applied_command& msg) {
    visit_command<table>(msg, [&](const auto& x) {
      auto id = copy_.apply(msg.entry.index(), x).id;
      std::ignore = follow(id, copy_.at(x.name));
    });
    answer_waiting();
  }

  /// Each member reports the committed configurations of its group, also after a
  /// restart, until the catalog has them.
  void on(const configuration_known& msg) {
    auto i = locals_.find(msg.group);
    auto x = i == locals_.end() ? record{} : copy_.at(i->second.name);
    if (!x.id || x.members_at >= msg.committed.index)
      return;
    post(self_, catalog_,
         record{x.name, x.id, *msg.committed.value, msg.committed.index});
    wake_at(self_, now(self_) + host_.cfg.catalog.election_timeout, msg);
  }

  /// The actors of a member have ended, and the catalog does not list it.
  void on(const remove_group& msg) {
    host_.forget(msg.group);
    dropping_.push_back(msg.group);
    post(self_, host_.actors.disk, drop_group{msg.group, me_});
  }

  void on(stopped) {
    post(self_, host_.actors.snapshotter, drop_group{dropping_.front(), {}});
    dropping_.pop_front();
  }

  void on(const as_client::feed_ended&) {
    self_->quit();
  }

private:
  /// A group that has data on this node.
  struct local_group {
    /// Shared with the actors of the member. The last owner sends `remove_group`.
    std::shared_ptr<void> use;
    std::string name;
    result_of<started> running = failure{};
  };

  local_group& local(group_id id) {
    auto release = [id, to = me_](void*) {
      post_from_outside(to, remove_group{id});
    };
    if (!locals_.contains(id))
      locals_[id].use = {nullptr, release};
    return locals_[id];
  }

  /// Starts this node's member of a group, or stops and drops it.
  /// @param x Its record; an empty one if the group is gone.
  /// @returns The member, or the answer to a client that asks for it.
  result_of<started> follow(group_id id, const record& x) {
    if (core::find_member(x.members, host_.actors.me.id) == nullptr) {
      // A group that is removed has no member left to transfer leadership to.
      auto limit = x.id ? host_.cfg.groups.election_timeout : timespan{};
      if (auto gone = locals_.extract(id); gone && gone.mapped().running)
        post(self_, gone.mapped().running->member, stop_group{limit, {}});
      return failure{errc::rejected, x.id ? "this node has no member of it"
                                          : "there is no group of this name"};
    }
    auto& own = local(id);
    own.name = x.name;
    if (!own.running)
      own.running = host_.start(
        x.info(), {.machine_use = own.use,
                   .initial = std::make_shared<configuration>(x.initial),
                   .catalog = me_});
    return own.running;
  }

  /// Sends a request, and calls `then` with the answer. An error goes to the promise.
  template <class Answer, class Request, class F>
  void ask(response_promise to, Request x, F then) {
    auto id = self_->new_request_id(message_priority::normal);
    self_->add_multiplexed_response_handler(
      id.response_id(),
      behavior{[then](const Answer& y) mutable { then(y); },
               [to](const caf::error& why) mutable { to.deliver(why); }});
    catalog_->enqueue(detail::parcel_from(self_->ctrl(), id, x),
                      self_->context());
  }

  /// Waits until the copy has all commands that were committed before the present
  /// request. Then calls `then` with its promise, the record of a group, and the
  /// configuration of `own_group`.
  template <class F>
  void when_current(const std::string& group, F then) {
    auto to = self_->make_response_promise();
    ask<uint64_t>(to, last_command{}, [=, this](uint64_t last) {
      ask<configuration>(to, get_members{}, [=, this](const auto& nodes) {
        waiting_.emplace(last, [=, this, promise = to]() mutable {
          then(promise, copy_.at(group), nodes);
        });
        answer_waiting();
      });
    });
  }

  void answer_waiting() {
    while (!waiting_.empty() && waiting_.begin()->first <= copy_.last.value)
      waiting_.extract(waiting_.begin()).mapped()();
  }

  static void refuse(response_promise& to, const failure& why) {
    to.deliver(make_group_error(why.code, why.text));
  }

  scheduled_actor* self_;
  handle me_ = actor_cast<handle>(self_);
  group_of<table> catalog_;
  host host_;
  table copy_;
  std::map<group_id, local_group> locals_;
  /// Requests, by the index that the copy must reach.
  std::multimap<uint64_t, std::function<void()>> waiting_;
  /// The groups whose log is being dropped, in order.
  std::deque<group_id> dropping_;
};

} // namespace

actor spawn_catalog_actor(actor_system& sys, placement where,
                          const group_of<table>& own, const host& node) {
  return actor_cast<actor>(spawn_at<catalog_state>(sys, where, own, node));
}

} // namespace caf::raft::in_catalog
