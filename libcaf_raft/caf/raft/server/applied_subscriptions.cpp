#include "caf/raft/server/applied_subscriptions.hpp"

#include "caf/raft/fields.hpp"
#include "caf/raft/server/waiting_clients.hpp"
#include "caf/raft/wire/configuration_codec.hpp"

#include <chrono>
#include <functional>
#include <utility>

namespace caf::raft {

namespace {

/// How many bytes of records may wait in the mailbox of a subscriber. A larger
/// entry is sent alone.
constexpr size_t max_unhandled_bytes = 64 << 10;

/// How long a poll waits for news. Its feed then asks again, and so leaves a member
/// that was cut off meanwhile.
constexpr auto longest_poll = std::chrono::seconds(1);

constexpr size_t max_polls = 4096;

/// How many bytes of records a poll reads. A larger entry is sent alone.
constexpr size_t max_polled_bytes = 256 << 10;

/// How many polls read at a time. If there are more, they share the bytes of this
/// many, since their answers may wait for slow clients.
constexpr size_t max_reading = 64;

} // namespace

void applied_subscriptions::add(const subscribe_applied& msg, log_read_id id) {
  open_[id] = {actor_cast<weak_actor_ptr>(msg.who),
               std::max(msg.from, index_t{1})};
  go_on(id);
}

void applied_subscriptions::go_on(log_read_id id) {
  auto& x = open_.at(id);
  if (x.is_busy || x.next > applied_)
    return;
  x.is_busy = true;
  read(id, x.next, max_unhandled_bytes);
}

void applied_subscriptions::read(log_read_id id, index_t first,
                                 size_t max_bytes) {
  log_read_receiver me = actor_cast<server_actor>(self_);
  post(self_, env_.reader,
       read_log{id, env_.group, first, applied_ + 1, max_bytes, me});
}

std::optional<core::feed_page>
applied_subscriptions::page_of(const log_read& msg) const {
  // A snapshot replaces damaged entries.
  if (!msg.content && msg.content.error().code != errc::compacted
      && msg.content.error().cause != failure_cause::damage)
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
  auto then = std::bind_front(&applied_subscriptions::on_handled, this, msg.id);
  for (auto& x : page->commands) {
    if (&x == &page->commands.back() && !page->has_gap)
      return post_and_wait(self_, to, applied_command{std::move(x)}, then);
    post(self_, to, applied_command{std::move(x)});
  }
  if (page->has_gap)
    return post_and_wait(self_, to, commands_compacted{page->next - 1}, then);
  on_handled(msg.id, true);
}

void applied_subscriptions::on_handled(log_read_id id, bool is_handled) {
  if (!is_handled)
    open_.erase(id);
  // The member may have stopped meanwhile.
  if (auto i = open_.find(id); i != open_.end()) {
    i->second.is_busy = false;
    go_on(id);
  }
}

// How a member answers the polls of feeds (data/feed_protocol.hpp).

std::optional<bytes>
applied_subscriptions::add(const submit& msg, log_read_id id, time_point now) {
  poll x{msg.id, msg.reply_to, {}, now + longest_poll};
  if (!from_fields(msg.payload, x.asked))
    refuse(x, errc::invalid_argument, "this is no request of a feed");
  else if (x.asked.query)
    return std::move(x.asked.query);
  else if (serve(id, x))
    return std::nullopt;
  else if (waiting_.size() + reading_.size() >= max_polls)
    refuse(x, errc::overloaded, "too many feeds follow this member");
  else
    waiting_.emplace(id, std::move(x));
  return std::nullopt;
}

void applied_subscriptions::committed(const placed_configuration& members,
                                      index_t newest) {
  // After a start, the member knows only of a commit that may be long past.
  if (!members_.value && members.index < newest)
    return;
  members_ = members;
  serve_polls();
}

void applied_subscriptions::serve_polls() {
  std::erase_if(waiting_, [this](auto& x) { return serve(x.first, x.second); });
}

/// @returns False if the poll has to wait.
bool applied_subscriptions::serve(log_read_id id, const poll& x) {
  auto wants_members = x.asked.wants_members;
  // The first members have no entry.
  auto from = std::max(x.asked.from, index_t{wants_members ? 0U : 1U});
  // A removed member still tells of its removal.
  if (wants_members && members_.value && from <= members_.index) {
    answer(x,
           feed_answer{.next = members_.index + 1,
                       .members = wire::encode_configuration(*members_.value)});
  } else if (is_closed_) {
    refuse(x, errc::removed, removed_text);
  } else if (!wants_members && from <= applied_
             && reading_.size() < max_reading) {
    reading_.emplace(id, x);
    auto polls = std::max(waiting_.size() + reading_.size(), max_reading);
    read(id, from, max_polled_bytes * max_reading / polls);
  } else {
    return false;
  }
  return true;
}

void applied_subscriptions::expire(time_point now) {
  while (next_deadline() <= now) {
    auto x = waiting_.extract(waiting_.begin());
    answer(x.mapped(), feed_answer{.next = x.mapped().asked.from});
  }
}

void applied_subscriptions::answer(const poll& x,
                                   const std::optional<core::feed_page>& page) {
  // Others may be waiting for its place.
  if (reading_.size() + 1 == max_reading)
    serve_polls();
  if (!page)
    return refuse(x, errc::no_leader, "this member cannot read its log");
  feed_answer result{.next = page->next, .has_gap = page->has_gap};
  result.commands.reserve(page->commands.size());
  for (auto& y : page->commands)
    result.commands.push_back(
      {y.index(), y.term(), {y.payload().begin(), y.payload().end()}});
  answer(x, result);
}

void applied_subscriptions::answer(const poll& x, const feed_answer& content) {
  post(self_, x.reply_to, outcome{.id = x.id, .answer = to_fields(content)});
}

void applied_subscriptions::refuse(const poll& x, errc code, const char* text) {
  post(self_, x.reply_to, outcome{.id = x.id, .code = code, .text = text});
}

void applied_subscriptions::close() {
  open_.clear();
  is_closed_ = true;
  waiting_.merge(reading_);
  for (auto& [id, x] : std::exchange(waiting_, {}))
    refuse(x, errc::no_leader, "this member is stopping");
}

} // namespace caf::raft
