#include "kvnode/store/history_rule.hpp"

#include <doctest/doctest.h>

#include <string>

using namespace kvnode;
using namespace std::chrono_literals;

namespace {

/// The even revisions from 2 on have each replaced a value.
class even_changes : public change_source {
public:
  /// What one change takes, with its overhead.
  static constexpr uint64_t size = 1000;

  uint64_t bytes() const {
    return (newest / 2 - (compacted - 1) / 2) * size;
  }

  bounds present() const override {
    return {version_t{compacted}, version_t{newest}, true};
  }

  progress read(version_t first,
                const std::function<void(const stored_key_change&)>& each,
                const std::function<bool()>& go_on) const override {
    for (auto i = first.value + first.value % 2; i <= newest; i += 2) {
      each({.now = {.modified = version_t{i}, .writes = 2},
            .before = {.value = {.size = size - 48}, .writes = 1}});
      if (!go_on())
        return {.next = version_t{i + 1}};
    }
    return {.next = version_t{newest + 1}};
  }

  void wake_after(const void*, version_t, std::function<void()>) override {
    // nop
  }

  uint64_t compacted = 1;
  uint64_t newest = 1;
};

struct fixture {
  /// Writes at a steady rate, and compacts as the rule says.
  void run(raft::timespan time, uint64_t writes_per_second) {
    for (auto end = now + time; now < end;) {
      now += 1s;
      if (writes_per_second > 0)
        changes.newest = (changes.newest / 2 + writes_per_second) * 2;
      rule.note(now, version_t{changes.newest});
      if (auto x = rule.wanted(changes, changes.bytes())) {
        REQUIRE(x.value > changes.compacted);
        REQUIRE(x.value <= changes.newest);
        changes.compacted = x.value;
        ++compactions;
      }
    }
  }

  uint64_t kept() const {
    return changes.bytes() / even_changes::size;
  }

  static constexpr history_limits limits{.age = 600s,
                                         .bytes = 6400 * even_changes::size};

  history_rule rule{limits};
  even_changes changes;
  raft::time_point now{};
  size_t compactions = 0;
};

} // namespace

TEST_CASE("history is as long as its age, its size and thirty seconds allow") {
  struct row {
    uint64_t writes_per_second;
    uint64_t least;
    uint64_t most;
  };
  for (auto x : {
         row{1, 600, 642},        // ten minutes
         row{100, 6300, 6400},    // the size
         row{300, 9000, 9900},    // thirty seconds
         row{1000, 12600, 12800}, // twice the size
       }) {
    CAPTURE(x.writes_per_second);
    fixture f;
    f.run(600s, x.writes_per_second);
    for (int i = 0; i < 100; ++i) {
      f.run(1s, x.writes_per_second);
      CHECK(f.kept() >= x.least);
      CHECK(f.kept() <= x.most);
    }
  }
}

TEST_CASE_FIXTURE(fixture,
                  "an idle store keeps its newest revision, and rests") {
  run(1h, 0);
  CHECK(compactions == 0);
  run(5s, 10);
  run(590s, 0);
  CHECK(compactions == 0);
  run(1h, 0);
  CHECK(changes.compacted == changes.newest);
  CHECK(compactions <= 2);
}

TEST_CASE_FIXTURE(fixture, "a burst shrinks to the size after thirty seconds") {
  run(1s, 12'000);
  run(29s, 0);
  CHECK(kept() == 12'000);
  run(3s, 0);
  CHECK(kept() == 6300);
}

TEST_CASE_FIXTURE(fixture,
                  "history is bounded although members forget their notes") {
  for (int i = 0; i < 100; ++i) {
    rule = history_rule{limits};
    run(2s, 100);
  }
  CHECK(kept() >= 12'600);
  CHECK(kept() <= 12'800);
}

TEST_CASE_FIXTURE(fixture, "the newest revision stays, however large it is") {
  rule = history_rule{{.bytes = 1}};
  run(1min, 3);
  CHECK(changes.compacted == changes.newest);
}

TEST_CASE_FIXTURE(fixture, "a client's compaction is not repeated") {
  run(100s, 1);
  changes.compacted = changes.newest;
  run(1h, 0);
  CHECK(compactions == 0);
}
