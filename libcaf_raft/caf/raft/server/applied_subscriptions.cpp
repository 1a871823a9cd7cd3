#include "caf/raft/server/applied_subscriptions.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace caf::raft {

namespace {

/// How many bytes of records may wait in the mailbox of a subscriber. A larger
/// entry is sent alone.
constexpr size_t max_unhandled_bytes = 64 << 10;

} // namespace

applied_subscriptions::applied_subscriptions(scheduled_actor* self,
                                             group_id group,
                                             log_reader_actor reader)
  : self_(self),
    group_(group),
    reader_(std::move(reader)) {
  // nop
}

void applied_subscriptions::add(const subscribe_applied& msg, read_id id) {
  open_[id] = {actor_cast<weak_actor_ptr>(msg.who),
               std::max(msg.from, index_t{1})};
  go_on(id);
}

void applied_subscriptions::go_on(read_id id) {
  auto& x = open_.at(id);
  if (x.is_busy || x.next > applied_)
    return;
  if (actor_cast<strong_actor_ptr>(x.subscriber) == nullptr) {
    open_.erase(id);
    return;
  }
  x.is_busy = true;
  log_read_receiver me = actor_cast<server_actor>(self_);
  post(self_, reader_,
       read_log{id, group_, x.next, applied_ + 1, max_unhandled_bytes, me});
}

void applied_subscriptions::take(const log_read& msg) {
  auto i = open_.find(msg.id);
  if (i == open_.end())
    return;
  auto& x = i->second;
  auto subscriber = actor_cast<strong_actor_ptr>(x.subscriber);
  // If the log is damaged, the reader ends the process.
  auto is_readable = msg.content || msg.content.error().code == errc::compacted;
  if (!subscriber || !is_readable) {
    open_.erase(i);
    return;
  }
  auto to = actor_cast<applied_subscriber>(subscriber);
  if (!msg.content) {
    // Whatever the subscriber reads from now on is at least as new as this.
    x.next = applied_ + 1;
    return send_last(msg.id, to, commands_compacted{applied_});
  }
  auto& found = *msg.content;
  x.next = found.back().index() + 1;
  entries commands;
  std::copy_if(found.begin(), found.end(), std::back_inserter(commands),
               [](auto& y) { return y.kind() == entry_kind::command; });
  if (commands.empty())
    return on_handled(msg.id, true);
  auto last = std::move(commands.back());
  commands.pop_back();
  for (auto& y : commands)
    post(self_, to, applied_command{std::move(y)});
  send_last(msg.id, to, applied_command{std::move(last)});
}

template <class T>
void applied_subscriptions::send_last(read_id id, const applied_subscriber& to,
                                      T msg) {
  post_and_wait(self_, to, std::move(msg),
                [this, id](bool is_handled) { on_handled(id, is_handled); });
}

void applied_subscriptions::on_handled(read_id id, bool is_handled) {
  auto i = open_.find(id);
  if (i == open_.end())
    return;
  i->second.is_busy = false;
  if (is_handled)
    go_on(id);
  else
    open_.erase(i);
}

void applied_subscriptions::close() {
  open_.clear();
}

} // namespace caf::raft
