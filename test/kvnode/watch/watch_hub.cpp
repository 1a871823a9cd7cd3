#include "kvnode/watch/watch_hub.hpp"

#include "kvnode/store/history_limits.hpp"
#include "kvnode/support/memory_values.hpp"
#include "kvnode/support/store_fixture.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

using namespace kvnode;
using namespace std::chrono_literals;

namespace {

/// A history of names, in which revisions have gaps.
struct listed_changes final : change_source {
  struct entry {
    version_t revision;
    /// A key that is deleted begins with `-`.
    std::vector<std::string> keys;
  };

  void write(std::vector<std::string> keys) {
    newest = newest + 2;
    entries.push_back({newest, std::move(keys)});
    if (wake)
      std::exchange(wake, nullptr)();
  }

  bounds present() const override {
    return {.compacted = compacted, .newest = newest, .has_history = true};
  }

  progress read(version_t first,
                const std::function<void(const stored_key_change&)>& each,
                const std::function<bool()>& go_on) const override {
    if (first < compacted)
      return {.next = first, .compacted = compacted};
    auto i = std::ranges::lower_bound(entries, first, {}, &entry::revision);
    for (; i != entries.end(); ++i) {
      for (std::string_view key : i->keys) {
        auto is_delete = key.starts_with('-');
        ++changes_read;
        each({.now = {.key = key.substr(is_delete ? 1 : 0),
                      .modified = i->revision,
                      .writes = is_delete ? 0U : 1U}});
      }
      if (!go_on())
        return {.next = i->revision + 1};
    }
    return {.next = std::max(first, newest + 1)};
  }

  void wake_after(const void*, version_t seen,
                  std::function<void()> f) override {
    wake = std::move(f);
    if (wake && newest > seen)
      std::exchange(wake, nullptr)();
  }

  std::vector<entry> entries;
  version_t newest{10};
  version_t compacted{1};
  std::function<void()> wake;
  mutable size_t changes_read = 0;
};

size_t events_encoded = 0;

void encode_name(std::string& to, const key_change& x, const watch_topic&) {
  ++events_encoded;
  to += fmt::format("{}{}@{} ", x.is_delete() ? "-" : "", x.now.key,
                    x.now.modified.value);
}

struct recorder final : watch_sink {
  bool has_room() const override {
    if (before_serving)
      before_serving();
    return !is_full;
  }

  bool is_urgent() const override {
    return hurries;
  }

  void on_events(event_batch events) override {
    CHECK(events.front().revision > last);
    last = events.back().revision;
    count += events.size();
    ++messages;
    text += bytes_of(events);
    if (after_events)
      after_events();
  }

  void on_compacted(version_t x) override {
    CHECK(!oldest);
    oldest = x;
  }

  bool is_full = false;
  bool hurries = false;
  std::string text;
  size_t count = 0;
  size_t messages = 0;
  version_t last;
  version_t oldest;
  std::function<void()> before_serving;
  std::function<void()> after_events;
  std::unique_ptr<watch> place;
};

/// A thread that only takes the turns that its hub asks for.
struct hub_fixture {
  recorder& add(watch_topic topic, uint64_t first = 0,
                uint64_t connection = 0) {
    topic.encode = encode_name;
    auto& x = sinks.emplace_back();
    x.place = hub.add(std::move(topic),
                      first != 0 ? version_t{first} : history->newest + 1, x,
                      connection);
    return x;
  }

  void turn() {
    is_woken = false;
    deadline = hub.turn(now);
  }

  void settle() {
    while (is_woken || deadline != raft::time_point::max()) {
      if (!is_woken)
        now = std::max(now, deadline);
      turn();
    }
  }

  /// Writes this key 20,000 times in a second.
  void write_busily(const std::string& key) {
    for (int i = 0; i < 2000; ++i) {
      for (int j = 0; j < 10; ++j)
        history->write({key});
      now += 500us;
      turn();
    }
  }

  std::shared_ptr<listed_changes> history = std::make_shared<listed_changes>();
  bool is_woken = false;
  bool has_memory = true;
  raft::time_point now{1h};
  raft::time_point deadline = raft::time_point::max();
  watch_hub hub{history,
                [this] { is_woken = true; },
                {.per_connection = 1500,
                 .per_thread = 2000,
                 .revision_bytes = 1 << 20,
                 .has_memory = [this] { return has_memory; }}};
  std::deque<recorder> sinks;
};

} // namespace

TEST_CASE_FIXTURE(hub_fixture, "a watch gets the changes of its topic") {
  std::pair<watch_topic, std::string> table[] = {
    {{.key = "ab"}, "ab@12 -ab@14 "},
    {{.key = "ab", .end = "ac"}, "ab@12 abc@12 -ab@14 "},
    {{.key = "ab", .end = "acc"}, "ab@12 abc@12 ac@12 -ab@14 "},
    {{.key = "abb", .end = "b"}, "abc@12 ac@12 "},
    {{.key = "a", .end = "c", .wants_deletes = false},
     "a@12 ab@12 abc@12 ac@12 b@14 "},
    {{.key = "ac", .end = {'\0'}}, "ac@12 b@14 \xff@14 "},
    {{.key = "", .end = {'\0'}, .wants_puts = false}, "-ab@14 "},
  };
  history->entries.push_back({history->newest, {"ab"}});
  for (auto& [topic, expected] : table)
    add(topic);
  settle();
  history->write({"a", "ab", "abc", "ac"});
  history->write({"b", "-ab", "\xff"});
  settle();
  for (size_t i = 0; i < std::size(table); ++i)
    CHECK(sinks[i].text == table[i].second);
}

TEST_CASE("each range gets its part of a revision with many keys") {
  for (unsigned seed = 1; seed <= 200; ++seed) {
    CAPTURE(seed);
    std::mt19937 random{seed};
    auto name = [](auto n) { return fmt::format("{:03}", n); };
    hub_fixture it;
    std::vector<watch_topic> topics;
    for (int i = 0; i < 20; ++i) {
      auto first = random() % 300;
      std::array ends{std::string{}, std::string(1, '\0'),
                      name(first + 1 + random() % 9), name(first + 100)};
      topics.push_back({.key = name(first),
                        .end = ends.at(random() % ends.size()),
                        .wants_puts = random() % 3 != 0,
                        .wants_deletes = random() % 3 != 0});
      it.add(topics.back());
    }
    it.settle();
    std::vector<std::string> expected(topics.size());
    auto next = random() % 300;
    for (int revision = 0; revision < 3; ++revision) {
      std::vector<std::string> changes;
      for (int run = 0; run < 3; ++run) {
        auto is_delete = random() % 2 == 0;
        if (random() % 3 == 0)
          next = random() % 300;
        for (auto n = random() % 40; n > 0; --n, next += 1 + random() % 2) {
          auto key = name(next);
          changes.push_back(is_delete ? "-" + key : key);
          for (size_t i = 0; i < topics.size(); ++i)
            if (auto& x = topics[i];
                (is_delete ? x.wants_deletes : x.wants_puts)
                && key_range{x.key, x.end}.contains(key))
              expected[i] += fmt::format("{}@{} ", changes.back(),
                                         it.history->newest.value + 2);
        }
      }
      it.history->write(std::move(changes));
    }
    it.settle();
    for (size_t i = 0; i < topics.size(); ++i)
      REQUIRE(it.sinks[i].text == expected[i]);
  }
}

TEST_CASE_FIXTURE(hub_fixture, "a start in the future stays in the future") {
  auto& x = add({.key = "a"}, 15);
  history->write({"a"});
  settle();
  CHECK(x.place->reached() == version_t{12});
  history->write({"a"});
  history->write({"a"});
  // The member loads a snapshot.
  history->compacted = version_t{15};
  settle();
  CHECK(x.text == "a@16 ");
}

TEST_CASE_FIXTURE(hub_fixture, "progress never overtakes events") {
  auto& x = add({.key = "a"});
  x.is_full = true;
  for (const auto* key : {"b", "a", "b"})
    history->write({key});
  settle();
  CHECK(x.place->reached() == version_t{13});
  x.is_full = false;
  x.place->resume();
  settle();
  CHECK(x.text == "a@14 ");
  CHECK(x.place->reached() == version_t{16});
}

TEST_CASE_FIXTURE(hub_fixture, "a watch ends if it may have lost a change") {
  auto& quiet = add({.key = "b"});
  auto& slow = add({.key = "a"});
  slow.is_full = true;
  history->write({"a"});
  history->write({"a"});
  settle();
  history->compacted = history->newest;
  auto& late = add({.key = "b"}, 13);
  slow.is_full = false;
  slow.place->resume();
  settle();
  CHECK(slow.oldest == version_t{14});
  CHECK(slow.text.empty());
  CHECK(late.oldest == version_t{14});
  CHECK(!quiet.oldest);
  // The hub has not seen the first of these.
  history->write({"b"});
  history->write({"b"});
  history->compacted = history->newest;
  settle();
  CHECK(quiet.oldest == version_t{18});
  CHECK(quiet.text.empty());
}

TEST_CASE_FIXTURE(hub_fixture, "a burst after a compaction ends no watch") {
  auto& x = add({.key = "a"});
  history->write({"b"});
  settle();
  history->compacted = history->newest;
  for (int i = 0; i < 200; ++i)
    history->write({"a"});
  settle();
  CHECK(x.count == 200);
}

TEST_CASE_FIXTURE(hub_fixture, "a turn reads only a part of a long history") {
  for (int i = 0; i < 100'000; ++i)
    history->write({"a"});
  history->write({"b"});
  auto& x = add({.key = "b"}, 1);
  turn();
  CHECK(history->changes_read < 70'000);
  settle();
  CHECK(x.count == 1);
}

TEST_CASE_FIXTURE(hub_fixture, "watches of one topic share their events") {
  for (int i = 0; i < 100; ++i) {
    add({.key = "a"});
    history->write({"a"});
  }
  events_encoded = 0;
  settle();
  CHECK(events_encoded == 100);
  CHECK(sinks.front().count == 100);
  CHECK(sinks.back().count == 1);
}

TEST_CASE_FIXTURE(hub_fixture, "a crowd keeps up with few messages, "
                               "and holds up no other watch") {
  for (int i = 0; i < 1000; ++i)
    add({.key = "a"});
  auto& single = add({.key = "a", .wants_deletes = false});
  write_busily("a");
  for (size_t i : {0, 500, 999}) {
    CHECK(sinks[i].count > 18'000);
    CHECK(sinks[i].messages <= 21);
  }
  CHECK(single.count >= 19'990);
  settle();
  CHECK(sinks[500].count == 20'000);
}

TEST_CASE_FIXTURE(hub_fixture, "a crowd leaves time for requests") {
  for (int i = 0; i < 1000; ++i)
    add({.key = "a"});
  history->write({"a"});
  turn();
  CHECK(sinks.front().count == 1);
  CHECK(sinks[500].count == 0);
  CHECK(deadline == now);
}

TEST_CASE_FIXTURE(hub_fixture, "a crowd gets a first change at once, "
                               "and the next ones after its rest") {
  for (int i = 0; i < 100; ++i)
    add({.key = "a"});
  for (int i = 0; i < 3; ++i) {
    history->write({"a"});
    turn();
    CHECK(sinks.back().count == 1);
  }
  CHECK(sinks.back().place->reached() < history->entries[1].revision);
  REQUIRE(deadline == now + 5ms);
  SUBCASE("together") {
    settle();
    CHECK(sinks.back().count == 3);
    CHECK(sinks.back().messages == 2);
  }
  SUBCASE("also if all its watches are new") {
    sinks.clear();
    auto& x = add({.key = "a"});
    history->write({"a"});
    settle();
    CHECK(x.count == 1);
  }
}

TEST_CASE_FIXTURE(hub_fixture, "watches that lag or are urgent do not rest") {
  write_busily("a");
  for (int i = 0; i < 100; ++i)
    add({.key = "a"});
  auto& urgent = add({.key = "a"});
  urgent.hurries = true;
  auto& lagging = add({.key = "a"}, 1);
  for (int i = 0; i < 50; ++i) {
    history->write({"a"});
    turn();
  }
  CHECK(sinks.front().count == 1);
  CHECK(urgent.count == 50);
  CHECK(lagging.count > 20'000);
}

TEST_CASE_FIXTURE(hub_fixture, "crowds that take turns encode an event once") {
  for (int i = 0; i < 200; ++i)
    add({.key = "a", .wants_previous = i % 2 == 0});
  for (int i = 0; i < 1000; ++i)
    history->write({"a"});
  events_encoded = 0;
  settle();
  CHECK(events_encoded == 2000);
  CHECK(sinks.back().count == 1000);
  CHECK(sinks.back().text == sinks.front().text);
}

TEST_CASE_FIXTURE(hub_fixture, "a few watches do not wait for a round") {
  auto& x = add({.key = "a"});
  write_busily("b");
  for (size_t i = 1; i <= 20; ++i) {
    history->write({"a"});
    turn();
    CHECK(x.count == i);
  }
}

TEST_CASE_FIXTURE(hub_fixture, "a sink may destroy watches") {
  for (const auto* key : {"a", "a", "b"})
    add({.key = key}).after_events = [this] {
      for (auto& x : sinks)
        x.place.reset();
    };
  history->write({"a", "b"});
  settle();
  CHECK(sinks[0].count + sinks[1].count + sinks[2].count == 1);
}

TEST_CASE_FIXTURE(hub_fixture, "watches are limited") {
  auto added = [this](uint64_t connection) {
    size_t count = 0;
    while (add({.key = std::string(256, 'k')}, 0, connection).place)
      ++count;
    return count;
  };
  CHECK(added(1) == 750);
  CHECK(added(2) == 250);
  sinks.front().place.reset();
  CHECK(added(1) == 1);
}

TEST_CASE_FIXTURE(hub_fixture, "each change comes once and in order") {
  std::mt19937 random{1};
  auto below = [&](size_t n) { return random() % n; };
  auto some_key = [&] { return std::string(1, "aaaaaaabc"[below(9)]); };
  std::vector<std::pair<std::string, uint64_t>> wanted;
  for (int i = 0; i < 3000; ++i) {
    if (sinks.empty() || below(50) == 0) {
      auto first = history->newest.value + 20;
      first -= below(std::min<uint64_t>(first, 600));
      wanted.emplace_back(some_key(), first);
      add({.key = wanted.back().first, .batch_bytes = 100}, first);
    }
    history->write({some_key(), some_key()});
    auto& x = sinks[below(sinks.size())];
    x.is_full = below(2) == 0;
    x.place->resume();
    if (below(500) == 0)
      history->compacted = std::max(history->compacted, history->newest - 9);
    if (below(10) == 0)
      turn();
    now += 100us;
  }
  for (auto& x : sinks) {
    x.is_full = false;
    x.place->resume();
  }
  settle();
  for (size_t i = 0; i < sinks.size(); ++i) {
    auto reached = sinks[i].place->reached();
    std::string expected;
    for (auto& [revision, keys] : history->entries)
      for (auto& key : keys)
        if (key == wanted[i].first && revision.value >= wanted[i].second
            && revision <= reached)
          expected += fmt::format("{}@{} ", key, revision.value);
    CHECK(sinks[i].text == expected);
    if (sinks[i].oldest)
      CHECK(reached + 1 < sinks[i].oldest);
    else
      CHECK(reached == history->newest);
  }
}

TEST_CASE_FIXTURE(hub_fixture,
                  "large events wait for memory, and small ones do not") {
  auto& large = add({.key = "a", .end = "b"});
  auto& small = add({.key = "b"});
  auto& gone = add({.key = "a", .end = "az"});
  settle();
  has_memory = false;
  history->write({"a"});
  history->write(std::vector<std::string>(10, std::string(1000, 'a')));
  history->write({"b"});
  for (auto i = 0; i < 10; ++i, now += 1s)
    turn();
  CHECK(large.text == "a@12 ");
  CHECK(large.place->reached() < version_t{14});
  CHECK(small.text == "b@16 ");
  gone.place.reset();
  has_memory = true;
  settle();
  CHECK(large.count == 11);
}

TEST_CASE_FIXTURE(
  hub_fixture, "a watch ends at a revision that is too large, and not before") {
  auto& x = add({.key = "a", .end = "b"});
  settle();
  history->write({"a"});
  history->write(std::vector<std::string>(3000, std::string(1000, 'a')));
  history->write({"ab"});
  events_encoded = 0;
  settle();
  CHECK(x.text == "a@12 ");
  CHECK(x.oldest == version_t{15});
  CHECK(x.place->reached() < version_t{14});
  CHECK(events_encoded < 2200);
}

TEST_CASE("the hubs of a member share one limit") {
  auto history = std::make_shared<listed_changes>();
  watch_limits limits{.per_member = 3,
                      .counts = std::make_shared<watch_counts>()};
  watch_hub first{history, [] {}, limits};
  watch_hub second{history, [] {}, limits};
  recorder sink;
  auto add = [&](watch_hub& to, size_t key_bytes) {
    return to.add({.key = std::string(key_bytes, 'a'), .encode = encode_name},
                  history->newest + 1, sink);
  };
  auto large = add(first, 300);
  CHECK_FALSE(add(second, 300));
  auto small = add(second, 1);
  CHECK(small);
  CHECK_FALSE(add(first, 1));
  large.reset();
  CHECK(add(second, 300));
}

TEST_CASE("the hub counts open watches, their lag and their cancellations") {
  auto history = std::make_shared<listed_changes>();
  auto counts = std::make_shared<watch_counts>();
  watch_hub hub{history, [] {}, {.counts = counts}};
  recorder quick;
  recorder slow;
  for (auto* x : {&quick, &slow})
    x->place = hub.add({.key = "a", .encode = encode_name}, history->newest + 1,
                       *x);
  slow.is_full = true;
  for (int i = 0; i < 3; ++i)
    history->write({"a"});
  auto next = hub.turn({});
  CHECK(counts->open == 2);
  CHECK(counts->behind == 1);
  CHECK(counts->lag == 5);
  SUBCASE("until they are canceled") {
    history->compacted = history->newest;
    slow.is_full = false;
    // The events for "a" are encoded already.
    slow.place = hub.add({.key = "b", .encode = encode_name}, version_t{1},
                         slow);
    CHECK(hub.turn({}) == next);
    CHECK(counts->canceled == 1);
  }
  SUBCASE("until their clients leave") {
    quick.place.reset();
    slow.place.reset();
    CHECK(counts->open == 0);
  }
  CHECK(hub.turn(next) == raft::time_point::max());
  CHECK(counts->behind + counts->lag == 0);
}

namespace {

/// The key `a` has 60 values, of which only the last few are in a cache.
struct uncached_fixture {
  uncached_fixture() {
    kv.store.enter_version(4);
    first = kv.last + 1;
    for (auto i = 0; i < 60; ++i)
      kv.put("a", std::string(1000, 'v'));
    tasks.run_all();
    files.percent_cached = 0;
  }

  testing::memory_values files;
  testing::task_queues tasks;
  value_settings cfg{.runner = std::bind_front(&testing::task_queues::post,
                                               &tasks),
                     .recent_bytes = 2048,
                     .block_bytes = 512};
  testing::store_fixture kv{true,
                            std::make_shared<value_folder>(files.mount(), cfg)};
  version_t first;
};

} // namespace

TEST_CASE_FIXTURE(uncached_fixture,
                  "small events from the disk do not wait for memory") {
  watch_hub hub{kv.shared, [] {}, {.has_memory = [] { return false; }}};
  recorder sink;
  sink.place = hub.add({.key = "a", .encode = encode_name}, first, sink);
  for (auto i = 0; i < 200; ++i) {
    hub.turn(raft::time_point{i * 1s});
    tasks.run_all();
  }
  tasks.stop();
  CHECK(sink.last == kv.last);
}

TEST_CASE_FIXTURE(uncached_fixture,
                  "each read of the disk brings a watch further") {
  watch_hub hub{kv.shared, [] {}};
  std::deque<recorder> sinks(10);
  for (size_t i = 0; i < sinks.size(); ++i)
    sinks[i].place
      = hub.add({.key = "a", .encode = encode_name, .batch_bytes = 1},
                first + 3 * i, sinks[i]);
  size_t reads = 0;
  // So a read ends before the next watch has its turn.
  for (auto& x : sinks)
    x.before_serving = [&] { reads += tasks.run_one(disk_lane::read) ? 1 : 0; };
  for (auto i = 0; i < 200; ++i)
    hub.turn(raft::time_point{i * 1s});
  tasks.stop();
  size_t messages = 0;
  for (auto& x : sinks) {
    CHECK(x.last == kv.last);
    messages += x.messages;
  }
  CHECK(reads > 0);
  CHECK(reads <= messages);
}

TEST_CASE(
  "a shrink frees compacted changes only when all hubs have seen them") {
  testing::store_fixture kv{true, std::make_shared<value_folder>(),
                            kept_for_watches};
  watch_hub first{kv.shared, [] {}};
  watch_hub second{kv.shared, [] {}};
  watch_hub without_watches{kv.shared, [] {}};
  recorder busy;
  recorder quiet;
  // A client that does not read holds up nothing.
  recorder full;
  full.is_full = true;
  busy.place = first.add({.key = "a", .encode = encode_name}, kv.last + 1,
                         busy);
  full.place = first.add({.key = "a", .encode = encode_name}, kv.last + 1,
                         full);
  quiet.place = second.add({.key = "b", .encode = encode_name}, kv.last + 1,
                           quiet);
  SUBCASE("the watches are new") {
    // nop
  }
  SUBCASE("they have had a turn") {
    first.turn({});
    second.turn({});
  }
  auto& upkeep = kv.shared->upkeep();
  auto compact_and_shrink = [&] {
    kv.put("a", "1");
    kv.put("a", "2");
    kv.ask(compact_history{kv.last});
    upkeep.shrinks.give();
  };
  auto has_shrunk = [&] {
    for (auto i = 0; i < 3; ++i)
      kv.ask(upkeep_piece{});
    return upkeep.cleaned_order() == upkeep.shrinks.given;
  };
  compact_and_shrink();
  for (auto* hub : {&first, &second}) {
    CHECK(!has_shrunk());
    hub->turn({});
  }
  CHECK(has_shrunk());
  CHECK(busy.count == 2);
  CHECK(!quiet.oldest);
  // A hub whose watches have ended holds up nothing.
  compact_and_shrink();
  first.turn({});
  quiet.place = nullptr;
  CHECK(has_shrunk());
}
