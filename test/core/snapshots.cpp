#include "caf/raft/core/snapshots.hpp"

#include "core/fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

constexpr tenure_id leading{70};

snapshot_head_ptr snapshot(entry_id last) {
  snapshot_head result;
  result.last = last;
  result.members = conf_ptr(conf({1, 2, 3}));
  result.size = 1000;
  return std::make_shared<const snapshot_head>(result);
}

snapshot_head_ptr checkpoint(entry_id last) {
  auto result = *snapshot(last);
  result.is_checkpoint = true;
  return std::make_shared<const snapshot_head>(result);
}

follower make_follower(std::initializer_list<uint64_t> terms,
                       uint64_t commit = 0) {
  auto state = state_of(1, 5, log_of(terms));
  state.commit_index = index_t{commit};
  return become_follower(std::move(state), t0, settings{}, 0);
}

install_snapshot offer(entry_id last) {
  return {member_sender(2), term_t{5}, leading, *snapshot(last), 0, nullptr};
}

append_result success(uint64_t index) {
  return {member_sender(1), term_t{5}, leading, true, index_t{index}, {}};
}

settings keeping(uint64_t entries) {
  settings result;
  result.snapshot_keep_entries = entries;
  return result;
}

constexpr uint64_t record_bytes = 100;

/// None of its entries is in memory.
raft_state long_log(size_t entries, uint64_t bytes = record_bytes) {
  log_tail::contents xs;
  for (uint64_t i = 1; i <= entries; ++i)
    xs.sizes.add(index_t{i}, bytes);
  xs.base_configuration = conf_ptr(conf({1, 2, 3}));
  xs.term_starts = {at(1, 1)};
  xs.last_index = index_t{entries};
  auto result = state_of(1, 5, log_tail{std::move(xs)});
  result.commit_index = index_t{entries};
  return result;
}

} // namespace

// -- compaction ---------------------------------------------------------------

TEST_CASE("a log without a snapshot is not compacted") {
  auto self = long_log(100);
  CHECK_FALSE(next_compaction(self, index_t{100}, keeping(0)));
}

TEST_CASE(
  "entries covered by a snapshot are removed unless they are kept or needed") {
  struct row {
    uint64_t covered;
    uint64_t kept;
    uint64_t needed;
    uint64_t base;
  };
  for (auto& x : {row{90, 0, 100, 90}, row{90, 10, 100, 80},
                  row{90, 90, 100, 0}, row{90, 1000, 100, 0},
                  row{90, 0, 50, 50}, row{90, 50, 60, 40}, row{90, 0, 0, 0}}) {
    CAPTURE(x.covered);
    CAPTURE(x.kept);
    CAPTURE(x.needed);
    auto self = long_log(100);
    snapshot_available(self, snapshot(at(x.covered, 1)));
    auto write = next_compaction(self, index_t{x.needed}, keeping(x.kept));
    REQUIRE(write.has_value() == (x.base > 0));
    CHECK(self.log.base().index == index_t{x.base});
    if (write) {
      CHECK(write->base->id == at(x.base, 1));
      CHECK(write->number == write_id{1});
    }
  }
}

TEST_CASE("a leader keeps the entries after the previous snapshot for slow "
          "followers") {
  // A follower may still be receiving the previous snapshot.
  auto self = long_log(3'010'000);
  settings cfg;
  cfg.snapshot_entries = 10'000;
  snapshot_available(self, snapshot(at(1'000'000, 1)));
  CHECK(most_entries_held(self, cfg) == 40'000);
  snapshot_available(self, snapshot(at(3'000'000, 1)));
  CHECK(most_entries_held(self, cfg) == 2'000'000);
  snapshot_available(self, snapshot(at(3'010'000, 1)));
  CHECK(most_entries_held(self, cfg) == 40'000);
  // The minimum is four slices.
  cfg.snapshot_entries = 10;
  CHECK(most_entries_held(self, cfg) == 4 * compaction_slice);
  // As many as take the space of the snapshot.
  auto large = std::make_shared<snapshot_head>(*self.snapshot);
  large->size = 100'000 * record_bytes;
  snapshot_available(self, large);
  CHECK(most_entries_held(self, cfg) == 100'000);
}

TEST_CASE("a checkpoint is never sent, nor a snapshot that the log has left") {
  auto self = long_log(100);
  snapshot_available(self, checkpoint(at(50, 1)));
  CHECK_FALSE(snapshot_to_send(self));
  auto whole = snapshot(at(60, 1));
  snapshot_available(self, whole);
  snapshot_available(self, checkpoint(at(90, 1)));
  CHECK(snapshot_to_send(self) == whole);
  next_compaction(self, index_t{100}, keeping(0));
  CHECK_FALSE(snapshot_to_send(self));
}

TEST_CASE("only checkpoints keep entries for a follower that is down") {
  auto self = long_log(101);
  settings cfg;
  cfg.snapshot_bytes = 50 * record_bytes;
  snapshot_available(self, snapshot(at(80, 1)));
  CHECK_FALSE(keeps_entries_for_absent(self, index_t{51}, cfg));
  snapshot_available(self, checkpoint(at(90, 1)));
  CHECK(keeps_entries_for_absent(self, index_t{51}, cfg));
  CHECK_FALSE(keeps_entries_for_absent(self, index_t{50}, cfg));
  cfg.snapshot_entries = 10;
  CHECK(keeps_entries_for_absent(self, index_t{91}, cfg));
  CHECK_FALSE(keeps_entries_for_absent(self, index_t{90}, cfg));
}

TEST_CASE("compaction removes one slice per write, one write at a time") {
  auto self = long_log(10'000);
  snapshot_available(self, snapshot(at(10'000, 1)));
  uint64_t writes = 0;
  while (auto write = next_compaction(self, index_t{10'000}, keeping(0))) {
    CHECK_FALSE(next_compaction(self, index_t{10'000}, keeping(0)));
    CHECK(write->base->id.index
          == index_t{std::min<uint64_t>(++writes * compaction_slice, 10'000)});
    self.log.stored(stored(writes));
  }
  CHECK(writes == 3);
}

TEST_CASE("by default, the kept entries take a quarter of snapshot_bytes") {
  auto self = long_log(100);
  snapshot_available(self, snapshot(at(90, 1)));
  settings cfg;
  CHECK_FALSE(next_compaction(self, index_t{100}, cfg));
  cfg.snapshot_bytes = 80 * record_bytes;
  next_compaction(self, index_t{100}, cfg);
  CHECK(self.log.base() == at(70, 1));
}

TEST_CASE("large entries count with their size, whatever follows them") {
  constexpr uint64_t MiB = 1 << 20;
  auto self = long_log(100, 10 * MiB);
  self.log.append(entries_from(101, {1, 1, 1}), self.log.next_write());
  self.log.stored(stored(1));
  snapshot_available(self, checkpoint(at(102, 1)));
  settings cfg;
  cfg.snapshot_bytes = 101 * MiB;
  CHECK(most_entries_held(self, cfg) == 22);
  CHECK(keeps_entries_for_absent(self, index_t{90}, cfg));
  CHECK_FALSE(keeps_entries_for_absent(self, index_t{89}, cfg));
  next_compaction(self, index_t{103}, cfg);
  CHECK(self.log.base() == at(97, 1));
}

TEST_CASE("the newest entry is kept unless it exceeds half of snapshot_bytes") {
  for (auto [most, base] : {std::pair{2'100'000U, 2U}, {1'900'000U, 3U}}) {
    auto self = long_log(3, 1'000'000);
    snapshot_available(self, snapshot(at(3, 1)));
    settings cfg;
    cfg.snapshot_bytes = most;
    next_compaction(self, index_t{3}, cfg);
    CHECK(self.log.base() == at(base, 1));
  }
}

TEST_CASE("an older snapshot than the newest one changes nothing") {
  auto self = long_log(100);
  snapshot_available(self, snapshot(at(90, 1)));
  snapshot_available(self, snapshot(at(80, 1)));
  CHECK(self.snapshot->last == at(90, 1));
}

TEST_CASE("entries that are not durable are not compacted") {
  auto self = state_of(1, 5, log_of({1, 1}));
  self.log.append(entries_from(3, {5, 5}), self.log.next_write());
  self.commit_index = index_t{4};
  snapshot_available(self, snapshot(at(4, 5)));
  next_compaction(self, index_t{4}, keeping(0));
  CHECK(self.log.base() == at(2, 1));
}

// -- a follower receives a snapshot, §5.2 -------------------------------------

TEST_CASE("a follower wants a snapshot if its log lacks the last entry") {
  struct row {
    entry_id last;
    uint64_t commit;
    bool wanted;
    uint64_t acknowledged;
  };
  // The log: 1 1 3 3.
  for (auto& x : {row{at(9, 4), 0, true, 0}, row{at(4, 4), 0, true, 0},
                  row{at(4, 3), 0, false, 4}, row{at(2, 1), 0, false, 2},
                  row{at(2, 1), 3, false, 2}}) {
    CAPTURE(to_string(x.last));
    auto self = make_follower({1, 1, 3, 3}, x.commit);
    auto outcome = on_snapshot(self, offer(x.last), t0);
    CHECK(outcome.wanted == x.wanted);
    CHECK(outcome.answer.has_value() == !x.wanted);
    if (outcome.answer)
      CHECK(*outcome.answer == success(x.acknowledged));
    CHECK(self.state.leader == server_id{2});
    CHECK(self.state.log.last() == at(4, 3));
    CHECK(self.state.commit_index
          == index_t{std::max(x.commit, x.acknowledged)});
  }
}

TEST_CASE("a snapshot message counts as a sign of life of the leader") {
  auto self = make_follower({1});
  on_snapshot(self, offer(at(9, 4)), t0 + 900ms);
  CHECK_FALSE(election_due(self, t0 + 1500ms));
}

TEST_CASE(
  "a snapshot that replaces a conflicting log is loaded once that is durable") {
  auto self = make_follower({1, 1, 3, 3}, 2);
  on_snapshot(self, offer(at(4, 4)), t0);
  auto write = install(self, snapshot(at(4, 4)));
  REQUIRE(write);
  CHECK(write->base->id == at(4, 4));
  CHECK(write->append.empty());
  CHECK(self.state.log.last() == at(4, 4));
  CHECK(self.state.commit_index == index_t{4});
  CHECK_FALSE(installed(self.state));
  CHECK(applicable_index(self.state) < index_t{4});
  CHECK(acknowledge(self, stored(1)) == success(4));
  CHECK(installed(self.state)->last == at(4, 4));
  CHECK_FALSE(installed(self.state));
}

TEST_CASE("a snapshot that conflicts with a longer log names the rest") {
  auto self = make_follower({1, 1, 3, 3, 3}, 2);
  auto write = install(self, snapshot(at(4, 4)));
  REQUIRE(write);
  CHECK(write->truncate_from == index_t{5});
}

TEST_CASE("a snapshot older than the commit index is not installed") {
  auto self = make_follower({1, 1, 3, 3}, 4);
  CHECK_FALSE(install(self, snapshot(at(3, 2))));
  CHECK(self.state.log.last() == at(4, 3));
}

TEST_CASE("a snapshot is installed once") {
  auto self = make_follower({1});
  CHECK(install(self, snapshot(at(9, 4))));
  CHECK_FALSE(install(self, snapshot(at(9, 4))));
  CHECK_FALSE(install(self, snapshot(at(8, 4))));
  CHECK(install(self, snapshot(at(10, 4))));
}

TEST_CASE("entries after the snapshot's last entry are kept, §5.2") {
  auto self = make_follower({1, 1, 3, 3});
  CHECK_FALSE(install(self, snapshot(at(2, 1))));
  CHECK(self.state.log.last() == at(4, 3));
}

TEST_CASE("entries can be appended after an installed snapshot") {
  auto self = make_follower({1});
  install(self, snapshot(at(9, 4)));
  append_entries msg{member_sender(2), term_t{5},  leading,
                     at(9, 4),         index_t{9}, entries_from(10, {5})};
  auto outcome = on_append(self, msg, t0, plenty);
  REQUIRE(outcome.write);
  CHECK(acknowledge(self, stored(2)) == success(10));
}

TEST_CASE("a snapshot is acknowledged only once the term is durable") {
  auto state = state_of(1, 5, log_of({1, 1}));
  state.log.next_write();
  auto self = become_follower(std::move(state), t0, settings{}, 0);
  CHECK_FALSE(on_snapshot(self, offer(at(2, 1)), t0).answer);
  CHECK(acknowledge(self, stored(1)) == success(2));
}

TEST_CASE("a snapshot found at the start is installed if the log lacks its "
          "last entry") {
  auto lagging = state_of(1, 5, log_of({1, 1}));
  auto write = install_found(lagging, snapshot(at(9, 4)));
  REQUIRE(write);
  CHECK(lagging.log.base() == at(9, 4));
  CHECK(lagging.snapshot->last == at(9, 4));

  auto ahead = state_of(1, 5, log_of({1, 1, 3}));
  CHECK_FALSE(install_found(ahead, snapshot(at(2, 1))));
  CHECK(ahead.commit_index == index_t{2});
  CHECK(ahead.log.last() == at(3, 3));
}
