#include "caf/raft/testing/sim_snapshots.hpp"

#include "caf/raft/testing/sim_disk.hpp"

#include "snapshot_samples.hpp"

#include <doctest/doctest.h>

#include <set>

using namespace caf::raft;
using namespace caf::raft::test;
using namespace caf::raft::testing;

namespace {

constexpr auto one = sample_group;
constexpr group_id two{2};

/// Two full chunks and a little more.
bytes content_of(uint64_t seed) {
  return made_up_content(seed, 2 * chunk_bytes + 100);
}

} // namespace

TEST_CASE("a finished snapshot survives a power failure") {
  sim_disk disk{server_id{1}, incarnation_t{7}};
  auto content = content_of(1);
  {
    auto store = disk.snapshots().open();
    CHECK(!*store->newest(one));
    take_all(*store, 9, content);
  }
  random_source rng{1};
  disk.lose_power(rng);
  auto store = disk.snapshots().open();
  auto newest = store->newest(one);
  REQUIRE(newest);
  REQUIRE(*newest);
  CHECK((*newest)->head().is_same(head_of(9, content)));
  CHECK(*newest_content(*store) == content);
  CHECK(!*store->newest(two));
  disk.wipe(incarnation_t{8});
  CHECK(disk.snapshots().newest(one) == nullptr);
}

TEST_CASE("a replaced snapshot stays readable for its readers") {
  sim_snapshot_disk disk;
  auto store = disk.open();
  take_all(*store, 9, content_of(1));
  auto reader = store->newest(one);
  REQUIRE(reader);
  take_all(*store, 12, content_of(2));
  CHECK(*read_all(**reader) == content_of(1));
  CHECK(disk.newest(one)->last.index == index_t{12});
  auto older = store->take(one, head_at(11));
  REQUIRE(!older);
  CHECK(older.error().code == errc::invalid_argument);
}

TEST_CASE("a snapshot that is being taken is lost with the process") {
  sim_snapshot_disk disk;
  auto store = disk.open();
  take_chunks(*store, 9, content_of(1), 2);
  CHECK(disk.newest(one) == nullptr);
  disk.kill();
  CHECK(!store->finish(one));
  CHECK(!store->newest(one));
  CHECK(!*disk.open()->newest(one));
}

TEST_CASE("a transfer continues after a restart") {
  sim_snapshot_disk disk;
  auto content = content_of(1);
  auto head = head_of(9, content);
  receive_chunks(*disk.open(), head, content, 2);
  SUBCASE("of the process") {
    auto store = disk.open();
    CHECK(*store->receive(one, head) == 2);
    receive_chunks(*store, head, content);
    CHECK(store->finish(one));
    CHECK(*newest_content(*store) == content);
  }
  SUBCASE("of the machine, with the chunks that were durable") {
    std::set<uint64_t> kept;
    for (uint64_t seed = 0; seed < 30; ++seed) {
      receive_chunks(*disk.open(), head, content, 2);
      random_source rng{seed};
      disk.lose_power(rng);
      kept.insert(disk.received(one));
    }
    CHECK(kept == std::set<uint64_t>{0, 1, 2});
  }
  SUBCASE("unless another transfer was begun") {
    auto store = disk.open();
    CHECK(*store->receive(one, head_of(9, content_of(2))) == 0);
    CHECK(*store->receive(one, head) == 0);
  }
}

TEST_CASE("content that does not match the head is refused and removed") {
  sim_snapshot_disk disk;
  auto content = content_of(1);
  auto head = head_of(9, content);
  auto store = disk.open();
  REQUIRE(store->receive(one, head));
  CHECK(!store->write(one, bytes_view{content}.first(10)));
  receive_chunks(*store, head, content_of(2));
  CHECK(!store->write(one, bytes_view{content}.first(10)));
  auto result = store->finish(one);
  REQUIRE(!result);
  CHECK(result.error().code == errc::invalid_argument);
  CHECK(disk.newest(one) == nullptr);
  CHECK(*store->receive(one, head) == 0);
}

TEST_CASE("a chunk that a full disk refused can be written again later") {
  sim_snapshot_disk disk;
  auto content = content_of(1);
  auto store = disk.open();
  take_chunks(*store, 9, content, 2);
  disk.fill();
  CHECK(store->write(one, chunk_of(content, 2)).error().code == errc::no_space);
  CHECK(store->finish(one).error().code == errc::no_space);
  disk.clear_space();
  CHECK(store->write(one, chunk_of(content, 2)));
  CHECK(store->finish(one));
  CHECK(*newest_content(*store) == content);
}
