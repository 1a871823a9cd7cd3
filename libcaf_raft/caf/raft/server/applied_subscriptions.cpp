#include "caf/raft/server/applied_subscriptions.hpp"

#include <algorithm>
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

void applied_subscriptions::add(const subscribe_applied& msg, log_read_id id) {
  open_[id] = {actor_cast<weak_actor_ptr>(msg.who),
               std::max(msg.from, index_t{1})};
  go_on(id);
}

void applied_subscriptions::go_on(log_read_id id) {
  auto& x = open_.at(id);
  if (x.is_busy || x.next > applied_)
    return;
  if (actor_cast<strong_actor_ptr>(x.subscriber) == nullptr) {
    open_.erase(id);
    return;
  }
  x.is_busy = true;
  read(id, x.next, max_unhandled_bytes);
}

void applied_subscriptions::read(log_read_id id, index_t first,
                                 size_t max_bytes) {
  log_read_receiver me = actor_cast<server_actor>(self_);
  post(self_, reader_,
       read_log{id, group_, first, applied_ + 1, max_bytes, me});
}

std::optional<core::feed_page>
applied_subscriptions::page_of(const log_read& msg) const {
  if (!msg.content && msg.content.error().code != errc::compacted)
    return std::nullopt;
  if (msg.content && voids_.is_complete_from(msg.first))
    return core::page_of(*msg.content, voids_);
  // Whatever the subscriber reads from now on is at least as new as this.
  return core::feed_page{.next = applied_ + 1, .has_gap = true};
}

void applied_subscriptions::take(const log_read& msg) {
  if (auto polled = reading_.extract(msg.id))
    return answer(polled.mapped(), page_of(msg));
  auto i = open_.find(msg.id);
  if (i == open_.end())
    return;
  auto to = actor_cast<applied_subscriber>(i->second.subscriber.lock());
  auto page = page_of(msg);
  if (!to || !page) {
    open_.erase(i);
    return;
  }
  i->second.next = page->next;
  auto& commands = page->commands;
  for (auto& x : commands) {
    if (&x == &commands.back() && !page->has_gap)
      return send_last(msg.id, to, applied_command{std::move(x)});
    post(self_, to, applied_command{std::move(x)});
  }
  if (page->has_gap)
    return send_last(msg.id, to, commands_compacted{page->next - 1});
  on_handled(msg.id, true);
}

template <class T>
void applied_subscriptions::send_last(log_read_id id,
                                      const applied_subscriber& to, T msg) {
  post_and_wait(self_, to, std::move(msg),
                [this, id](bool is_handled) { on_handled(id, is_handled); });
}

void applied_subscriptions::on_handled(log_read_id id, bool is_handled) {
  auto i = open_.find(id);
  if (i == open_.end())
    return;
  i->second.is_busy = false;
  if (is_handled)
    go_on(id);
  else
    open_.erase(i);
}

} // namespace caf::raft
