#include "caf/raft/server/remote_gateway.hpp"

#include "caf/raft/wire/configuration_codec.hpp"

#include <utility>

namespace caf::raft {

namespace {

request_kind request_kind_of(remote_kind kind) {
  switch (kind) {
    case remote_kind::command:
      return request_kind::command;
    case remote_kind::query:
      return request_kind::query;
    default:
      return request_kind::local_query;
  }
}

} // namespace

remote_gateway_state::remote_gateway_state(scheduled_actor* self,
                                           published_group group)
  : self_(self),
    group_(std::move(group)) {
  // This also keeps the actor alive as long as the group.
  group_->attach_functor(
    [me = actor_cast<handle>(self)] { post_from_outside(me, stopped{}); });
}

remote_gateway_actor::behavior_type remote_gateway_state::make_behavior() {
  return {
    [this](const std::string& text) { on(text); },
    [this](outcome& msg) { on(msg); },
    [this](const status_report& msg) { on(msg); },
    [this](stopped) { on_ended(); },
  };
}

void remote_gateway_state::on(const std::string& text) {
  remote_request x;
  if (!from_remote_text(text, x) || x.kind > remote_kind::local_query)
    return;
  auto id = ++last_;
  open_[id] = {self_->current_sender(), x.id, x.kind, x.wants_types};
  auto me = actor_cast<handle>(self_);
  if (x.kind == remote_kind::look)
    post(self_, group_, get_status{id, me});
  else
    post(self_, group_,
         submit{id, request_kind_of(x.kind), std::move(x.payload),
                timespan{x.time_left}, me});
}

void remote_gateway_state::on(outcome& msg) {
  remote_answer result;
  result.code = msg.code;
  result.content = std::move(msg.answer);
  result.term = msg.entry.term.value;
  result.index = msg.entry.index.value;
  result.text = std::move(msg.text);
  answer(msg.id, std::move(result));
}

void remote_gateway_state::on(const status_report& msg) {
  auto& x = msg.value;
  remote_answer result;
  result.term = x.term.value;
  result.leader = x.leader.value;
  result.leads = x.role == role_name::leader;
  result.types = x.types;
  if (x.members.value)
    result.content = wire::encode_configuration(*x.members.value);
  answer(msg.id, std::move(result));
}

void remote_gateway_state::answer(request_id id, remote_answer x) {
  auto i = open_.find(id);
  if (i == open_.end())
    return;
  x.id = i->second.id;
  x.kind = i->second.kind;
  if (!i->second.wants_types)
    x.types.clear();
  post_as_sender(self_, i->second.from, to_remote_text(x));
  open_.erase(i);
}

/// The group has sent all of its answers before this message. The remaining
/// requests did not reach it.
void remote_gateway_state::on_ended() {
  remote_answer refusal;
  refusal.code = errc::no_leader;
  refusal.text = "the group has ended at this member; nothing was done";
  while (!open_.empty())
    answer(open_.begin()->first, refusal);
  self_->quit();
}

} // namespace caf::raft
