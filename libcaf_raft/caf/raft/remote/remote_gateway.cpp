#include "caf/raft/remote/remote_gateway.hpp"

#include "caf/raft/data/remote_protocol.hpp"
#include "caf/raft/wire/configuration_codec.hpp"

#include <array>
#include <map>
#include <string>
#include <utility>

namespace caf::raft {

namespace {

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

remote_gateway_actor spawn_remote_gateway(const published_group& group,
                                          placement where) {
  return spawn_at<remote_gateway_state>(group.home_system(), where, group);
}

} // namespace caf::raft
