#include "caf/raft/core/retention.hpp"

#include "core/fixture.hpp"

#include <algorithm>

using namespace caf::raft;
using namespace caf::raft::core;

namespace {

settings policy(uint64_t entries, uint64_t bytes, double ratio) {
  settings result;
  result.snapshot_entries = entries;
  result.snapshot_bytes = bytes;
  result.snapshot_ratio = ratio;
  return result;
}

} // namespace

TEST_CASE("a snapshot is due after a number of entries, bytes, or a ratio to "
          "the last") {
  struct row {
    settings cfg;
    uint64_t entries;
    uint64_t bytes;
    uint64_t last_size;
    bool due;
  };
  for (auto& x : {
         row{policy(100, 0, 0), 99, 1 << 20, 0, false},
         row{policy(100, 0, 0), 100, 1, 0, true},
         row{policy(0, 1000, 0), 1'000'000, 999, 0, false},
         row{policy(0, 1000, 0), 1, 1000, 0, true},
         row{policy(0, 1000, 0), 1, 4999, 5000, false},
         row{policy(0, 1000, 0), 1, 5000, 5000, true},
         row{policy(100, 1000, 0), 100, 1, 5000, true},
         row{policy(100, 1000, 0), 100, 1, 0, true},
         row{policy(100, 1000, 0), 1, 1000, 0, true},
         row{policy(100, 0, 2), 100, 1999, 1000, false},
         row{policy(100, 0, 2), 100, 2000, 1000, true},
         row{policy(100, 0, 2), 100, 1, 0, true},
         row{policy(0, 0, 0), 1'000'000, 1 << 30, 0, false},
       }) {
    CAPTURE(x.entries);
    CAPTURE(x.bytes);
    retention self{0, x.cfg};
    self.taken(x.last_size);
    self.applied(x.entries, x.bytes);
    CHECK(self.is_due() == x.due);
  }
}

TEST_CASE(
  "after a common snapshot, members take the next ones at different indexes") {
  auto cfg = policy(100, 0, 0);
  for (uint64_t draw : {0, 7, 25}) {
    CAPTURE(draw);
    retention self{draw, cfg};
    auto entries_until_due = [&] {
      uint64_t result = 0;
      for (; !self.is_due(); ++result)
        self.applied(1, 10);
      return result;
    };
    CHECK(entries_until_due() == 100 - draw);
    self.begun();
    CHECK(entries_until_due() == 100);
    self.applied(50, 500);
    self.begun_after(77);
    CHECK(entries_until_due() == 100 - draw);
  }
}

TEST_CASE("the first snapshot also comes earlier if the limit is in bytes") {
  auto cfg = policy(100, 4000, 0);
  retention self{25, cfg};
  self.applied(1, 2999);
  CHECK_FALSE(self.is_due());
  self.applied(1, 1);
  CHECK(self.is_due());
  self.begun();
  self.applied(1, 3999);
  CHECK_FALSE(self.is_due());
}

TEST_CASE("entries applied while a snapshot is taken count for the next one") {
  auto cfg = policy(100, 0, 0);
  retention self{0, cfg};
  self.applied(100, 0);
  self.begun();
  CHECK_FALSE(self.is_due());
  self.applied(60, 0);
  self.taken(1000);
  CHECK_FALSE(self.is_due());
  self.applied(40, 0);
  CHECK(self.is_due());
}

TEST_CASE("the first snapshot comes up to a quarter earlier, at random") {
  auto cfg = policy(100, 0, 0);
  auto first_due = [&](uint64_t draw) {
    retention self{draw, cfg};
    uint64_t result = 0;
    for (; !self.is_due(); ++result)
      self.applied(1, 0);
    self.begun();
    self.applied(99, 0);
    CHECK_FALSE(self.is_due());
    self.applied(1, 0);
    CHECK(self.is_due());
    return result;
  };
  CHECK(first_due(0) == 100);
  CHECK(first_due(10) == 90);
  CHECK(first_due(25) == 75);
  CHECK(first_due(26) == 100);
}

TEST_CASE("the automatic ratio applies only to the default intervals") {
  settings usual;
  CHECK(snapshot_ratio(usual) > 0);
  auto entries = usual;
  entries.snapshot_entries = 1000;
  CHECK(snapshot_ratio(entries) == 0);
  auto bytes = usual;
  bytes.snapshot_bytes = 1000;
  CHECK(snapshot_ratio(bytes) == 0);
  for (auto ratio : {0.0, 3.5}) {
    usual.snapshot_ratio = ratio;
    CHECK(snapshot_ratio(usual) == ratio);
  }
}

TEST_CASE("by default, the cost of snapshots is proportional to the log") {
  // A key-value store that keeps as many bytes of a command as its record has.
  constexpr uint64_t record = 300;
  struct row {
    const char* name;
    /// How many percent of the commands have a new key.
    uint64_t new_keys;
    /// The size of the state at the start, in bytes.
    uint64_t state;
    double most_written;
  };
  for (auto& x :
       {row{"all keys are new", 100, 0, 1.51},
        row{"half of the keys are new", 50, 0, 1.01},
        row{"a large state is overwritten", 0, uint64_t{3} << 30, 0.7}}) {
    CAPTURE(x.name);
    settings cfg;
    retention self{12'345, cfg};
    auto state = x.state;
    self.taken(state);
    uint64_t in_log = 0;
    double log = 0;
    double snapshots = 0;
    double most_written = 0;
    // Up to 90 GB of commands.
    for (uint64_t i = 0; i < 300'000; ++i) {
      constexpr uint64_t commands = 1000;
      self.applied(commands, commands * record);
      state += commands / 100 * x.new_keys * record;
      in_log += commands * record;
      log += commands * record;
      if (!self.is_due())
        continue;
      self.begun();
      self.taken(state);
      snapshots += static_cast<double>(state);
      most_written = std::max(most_written, snapshots / log);
      in_log = 0;
    }
    CHECK(most_written > 0);
    CHECK(most_written <= x.most_written);
    // This limits what a restart has to apply.
    CHECK(in_log <= 2 * state + 100'000 * record);
  }
}

TEST_CASE("a custom snapshot policy replaces all other limits") {
  auto cfg = policy(1, 1, 0);
  cfg.snapshot_policy = [](const log_growth& x) { return x.bytes > 7; };
  retention self{0, cfg};
  self.applied(5, 7);
  CHECK_FALSE(self.is_due());
  self.applied(1, 1);
  CHECK(self.is_due());
}

TEST_CASE("a custom snapshot policy sees the growth since the last snapshot") {
  settings cfg;
  log_growth seen;
  cfg.snapshot_policy = [&](const log_growth& x) {
    seen = x;
    return true;
  };
  retention self{0, cfg};
  self.applied(50, 500);
  self.begun_after(77);
  CHECK_FALSE(self.is_due());
  self.applied(1, 10);
  CHECK(self.is_due());
  CHECK(seen.entries == 1);
  CHECK(seen.bytes == 10);
  CHECK(seen.snapshot_bytes == 77);
}

TEST_CASE("a snapshot waits while it would only repeat the log as history") {
  struct row {
    settings cfg;
    uint64_t history;
    bool due;
  };
  for (auto& x : {
         row{policy(100, 0, 2), 500, true},
         row{policy(100, 0, 2), 501, false},
         row{policy(100, 0, 0), 1000, true},
         row{policy(100, 1000, 2), 1000, true},
       }) {
    CAPTURE(x.history);
    retention self{0, x.cfg};
    self.applied(100, 1000, x.history);
    CHECK(self.is_due() == x.due);
    self.applied(1, 1, 0);
    CHECK(self.is_due());
  }
}

TEST_CASE("checkpoints come sooner than snapshots, unless they are as large") {
  struct row {
    uint64_t bytes;
    uint64_t last_size;
    bool due;
  };
  for (auto& x : {row{checkpoint_bytes - 1, 1000, false},
                  row{checkpoint_bytes, 1000, true},
                  row{checkpoint_bytes, checkpoint_bytes, false},
                  row{2 * checkpoint_bytes, checkpoint_bytes, true}}) {
    CAPTURE(x.bytes);
    settings cfg;
    retention self{0, cfg};
    self.taken(x.last_size);
    self.applied(1, x.bytes);
    CHECK_FALSE(self.is_due());
    self.use_checkpoints();
    CHECK(self.is_due() == x.due);
  }
}
