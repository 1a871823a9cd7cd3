#include "kvnode/watch/watch_hub.hpp"

#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>

namespace kvnode {

namespace {

using std::chrono::microseconds;
using std::chrono::nanoseconds;

// Work is estimated, since the hub has no clock.
constexpr auto cost_of_lookup = nanoseconds(300);
constexpr auto cost_of_reading = nanoseconds(20);
constexpr auto cost_of_encoding = nanoseconds(1000);
constexpr auto cost_of_message = microseconds(5);
constexpr auto cost_of_byte = nanoseconds(1);

/// From this number on, the watches of a topic rest.
constexpr size_t crowd = 20;
constexpr auto rest_per_watch = microseconds(50);
constexpr auto longest_rest = std::chrono::milliseconds(100);

/// Ends a round, and the turn of a topic.
constexpr auto cost_of_round = microseconds(1000);

/// The most changes and index entries to look at in one go.
constexpr size_t most_steps = 16'384;

/// As in etcd.
constexpr size_t most_revisions_in_batch = 1000;

constexpr size_t most_hits = 64;

/// A batch of this size is sent also while memory is short.
constexpr size_t small_batch = 3 << 10;

constexpr size_t most_batches_aside = 16;
constexpr size_t largest_batch_aside = 1 << 20;

/// Nobody tells the hub when other threads have freed memory.
constexpr auto pause_without_memory = std::chrono::milliseconds(20);

/// Nor when the disk has answered.
constexpr auto pause_for_disk = microseconds(500);

/// Returns a prefix that all keys of the range have.
std::string_view common_prefix(const watch_topic& x) {
  std::string_view key = x.key;
  if (x.end.empty())
    return key;
  if (key_range{key, x.end}.is_open())
    return {};
  auto [low, high] = std::ranges::mismatch(key, x.end);
  auto size = static_cast<size_t>(low - key.begin());
  // From `ab` up to `ac`, all begin with `ab`.
  if (low != key.end() && size + 1 == x.end.size()
      && static_cast<uint8_t>(*low) + 1 == static_cast<uint8_t>(*high))
    ++size;
  return key.substr(0, size);
}

bool concerns(const watch_topic& x, const stored_key_change& change) {
  return (change.is_delete() ? x.wants_deletes : x.wants_puts)
         && key_range{x.key, x.end}.contains(change.now.key);
}

bool has_one_of(const watch_topic& x,
                const std::vector<std::string_view>& sorted_keys) {
  auto i = std::ranges::lower_bound(sorted_keys, std::string_view{x.key});
  return i != sorted_keys.end() && key_range{x.key, x.end}.contains(*i);
}

size_t weight_of(const watch_topic& x) {
  return 1 + (x.key.size() + x.end.size()) / 256;
}

} // namespace

std::string_view bytes_of(event_batch events) {
  auto last = events.back().bytes;
  return {events.front().bytes.data(), last.data() + last.size()};
}

bool watch_hub::topic_order::operator()(const watch_topic& x,
                                        const watch_topic& y) const {
  auto fields = [](const watch_topic& z) {
    return std::tie(z.key, z.end, z.wants_puts, z.wants_deletes,
                    z.wants_previous, z.wants_values, z.batch_bytes);
  };
  if (x.encode != y.encode)
    return std::less<>{}(x.encode, y.encode);
  return fields(x) < fields(y);
}

// -- the set of watches -------------------------------------------------------

watch_hub::watch_hub(std::shared_ptr<change_source> changes,
                     std::function<void()> wake, watch_limits limits)
  : changes_(std::move(changes)),
    wake_(std::move(wake)),
    limits_(std::move(limits)) {
  if (changes_)
    changes_->add_bookmark(bookmark_);
}

watch_hub::~watch_hub() {
  if (changes_)
    changes_->wake_after(this, {}, nullptr);
}

change_source::bounds watch_hub::present() const {
  return changes_ ? changes_->present() : change_source::bounds{};
}

std::unique_ptr<watch> watch_hub::add(watch_topic topic, version_t first,
                                      watch_sink& sink, uint64_t connection) {
  auto weight = weight_of(topic);
  auto known = weight_by_connection_.find(connection);
  auto held = known == weight_by_connection_.end() ? 0 : known->second;
  if (weight_ + weight > limits_.per_thread
      || held + weight > limits_.per_connection)
    return nullptr;
  if (auto& all = limits_.counts) {
    if (all->weight + weight > limits_.per_member)
      return nullptr;
    all->weight += weight;
    ++all->open;
  }
  weight_ += weight;
  weight_by_connection_[connection] += weight;
  // Until the next round, which may be that of this watch.
  *bookmark_ = std::min(bookmark_->load(), first);
  auto bounds = present();
  if (feeds_.empty())
    head_ = bounds.newest + 1;
  auto [at, is_new] = feeds_.try_emplace(std::move(topic));
  auto& to = at->second;
  if (is_new) {
    to.topic = &at->first;
    to.hits_from = head_;
    auto prefix = common_prefix(at->first);
    index_.emplace(prefix, &to);
    ++prefix_lengths_[prefix.size()];
  }
  std::unique_ptr<watch> result{new watch(*this, to, sink)};
  result->next_ = first;
  result->connection_ = connection;
  if (first < bounds.compacted)
    result->too_old_for_ = bounds.compacted;
  make_due(*result);
  request_turn();
  return result;
}

void watch_hub::remove(watch& x) {
  auto weight = weight_of(*x.feed_.topic);
  if (auto& all = limits_.counts) {
    all->weight -= weight;
    --all->open;
  }
  weight_ -= weight;
  if ((weight_by_connection_[x.connection_] -= weight) == 0)
    weight_by_connection_.erase(x.connection_);
  if (x.is_reporting_)
    reporting_.remove(&x);
  if (x.postponed_at_)
    postponed_.erase(*x.postponed_at_);
  x.list_->erase(x.place_);
  drop_if_unused(x.feed_);
}

void watch_hub::drop_if_unused(feed& x) {
  if (x.size() > 0 || x.is_queued || x.has_rest)
    return;
  auto prefix = common_prefix(*x.topic);
  auto [first, last] = index_.equal_range(prefix);
  index_.erase(
    std::find_if(first, last, [&](auto& y) { return y.second == &x; }));
  if (--prefix_lengths_[prefix.size()] == 0)
    prefix_lengths_.erase(prefix.size());
  if (batch_.of == &x)
    batch_.of = nullptr;
  feeds_.erase(feeds_.find(*x.topic));
  if (feeds_.empty())
    *bookmark_ = change_source::no_revision;
}

void watch_hub::make_due(watch& x) {
  x.move_to(x.feed_.due);
  if (!std::exchange(x.feed_.is_queued, true))
    queue_.push_back(&x.feed_);
}

void watch_hub::request_turn() {
  if (!std::exchange(expects_turn_, true))
    wake_();
}

// -- turns --------------------------------------------------------------------

raft::time_point watch_hub::turn(raft::time_point now) {
  auto next = serve_watches(now);
  return std::min(next, measure_lag());
}

/// @returns When to call it again.
raft::time_point watch_hub::measure_lag() {
  if (!limits_.counts || (feeds_.empty() && behind_ == 0))
    return raft::time_point::max();
  if (now_ < measure_at_)
    return measure_at_;
  measure_at_ = now_ + std::chrono::seconds(1);
  uint64_t behind = 0;
  uint64_t lag = 0;
  auto end = present().newest + 1;
  for (auto& [topic, x] : feeds_)
    for (auto* waiting : {&x.due, &x.held})
      for (auto* y : *waiting)
        if (auto next = skip_quiet(x, y->next_); next < end && !y->has_ended_) {
          ++behind;
          lag += end.value - next.value;
        }
  limits_.counts->behind += behind - std::exchange(behind_, behind);
  limits_.counts->lag += lag - std::exchange(lag_, lag);
  return behind > 0 ? measure_at_ : raft::time_point::max();
}

raft::time_point watch_hub::serve_watches(raft::time_point now) {
  now_ = now;
  cost_ = {};
  expects_turn_ = !feeds_.empty();
  if (feeds_.empty())
    return raft::time_point::max();
  auto newest = present().newest;
  if (newest >= head_)
    follow_history();
  if (!postponed_.empty() && retry_at_ <= now) {
    retry_at_ = now + pause_without_memory;
    resume_postponed();
  }
  end_rests();
  send_round();
  if (!feeds_.empty())
    *bookmark_ = head_;
  report_progress();
  if (newest >= head_ || !queue_.empty())
    return now;
  expects_turn_ = false;
  if (std::exchange(awaited_, head_) != head_)
    changes_->wake_after(this, head_ - 1, wake_);
  constexpr auto never = raft::time_point::max();
  return std::min(postponed_.empty() ? never : std::max(now, retry_at_),
                  rests_.empty() ? never : rests_.begin()->first);
}

void watch_hub::report_progress() {
  // Those that ask again wait for the next turn.
  for (auto n = reporting_.size(); n > 0 && !reporting_.empty(); --n) {
    auto* x = reporting_.front();
    reporting_.pop_front();
    x->is_reporting_ = false;
    x->sink_.on_progress();
  }
}

// -- finding the watches that are due -----------------------------------------

void watch_hub::follow_history() {
  size_t steps = 0;
  size_t before_revision = 0;
  // Thousands of ranges may share a prefix, and a revision may have a million keys with it. So
  // once it has cost as much as a pass over all feeds, such passes match the rest.
  changed_keys rest;
  auto each = [&](const stored_key_change& x) {
    if (steps - before_revision <= feeds_.size()) {
      steps += note(x);
      return;
    }
    rest.revision = x.now.modified;
    auto& keys = x.is_delete() ? rest.deleted : rest.put;
    keys.push_back(x.now.key);
    if (keys.size() >= feeds_.size())
      steps += note_all(rest);
  };
  auto read = changes_->read(head_, each, [&] {
    steps += note_all(rest);
    before_revision = steps;
    return steps < most_steps;
  });
  if (read.compacted != version_t{})
    skip_to(read.compacted);
  else
    head_ = read.next;
}

/// @returns The number of steps that it took.
size_t watch_hub::note(const stored_key_change& change) {
  size_t steps = 1;
  for (auto [length, count] : prefix_lengths_) {
    if (length > change.now.key.size())
      break;
    auto [i, last] = index_.equal_range(change.now.key.substr(0, length));
    for (++steps; i != last; ++i, ++steps)
      if (concerns(*i->second->topic, change))
        note_hit(*i->second, change.now.modified);
  }
  return steps;
}

/// As `note`. Empties the lists.
size_t watch_hub::note_all(changed_keys& keys) {
  if (keys.put.empty() && keys.deleted.empty())
    return 0;
  std::ranges::sort(keys.put);
  std::ranges::sort(keys.deleted);
  for (auto& [topic, x] : feeds_)
    if ((topic.wants_puts && has_one_of(topic, keys.put))
        || (topic.wants_deletes && has_one_of(topic, keys.deleted)))
      note_hit(x, keys.revision);
  keys.put.clear();
  keys.deleted.clear();
  return feeds_.size();
}

void watch_hub::note_hit(feed& x, version_t revision) {
  if (!x.hits.empty() && x.hits.back() == revision)
    return;
  if (x.hits.size() == most_hits) {
    x.hits_from = x.hits[most_hits / 2];
    x.hits.erase(x.hits.begin(), x.hits.begin() + most_hits / 2);
  }
  x.hits.push_back(revision);
  while (!x.current.empty()) {
    auto& y = *x.current.front();
    y.next_ = std::max(y.next_, revision);
    make_due(y);
  }
}

/// Changes were forgotten before the hub saw them, as when the member has loaded
/// a snapshot. Each watch finds out by itself if it has needed them.
void watch_hub::skip_to(version_t oldest) {
  for (auto& [topic, x] : feeds_) {
    while (!x.current.empty()) {
      auto& y = *x.current.front();
      y.next_ = std::max(y.next_, head_);
      make_due(y);
    }
    x.hits.clear();
    x.hits_from = oldest;
  }
  head_ = oldest;
}

/// Returns the first revision from this one on that may have an event.
version_t watch_hub::skip_quiet(const feed& x, version_t from) const {
  if (from < x.hits_from)
    return from;
  auto hit = std::lower_bound(x.hits.begin(), x.hits.end(), from);
  return hit == x.hits.end() ? std::max(from, head_) : *hit;
}

// -- sending ------------------------------------------------------------------

void watch_hub::send_round() {
  while (!queue_.empty() && cost_ < cost_of_round) {
    auto& x = *queue_.front();
    if (auto kept = set_aside_.extract(&x))
      batch_ = std::move(kept.mapped());
    auto end = cost_ + cost_of_round;
    while (!x.due.empty() && cost_ < end)
      serve(*x.due.front());
    if (!x.due.empty()) {
      set_batch_aside(x);
      queue_.splice(queue_.end(), queue_, queue_.begin());
      continue;
    }
    queue_.pop_front();
    x.is_queued = false;
    drop_if_unused(x);
  }
  if (queue_.empty() && batch_.bytes.capacity() > watch_topic{}.batch_bytes) {
    batch_ = {};
    batch_.bytes.shrink_to_fit();
  }
}

/// Otherwise feeds that take turns would encode the same events in each of them.
void watch_hub::set_batch_aside(const feed& x) {
  // A small batch is not worth it, and moving a short string would move its events.
  if (batch_.of == &x && x.size() > 1 && batch_.bytes.size() > small_batch
      && batch_.bytes.capacity() <= largest_batch_aside
      && set_aside_.size() < most_batches_aside)
    std::swap(set_aside_[&x], batch_);
}

/// Gives a watch its next batch. The sink comes last, as it may destroy the watch.
void watch_hub::serve(watch& x) {
  cost_ += cost_of_lookup;
  auto& from = x.feed_;
  auto fetched = std::move(x.fetch_);
  x.awaits_values_ = false;
  auto first = skip_quiet(from, x.next_);
  auto oldest = x.too_old_for_;
  if (first >= head_ && oldest == version_t{})
    return x.move_to(from.current);
  if (!x.sink_.has_room()) {
    // Its client may never read again.
    if (from.fetched_for == first)
      from.fetch = nullptr;
    return x.move_to(from.held);
  }
  auto has_memory = !limits_.has_memory || limits_.has_memory();
  auto size = has_memory
                ? batch_size{from.topic->batch_bytes, limits_.revision_bytes}
                : batch_size{small_batch, small_batch};
  auto is_encoded = batch_.of == &from && batch_.first <= first
                    && first < batch_.next && batch_.bytes.size() <= size.most;
  if (oldest == version_t{} && !is_encoded && from.fetch
      && from.fetched_for == first && !from.fetch->is_finished())
    return await_values(x, first);
  if (oldest == version_t{} && !is_encoded)
    oldest = encode_from(from, first, size);
  if (oldest == version_t{} && batch_.next == first) {
    if (batch_.lacks_values)
      return await_values(x, first);
    if (!has_memory)
      return postpone(x);
    x.next_ = first;
    oldest = first + 1;
  }
  if (oldest != version_t{}) {
    if (limits_.counts)
      ++limits_.counts->canceled;
    x.has_ended_ = true;
    x.move_to(from.held);
    return x.sink_.on_compacted(oldest);
  }
  x.next_ = skip_quiet(from, batch_.next);
  x.move_to(x.next_ < head_ ? from.due : from.current);
  // A watch that is further on takes the rest, and is then level with the others.
  event_batch events{std::ranges::lower_bound(batch_.events, first, {},
                                              &watch_event::revision),
                     batch_.events.end()};
  if (events.empty())
    return;
  cost_ += cost_of_message + cost_of_byte * std::ssize(bytes_of(events));
  if (from.size() >= crowd && !batch_.is_cut && !x.sink_.is_urgent())
    rest(x);
  x.sink_.on_events(events);
}

void watch_hub::rest(watch& x) {
  x.move_to(x.feed_.resting);
  if (std::exchange(x.feed_.has_rest, true))
    return;
  auto length = rest_per_watch * std::ssize(x.feed_);
  rests_.emplace(now_ + std::min<raft::timespan>(length, longest_rest),
                 &x.feed_);
}

void watch_hub::end_rests() {
  while (!rests_.empty() && rests_.begin()->first <= now_) {
    auto& x = *rests_.begin()->second;
    rests_.erase(rests_.begin());
    x.has_rest = false;
    while (!x.resting.empty())
      make_due(*x.resting.front());
    drop_if_unused(x);
  }
}

void watch_hub::postpone(watch& x) {
  x.move_to(x.feed_.held);
  if (!x.postponed_at_)
    x.postponed_at_ = postponed_.insert(postponed_.end(), &x);
}

void watch_hub::await_values(watch& x, version_t first) {
  if (x.feed_.fetched_for == first)
    x.fetch_ = x.feed_.fetch;
  // Without a fetch, it waits for a repair.
  auto until = now_
               + (x.feed_.fetch ? raft::timespan{pause_for_disk}
                                : pause_without_memory);
  retry_at_ = postponed_.empty() ? until : std::min(retry_at_, until);
  x.awaits_values_ = true;
  postpone(x);
}

void watch_hub::resume_postponed() {
  auto has_memory = !limits_.has_memory || limits_.has_memory();
  for (auto i = postponed_.begin(); i != postponed_.end();) {
    auto* x = *i++;
    // Its events may be small.
    if (!has_memory && !x->awaits_values_)
      continue;
    postponed_.erase(*std::exchange(x->postponed_at_, std::nullopt));
    if (x->list_ == &x->feed_.held && !x->has_ended_)
      make_due(*x);
  }
}

/// Fills `batch_`. It ends before a revision that would make it too large, or that lacks
/// values. That may be the first one.
/// @returns Zero, or the oldest revision if `first` is before it.
version_t watch_hub::encode_from(feed& x, version_t first, batch_size size) {
  auto& [of, begin, next, bytes, events, is_cut, lacks_values] = batch_;
  of = nullptr;
  bytes.clear();
  events.clear();
  std::vector<size_t> ends;
  size_t steps = 0;
  size_t revisions = 0;
  version_t seen;
  value_reader reader{value_reader::patience::gives_up};
  // The first revision that lacks a value.
  version_t lacking;
  auto is_damaged = false;
  auto bytes_so_far = [&] {
    return batch_.bytes.size() + reader.missed_bytes();
  };
  auto has_space = [&] {
    return steps < most_steps && revisions < most_revisions_in_batch
           && !is_damaged && bytes_so_far() < std::min(size.usual, size.most);
  };
  std::function each = [&](const stored_key_change& change) {
    ++steps;
    seen = change.now.modified;
    if (seen >= head_ || is_damaged || bytes_so_far() > size.most
        || !concerns(*x.topic, change))
      return;
    if (ends.empty() || batch_.events.back().revision != seen)
      ++revisions;
    try {
      x.topic->encode(batch_.bytes,
                      reader.load(change, x.topic->wants_values,
                                  x.topic->wants_previous),
                      *x.topic);
    } catch (const damaged_value&) {
      is_damaged = true;
    }
    if (!lacking && (is_damaged || reader.missed() > 0))
      lacking = seen;
    batch_.events.push_back({seen, {}});
    ends.push_back(batch_.bytes.size());
  };
  // Where the hits are known, it jumps from one to the next.
  std::function go_on = [&] { return has_space() && seen < x.hits_from; };
  for (next = first; next < head_ && has_space();) {
    cost_ += cost_of_lookup;
    auto read = changes_->read(next, each, go_on);
    if (read.compacted != version_t{})
      return read.compacted;
    next = skip_quiet(x, std::min(read.next, head_));
  }
  cost_ += cost_of_reading * static_cast<int64_t>(steps)
           + cost_of_encoding * std::ssize(events)
           + cost_of_byte * std::ssize(bytes);
  if (bytes_so_far() > size.most)
    end_batch_before(events.back().revision, ends);
  fetch_lacking(x, reader, lacking, ends);
  for (size_t i = 0, start = 0; i < ends.size(); start = ends[i++])
    events[i].bytes = std::string_view{bytes}.substr(start, ends[i] - start);
  of = &x;
  begin = first;
  is_cut = next < head_;
  return {};
}

/// Ends the batch before the first revision that lacks a value, and begins to read what it lacks.
/// @param lacking Zero if there is no such revision.
void watch_hub::fetch_lacking(feed& x, value_reader& reader, version_t lacking,
                              std::vector<size_t>& ends) {
  batch_.lacks_values = lacking && lacking < batch_.next;
  if (batch_.lacks_values)
    end_batch_before(lacking, ends);
  if (x.fetch && !x.fetch->is_finished())
    return;
  x.fetch = batch_.lacks_values && reader.missed() > 0
              ? reader.fetch(fetch_kind::at_once)
              : nullptr;
  x.fetched_for = lacking;
}

/// @param ends Where each event ends in the bytes.
void watch_hub::end_batch_before(version_t revision,
                                 std::vector<size_t>& ends) {
  batch_.next = revision;
  std::erase_if(batch_.events, [&](auto& x) { return x.revision >= revision; });
  ends.resize(batch_.events.size());
  batch_.bytes.resize(ends.empty() ? 0 : ends.back());
}

// -- one watch ----------------------------------------------------------------

watch::watch(watch_hub& hub, watch_hub::feed& feed, watch_sink& sink)
  : hub_(hub),
    feed_(feed),
    sink_(sink),
    list_(&feed.held),
    place_(feed.held.insert(feed.held.end(), this)) {
  // nop
}

watch::~watch() {
  hub_.remove(*this);
}

version_t watch::reached() const {
  auto is_lost = has_ended_ || too_old_for_ != version_t{};
  auto next = is_lost ? next_ : hub_.skip_quiet(feed_, next_);
  if (list_ == &feed_.current || next > hub_.head_)
    next = hub_.head_;
  return std::min(version_t{std::max<uint64_t>(next.value, 1) - 1},
                  hub_.present().newest);
}

void watch::resume() {
  if (list_ != &feed_.held || has_ended_)
    return;
  hub_.make_due(*this);
  hub_.request_turn();
}

void watch::report_progress() {
  if (!std::exchange(is_reporting_, true))
    hub_.reporting_.push_back(this);
}

void watch::move_to(list& other) {
  other.splice(other.end(), *list_, place_);
  list_ = &other;
}

} // namespace kvnode
