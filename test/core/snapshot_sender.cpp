#include "caf/raft/core/snapshot_sender.hpp"

#include "core/fixture.hpp"

#include <deque>
#include <optional>

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

/// A snapshot of ten and a half chunks.
snapshot_head_ptr snapshot() {
  snapshot_head result;
  result.last = at(9, 4);
  result.members = conf_ptr(conf({1, 2, 3}));
  result.size = 10 * snapshot_chunk_bytes + snapshot_chunk_bytes / 2;
  return std::make_shared<const snapshot_head>(result);
}

settings with_window(size_t chunks) {
  settings result;
  result.snapshot_window = chunks;
  result.snapshot_bytes_per_second = 0;
  return result;
}

/// The chunks that are sent now.
std::vector<uint64_t> all_chunks(snapshot_sender& x, time_point now,
                                 const settings& cfg) {
  std::vector<uint64_t> result;
  while (auto number = x.next_chunk(now, cfg)) {
    CHECK(x.is_next_to_send(*number));
    result.push_back(*number);
  }
  return result;
}

using numbers = std::vector<uint64_t>;

/// A message on its way to the follower.
struct arrival {
  time_point at;
  /// Empty if it is a question.
  std::optional<uint64_t> chunk;
  uint64_t question;
};

/// Sends a snapshot over a link on which each chunk takes longer than an
/// election timeout.
/// @returns The number of chunks sent.
size_t sent_over_a_slow_link() {
  auto cfg = with_window(4);
  auto pause = 5 * cfg.election_timeout / 2;
  snapshot_sender x{snapshot(), t0};
  std::deque<arrival> link;
  uint64_t stored = 0;
  size_t sent = 0;
  for (auto now = t0; stored < 11 && now < t0 + 5min; now += 10ms) {
    auto arrives = link.empty() ? now : link.back().at;
    if (auto question = x.next_question(now, cfg))
      link.push_back({arrives, std::nullopt, *question});
    for (auto number : all_chunks(x, now, cfg)) {
      link.push_back({arrives += pause, number, 0});
      ++sent;
    }
    while (!link.empty() && link.front().at <= now) {
      stored += link.front().chunk == stored ? 1 : 0;
      x.on_result(stored, link.front().question, now);
      link.pop_front();
    }
  }
  CHECK(stored == 11);
  return sent;
}

} // namespace

TEST_CASE("a follower is first asked, once, how many chunks it has") {
  snapshot_sender x{snapshot(), t0};
  auto cfg = with_window(3);
  CHECK(all_chunks(x, t0, cfg).empty());
  CHECK(x.next_question(t0, cfg) == 1);
  CHECK_FALSE(x.next_question(t0, cfg));
  CHECK(x.on_result(0, 1, t0));
  CHECK_FALSE(x.next_question(t0, cfg));
  CHECK(all_chunks(x, t0, cfg) == numbers{0, 1, 2});
}

TEST_CASE("chunks that the follower has are not sent") {
  snapshot_sender x{snapshot(), t0};
  auto cfg = with_window(3);
  x.next_question(t0, cfg);
  x.on_result(7, 1, t0);
  CHECK(all_chunks(x, t0, cfg) == numbers{7, 8, 9});
  x.on_result(10, 0, t0);
  CHECK(all_chunks(x, t0, cfg) == numbers{10});
  x.on_result(11, 0, t0);
  CHECK(all_chunks(x, t0, cfg).empty());
  CHECK(x.stored_chunks() == 11);
}

TEST_CASE("the window moves with the stored chunks") {
  snapshot_sender x{snapshot(), t0};
  auto cfg = with_window(2);
  x.next_question(t0, cfg);
  x.on_result(0, 1, t0);
  CHECK(all_chunks(x, t0, cfg) == numbers{0, 1});
  x.on_result(1, 0, t0);
  CHECK(all_chunks(x, t0, cfg) == numbers{2});
  // A late answer.
  x.on_result(0, 0, t0);
  CHECK(all_chunks(x, t0, cfg).empty());
  x.on_result(3, 0, t0);
  CHECK(all_chunks(x, t0, cfg) == numbers{3, 4});
}

TEST_CASE(
  "a silent follower is asked again, and only lost chunks are repeated") {
  snapshot_sender x{snapshot(), t0};
  auto cfg = with_window(4);
  x.next_question(t0, cfg);
  x.on_result(0, 1, t0);
  all_chunks(x, t0, cfg);
  x.on_result(2, 0, t0);
  CHECK(all_chunks(x, t0, cfg) == numbers{4, 5});
  CHECK_FALSE(x.next_question(t0 + 999ms, cfg));
  CHECK(x.next_question(t0 + 1s, cfg) == 2);
  CHECK_FALSE(x.next_question(t0 + 1500ms, cfg));
  CHECK(x.next_question(t0 + 2s, cfg) == 3);
  // Chunk 5 was lost.
  x.on_result(5, 2, t0 + 2s);
  CHECK(all_chunks(x, t0 + 2s, cfg) == numbers{5, 6, 7, 8});
  // This shows nothing of the chunks that were sent after the question.
  x.on_result(5, 3, t0 + 2s);
  CHECK(all_chunks(x, t0 + 2s, cfg).empty());
}

TEST_CASE("on a slow link each chunk is sent once") {
  CHECK(sent_over_a_slow_link() == 11);
}

TEST_CASE("a late answer to an earlier question does not repeat chunks") {
  snapshot_sender x{snapshot(), t0};
  auto cfg = with_window(4);
  x.next_question(t0, cfg);
  CHECK(x.next_question(t0 + 1s, cfg) == 2);
  x.on_result(0, 1, t0 + 1100ms);
  CHECK(all_chunks(x, t0 + 1100ms, cfg) == numbers{0, 1, 2, 3});
  // The second answer takes longer than an election timeout.
  CHECK(x.next_question(t0 + 2100ms, cfg) == 3);
  x.on_result(0, 2, t0 + 2200ms);
  CHECK(all_chunks(x, t0 + 2200ms, cfg).empty());
  SUBCASE("the chunks arrive") {
    x.on_result(2, 0, t0 + 2300ms);
    CHECK(all_chunks(x, t0 + 2300ms, cfg) == numbers{4, 5});
  }
  SUBCASE("the chunks are lost") {
    x.on_result(0, 3, t0 + 3300ms);
    CHECK(all_chunks(x, t0 + 3300ms, cfg) == numbers{0, 1, 2, 3});
  }
}

TEST_CASE("a chunk that is being read when others are lost waits its turn") {
  snapshot_sender x{snapshot(), t0};
  auto cfg = with_window(4);
  x.next_question(t0, cfg);
  x.on_result(0, 1, t0);
  CHECK(x.next_chunk(t0, cfg) == 0);
  CHECK(x.next_chunk(t0, cfg) == 1);
  CHECK(x.is_next_to_send(0));
  CHECK(x.next_question(t0 + 1s, cfg) == 2);
  x.on_result(0, 2, t0 + 1s);
  CHECK_FALSE(x.is_next_to_send(1));
  CHECK(all_chunks(x, t0 + 1s, cfg) == numbers{0, 1, 2, 3});
}

TEST_CASE("after a new connection the follower is asked at once") {
  snapshot_sender x{snapshot(), t0};
  auto cfg = with_window(4);
  x.next_question(t0, cfg);
  x.on_result(0, 1, t0);
  all_chunks(x, t0, cfg);
  x.on_reset();
  // The answer to a chunk on the old connection.
  x.on_result(1, 0, t0);
  CHECK(all_chunks(x, t0, cfg).empty());
  CHECK(x.next_question(t0, cfg) == 2);
  // Neither does that answer count for the question, nor is it asked again.
  x.on_result(1, 0, t0);
  CHECK(all_chunks(x, t0, cfg).empty());
  CHECK_FALSE(x.next_question(t0, cfg));
  x.on_result(2, 2, t0);
  CHECK(all_chunks(x, t0, cfg) == numbers{2, 3, 4, 5});
}

TEST_CASE(
  "a follower with a full disk is asked again after an election timeout") {
  snapshot_sender x{snapshot(), t0};
  auto cfg = with_window(4);
  x.next_question(t0, cfg);
  x.on_result(0, 1, t0);
  x.on_disk_full(t0);
  // A late answer to an earlier chunk.
  x.on_result(0, 0, t0);
  CHECK(all_chunks(x, t0, cfg).empty());
  CHECK_FALSE(x.next_question(t0 + 500ms, cfg));
  CHECK(x.next_question(t0 + 1s, cfg) == 2);
}

TEST_CASE("the rate limit is kept") {
  snapshot_sender x{snapshot(), t0};
  auto cfg = with_window(100);
  cfg.snapshot_bytes_per_second = 4 * snapshot_chunk_bytes;
  x.next_question(t0, cfg);
  x.on_result(0, 1, t0);
  CHECK(all_chunks(x, t0, cfg) == numbers{0});
  CHECK(x.due(cfg) == t0 + 250ms);
  CHECK(all_chunks(x, t0 + 249ms, cfg).empty());
  CHECK(all_chunks(x, t0 + 250ms, cfg) == numbers{1});
  // An idle time does not allow a burst.
  CHECK(all_chunks(x, t0 + 10s, cfg) == numbers{2});
}

TEST_CASE("an answer with more chunks than the snapshot has is ignored") {
  snapshot_sender x{snapshot(), t0};
  CHECK_FALSE(x.on_result(12, 0, t0));
  CHECK(x.on_result(11, 0, t0));
}
