#include "store/support/watch_client.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace kvnode::testing {

using namespace std::chrono_literals;

watch_client::watch_client(store_cluster& cluster, size_t number,
                           std::string key, std::string end)
  : cluster_(cluster),
    number_(number),
    topic_{.key = std::move(key),
           .end = std::move(end),
           .encode = [](std::string& to, const key_change& x,
                        const watch_topic&) { to += text_of(x); },
           .wants_previous = true,
           .batch_bytes = 500},
    next_(cluster.truth.newest() + 1) {
  cluster_.repeat(200ms, [this] {
    act();
    return true;
  });
}

void watch_client::act() {
  auto process = process_.lock();
  if (!process || cluster_.sim.has_ended(member_)
      || (!is_calm_ && cluster_.draw(30) == 0))
    return move();
  if (!is_calm_ && cluster_.draw(100) == 0)
    stalls_until_ = cluster_.sim.now() + cluster_.draw(6000) * 1ms;
  if (!has_room())
    return;
  auto& mine = *process->watches.at(number_);
  mine.resume();
  if (cluster_.draw(4) == 0) {
    mine.report_progress();
    process->next_turn = {};
  }
}

void watch_client::move() {
  leave();
  member_ = cluster_.any_member();
  auto process = cluster_.process(member_);
  if (!process || !process->hub.present().has_history)
    return;
  if (process->hub.present().newest + 1 < next_)
    ++cluster_.seen["watch begins ahead of its member"];
  process->watches[number_] = process->hub.add(topic_, next_, *this);
  process_ = process;
}

void watch_client::leave() {
  if (auto process = std::exchange(process_, {}).lock())
    process->watches.erase(number_);
}

void watch_client::on_events(event_batch events) {
  while (!events.empty()) {
    auto revision = events.front().revision;
    std::vector<std::string> got;
    for (; !events.empty() && events.front().revision == revision;
         events = events.subspan(1))
      got.emplace_back(events.front().bytes);
    std::sort(got.begin(), got.end());
    auto expected = cluster_.truth.next_change(range(), next_);
    if (expected != revision)
      return cluster_.complain(
        fmt::format("watch {} gets revision {} instead of {}", number_,
                    revision.value, expected.value_or(version_t{}).value));
    if (auto all = cluster_.truth.changes_at(range(), revision); got != all)
      return cluster_.complain(
        fmt::format("watch {} gets {} instead of {}", number_, got, all));
    next_ = revision + 1;
    ++cluster_.seen["revision watched"];
  }
  if (std::exchange(last_source_, member_) != member_)
    ++cluster_.seen["watch goes on at another member"];
}

void watch_client::on_compacted(version_t oldest) {
  if (oldest <= next_ || oldest > cluster_.truth.compacted())
    cluster_.complain(fmt::format("watch {} at revision {} hears that history "
                                  "begins at {}",
                                  number_, next_.value, oldest.value));
  ++cluster_.seen["watch compacted"];
  // As after a new list.
  next_ = cluster_.truth.newest() + 1;
  leave();
}

void watch_client::on_progress() {
  auto reached = process_.lock()->watches.at(number_)->reached();
  auto missing = cluster_.truth.next_change(range(), next_);
  if (reached > cluster_.truth.newest() || (missing && *missing <= reached))
    cluster_.complain(fmt::format("watch {} at revision {} hears of progress "
                                  "to {} too soon",
                                  number_, next_.value, reached.value));
  if (reached >= next_)
    ++cluster_.seen["progress beyond the last event"];
  next_ = std::max(next_, reached + 1);
}

} // namespace kvnode::testing
