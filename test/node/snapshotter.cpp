// What the snapshotter answers to the chunks of another member's snapshot.

#include "caf/raft/detail/crc32c.hpp"
#include "caf/raft/node/disk_actors.hpp"
#include "caf/raft/testing/sim_snapshots.hpp"

#include "fixtures/net_fakes.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <string>
#include <vector>

using namespace caf::raft;

namespace {

/// Receives a snapshot of three chunks.
struct snapshot_receiver : net::virtual_process {
  snapshot_receiver() {
    snapshot_head content;
    content.last = {term_t{1}, index_t{7}};
    content.size = 3 * snapshot_chunk_bytes;
    content.checksum = crc32c(0, bytes(content.size));
    head = std::make_shared<const snapshot_head>(content);
    std::shared_ptr<storage::snapshot_store> store = disk.open();
    snapshotter = spawn_snapshotter(sys.system(), placement::scheduled, store,
                                    logger{}, fatal_handler{});
    tell(snapshotter,
         recover_snapshot{group_id{1}, server.as<snapshot_client>()});
  }

  /// @returns The answer: how many chunks are stored, and perhaps an error.
  std::string after(uint64_t number, const chunk_ptr& chunk) {
    tell(snapshotter, receive_chunk{group_id{1}, head, number, chunk});
    std::string result;
    for (auto& x : server.take<chunk_received>())
      result += std::to_string(x.next) + (x.complete ? " complete" : "")
                + (x.code == errc::no_space ? " disk full;" : ";");
    return result;
  }

  std::string after_chunk(uint64_t number) {
    return after(number, std::make_shared<const bytes>(snapshot_chunk_bytes));
  }

  /// @returns The number of the question that was answered.
  uint64_t answered(uint64_t question) {
    tell(snapshotter,
         receive_chunk{group_id{1}, head, head->chunks(), nullptr, question});
    return server.take<chunk_received>().at(0).question;
  }

  std::string after_question() {
    return after(head->chunks(), nullptr);
  }

  testing::sim_snapshot_disk disk;
  net::collector<chunk_received, snapshot_taken, chunk_written> server{
    sys.system()};
  snapshotter_actor snapshotter;
  snapshot_head_ptr head;
};

} // namespace

TEST_CASE("an answer repeats the number of the question") {
  snapshot_receiver x;
  CHECK(x.answered(7) == 7);
  CHECK(x.after_chunk(0) == "1;");
  CHECK(x.answered(8) == 8);
}

TEST_CASE("chunks after one that a full disk refused are not answered") {
  snapshot_receiver x;
  CHECK(x.after_question() == "0;");
  CHECK(x.after_chunk(0) == "1;");
  x.disk.fill();
  CHECK(x.after_chunk(1) == "1 disk full;");
  CHECK(x.after_chunk(2).empty());
  x.disk.clear_space();
  CHECK(x.after_chunk(2).empty());
  CHECK(x.after_question() == "1;");
  CHECK(x.after_chunk(1) == "2;");
  // It was sent twice, perhaps by two leaders.
  CHECK(x.after_chunk(1) == "2;");
}

TEST_CASE("a snapshot that is already complete is not transferred again") {
  snapshot_receiver x;
  CHECK(x.after_chunk(0) == "1;");
  CHECK(x.after_chunk(1) == "2;");
  CHECK(x.after_chunk(2) == "3 complete;");
  CHECK(x.after_question() == "3 complete;");
  CHECK(x.after_chunk(0) == "3 complete;");
  CHECK(x.disk.chunks_written() == 3);
}

TEST_CASE("chunks of our own snapshot never get into one that is received") {
  snapshot_receiver x;
  x.tell(x.snapshotter,
         begin_snapshot{group_id{1}, 1, *x.head, x.server.as<view_client>()});
  CHECK(x.after_chunk(0) == "1;");
  CHECK(x.server.take<chunk_written>().at(0).over);
  CHECK_FALSE(x.server.take<snapshot_taken>().at(0).head);
  auto own = std::make_shared<const bytes>(snapshot_chunk_bytes, std::byte{1});
  x.tell(x.snapshotter, write_chunk{group_id{1}, 1, own});
  CHECK(x.after_question() == "1;");
}

TEST_CASE("an unfinished transfer prevents only older snapshots of our own") {
  for (uint64_t applied : {6u, 7u, 8u}) {
    CAPTURE(applied);
    snapshot_receiver x;
    CHECK(x.after_chunk(0) == "1;");
    snapshot_head own;
    own.last = {term_t{1}, index_t{applied}};
    x.tell(x.snapshotter,
           begin_snapshot{group_id{1}, 1, own, x.server.as<view_client>()});
    write_chunk last{group_id{1}, 1, std::make_shared<const bytes>(10)};
    last.is_last = true;
    x.tell(x.snapshotter, last);
    auto taken = x.server.take<snapshot_taken>().at(0).head;
    if (own.last.index < x.head->last.index) {
      CHECK_FALSE(taken);
      CHECK(x.after_question() == "1;");
    } else {
      CHECK(taken.value().last == own.last);
    }
  }
}
