#include "caf/raft/core/disk_writes.hpp"

#include "core/death.hpp"
#include "core/fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

const settings cfg;
const auto timeout = cfg.election_timeout;

/// Takes half a second at 8 MiB/s.
constexpr size_t large = 4 << 20;

} // namespace

// -- room ---------------------------------------------------------------------

TEST_CASE("writes take room until they are stored") {
  disk_writes x;
  CHECK(x.room() == 0);
  x.reported(1000);
  x.sent(write_id{1}, 300, t0);
  x.sent(write_id{2}, 0, t0);
  x.sent(write_id{3}, 500, t0);
  CHECK(x.room() == 200);
  // The log actor does not know of them yet.
  x.reported(700);
  CHECK(x.room() == 0);
  x.stored(stored(2), t0);
  CHECK(x.room() == 200);
  x.stored(stored(2), t0);
  CHECK(x.room() == 200);
  x.stored(stored(3), t0);
  CHECK(x.room() == 700);
}

TEST_CASE("the last room is only for commands that free space") {
  settings cfg;
  disk_writes x;
  x.reported(2 << 20);
  auto put = as_bytes("put");
  auto erase = as_bytes("delete");
  CHECK(x.admits(put, 2 << 20, false, cfg));
  cfg.frees_space = [](bytes_view y) { return as_text(y) != "put"; };
  CHECK(x.admits(put, 512 << 10, false, cfg));
  CHECK_FALSE(x.admits(put, (512 << 10) + 1, false, cfg));
  CHECK_FALSE(x.admits(put, 100, true, cfg));
  CHECK_FALSE(x.admits({}, 100, true, cfg));
  CHECK(x.admits(erase, 2 << 20, true, cfg));
  CHECK_FALSE(x.admits(erase, (2 << 20) + 1, true, cfg));
}

TEST_CASE("a write out of order stops the process") {
  disk_writes x;
  x.sent(write_id{2}, 0, t0);
  x.stored(stored(2), t0);
  CHECK(dies([&] { x.sent(write_id{1}, 0, t0); }));
}

// -- the wait -----------------------------------------------------------------

TEST_CASE("the log waits while writes are not stored") {
  disk_writes x;
  CHECK(!x.waits(t0));
  x.sent(write_id{1}, 0, t0);
  CHECK(x.waits(t0 + 2s) == 2s);
  // Later writes do not extend the time.
  x.sent(write_id{2}, 10, t0 + 2s);
  CHECK(x.waits(t0 + 3s) == 3s);
  x.stored(stored(2), t0 + 3s);
  CHECK(!x.waits(t0 + 9s));
  // It was idle until now.
  x.sent(write_id{3}, 10, t0 + 9s);
  CHECK(x.waits(t0 + 10s) == 1s);
}

TEST_CASE("only progress ends the wait of the log") {
  disk_writes x;
  x.sent(write_id{1}, 10, t0);
  x.sent(write_id{2}, 10, t0);
  x.stored(stored(1), t0 + 5s);
  CHECK(x.waits(t0 + 6s) == 1s);
  // A new role is told again what is stored.
  x.stored(stored(1), t0 + 7s);
  CHECK(x.waits(t0 + 8s) == 3s);
}

// -- a disk that is stuck -----------------------------------------------------

TEST_CASE("a disk that stores nothing for an election timeout is stuck") {
  disk_writes x;
  auto stuck = [&](timespan after) { return x.is_stuck(t0 + after, cfg); };
  // No entries wait for the disk.
  x.sent(write_id{1}, 0, t0);
  CHECK(!stuck(2 * timeout));
  x.sent(write_id{2}, 64, t0 + 2 * timeout);
  x.sent(write_id{3}, 64, t0 + 2 * timeout);
  CHECK(!stuck(3 * timeout - 1ns));
  CHECK(stuck(3 * timeout));
  // It is slow, but has stored something.
  x.stored(stored(2), t0 + 3 * timeout);
  CHECK(!stuck(4 * timeout - 1ns));
  CHECK(stuck(4 * timeout));
  x.stored(stored(3), t0 + 4 * timeout);
  CHECK(!stuck(9 * timeout));
}

TEST_CASE("a disk gets additional time for a large command") {
  disk_writes x;
  auto stuck = [&](timespan after) { return x.is_stuck(t0 + after, cfg); };
  // The two may be stored together.
  x.sent(write_id{1}, 32, t0);
  x.sent(write_id{2}, large, t0 + 1ms);
  CHECK(!stuck(timeout + 490ms));
  // Commands that arrive later add no time.
  x.sent(write_id{3}, large, t0 + timeout);
  CHECK(stuck(timeout + 510ms));
  x.stored(stored(3), t0 + 2 * timeout);
  x.sent(write_id{4}, 32, t0 + 2 * timeout);
  CHECK(!stuck(3 * timeout - 1ns));
  CHECK(stuck(3 * timeout));
}

TEST_CASE("a disk that writes much for another group is not stuck") {
  disk_writes x;
  x.sent(write_id{1}, 32, t0);
  // Each begins when the one before is done.
  x.busy_with(large, t0);
  x.busy_with(large, t0 + 100ms);
  CHECK(!x.is_stuck(t0 + timeout + 590ms, cfg));
  CHECK(x.is_stuck(t0 + timeout + 610ms, cfg));
}
