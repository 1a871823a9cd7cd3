// Snapshots of processes that are killed, and on disks that fail or are full.

#include "storage/child.hpp"
#include "storage/io.hpp"
#include "storage/snapshots.hpp"

#include <doctest/doctest.h>

#include <cerrno>
#include <csignal>
#include <unistd.h>

using namespace caf::raft;
using namespace caf::raft::storage;
using namespace caf::raft::test;

namespace {

const auto old_content = made_up_content(1, 2 * chunk_bytes + 9);
const auto new_content = made_up_content(2, 4 * chunk_bytes + 5);

bool is_snapshot(int fd) {
  return path_of(fd).find("/snapshots/") != std::string::npos;
}

/// Disturbs one operation on the snapshot files, or all from then on: it fails,
/// writes only a part, or kills the process.
class disturbed_io : public fast_io {
public:
  /// The operation to disturb, counted from one; zero for none.
  size_t number = 0;
  bool for_ever = false;
  bool deadly = false;
  /// Instead of failing, write only a part.
  bool cut_short = false;
  int code = EIO;
  bool has_happened = false;

  ssize_t write(int fd, std::span<const std::byte> data,
                off_t offset) override {
    if (!is_snapshot(fd) || !happens())
      return io_hooks::write(fd, data, offset);
    if (deadly || cut_short) {
      auto result = io_hooks::write(fd, data.first(data.size() / 2), offset);
      die();
      return result;
    }
    errno = code;
    return -1;
  }

  int flush(int fd) override {
    if (!is_snapshot(fd) || cut_short || !happens())
      return 0;
    die();
    errno = code;
    return -1;
  }

  int resize(int fd, off_t size) override {
    if (is_snapshot(fd) && deadly && happens())
      die();
    return io_hooks::resize(fd, size);
  }

private:
  bool happens() {
    ++count_;
    auto result = number != 0
                  && (for_ever ? count_ >= number : count_ == number);
    has_happened |= result;
    return result;
  }

  void die() const {
    if (deadly)
      raise(SIGKILL);
  }

  size_t count_ = 0;
};

/// Receives or takes the new snapshot. Repeats a step once if the disk is full.
result_of<snapshot_head> make_new(snapshot_store& store, bool is_received) {
  auto repeated = [](auto step) {
    auto result = step();
    return !result && result.error().code == errc::no_space ? step() : result;
  };
  auto next = repeated([&]() -> result_of<uint64_t> {
    if (is_received)
      return store.receive(group, head_of(9, new_content));
    if (auto ok = store.take(group, head_at(9)); !ok)
      return ok.error();
    return uint64_t{0};
  });
  if (!next)
    return next.error();
  auto ok = repeated([&] { return write_chunks(store, new_content, *next); });
  if (!ok)
    return ok.error();
  return repeated([&] { return store.finish(group); });
}

/// Checks that the next process finds the right snapshot and can receive the
/// new one.
void check_next_process(const temp_dir& dir, bool is_new_finished) {
  fast_io fast;
  hooked hook{fast};
  auto store = open_snapshots(dir);
  auto found = newest_content(*store);
  REQUIRE(found);
  if (is_new_finished)
    CHECK(*found == new_content);
  else
    CHECK((*found == old_content || *found == new_content));
  REQUIRE(make_new(*store, true));
  CHECK(*newest_content(*store) == new_content);
  CHECK(names_of_snapshots(dir) == std::vector<std::string>{"1-3-9.snapshot"});
}

/// Records the names in the directory whenever it is flushed.
struct directory_recorder : fast_io {
  explicit directory_recorder(const temp_dir& directory) : dir(directory) {
    // nop
  }

  int flush(int fd) override {
    auto path = path_of(fd);
    if (path.ends_with("/snapshots"))
      seen.push_back(names_of_snapshots(dir));
    else
      ++flushes;
    return 0;
  }

  const temp_dir& dir;
  std::vector<std::vector<std::string>> seen;
  size_t flushes = 0;
};

} // namespace

TEST_CASE("the old snapshot is removed after the new name is durable") {
  temp_dir dir;
  auto store = open_snapshots(dir);
  take_all(*store, 5, old_content);
  directory_recorder recorder{dir};
  hooked hook{recorder};
  take_chunks(*store, 9, new_content);
  // Nothing is flushed before `finish`.
  CHECK(recorder.flushes == 0);
  REQUIRE(store->finish(group));
  CHECK(recorder.flushes > 0);
  REQUIRE(recorder.seen.size() == 1);
  CHECK(recorder.seen[0]
        == std::vector<std::string>{"1-3-5.snapshot", "1-3-9.snapshot"});
  CHECK(names_of_snapshots(dir) == std::vector<std::string>{"1-3-9.snapshot"});
}

TEST_CASE("a kill at any write or flush leaves a good snapshot") {
  auto is_received = false;
  SUBCASE("while taking a snapshot") {
  }
  SUBCASE("while receiving a snapshot") {
    is_received = true;
  }
  auto ended = false;
  size_t runs = 0;
  for (size_t n = 1; !ended; ++n, ++runs) {
    CAPTURE(n);
    temp_dir dir;
    auto is_finished = false;
    {
      fast_io fast;
      hooked hook{fast};
      take_all(*open_snapshots(dir), 5, old_content);
      child process{[&](int out) {
        disturbed_io io;
        io.number = n;
        io.deadly = true;
        hooked deadly{io};
        auto store = open_snapshots(dir);
        if (!make_new(*store, is_received) || write(out, "f", 1) != 1)
          _exit(1);
      }};
      is_finished = process.read() == 'f';
      ended = process.join() == 0;
    }
    check_next_process(dir, is_finished);
  }
  CHECK(runs > 10);
}

TEST_CASE("a failure of any operation leaves a good snapshot") {
  auto is_received = false;
  SUBCASE("while taking a snapshot") {
  }
  SUBCASE("while receiving a snapshot") {
    is_received = true;
  }
  struct fault {
    int code;
    bool for_ever{};
    bool cut_short{};
  };
  size_t runs = 0;
  size_t finished = 0;
  for (auto& x :
       {fault{.code = EIO}, fault{.code = EIO, .for_ever = true},
        fault{.code = ENOSPC}, fault{.code = ENOSPC, .for_ever = true},
        fault{.code = EIO, .cut_short = true}}) {
    auto done = false;
    for (size_t n = 1; !done; ++n, ++runs) {
      CAPTURE(n);
      CAPTURE(x.code);
      CAPTURE(x.for_ever);
      CAPTURE(x.cut_short);
      temp_dir dir;
      auto is_finished = false;
      {
        disturbed_io io;
        hooked hook{io};
        auto store = open_snapshots(dir);
        take_all(*store, 5, old_content);
        // Counting starts here.
        disturbed_io disturbance;
        disturbance.number = n;
        disturbance.code = x.code;
        disturbance.for_ever = x.for_ever;
        disturbance.cut_short = x.cut_short;
        hooked current{disturbance};
        is_finished = bool{make_new(*store, is_received)};
        done = !disturbance.has_happened;
        if (x.code == ENOSPC && !x.for_ever)
          finished += is_finished ? 1 : 0;
        auto found = newest_content(*store);
        REQUIRE(found);
        CHECK((*found == (is_finished ? new_content : old_content)));
      }
      check_next_process(dir, is_finished);
    }
  }
  CHECK(runs > 50);
  // A snapshot can be finished on a disk that was full for a while.
  CHECK(finished > 5);
}

TEST_CASE(
  "a disk is full if a write is cut short although a few pages are free") {
  struct nearly_full_io : fast_io {
    size_t left = 16 << 10;

    ssize_t write(int fd, std::span<const std::byte> data,
                  off_t offset) override {
      if (data.size() <= left)
        return fast_io::write(fd, data, offset);
      errno = ENOSPC;
      return data.size() < chunk_bytes
               ? -1
               : fast_io::write(fd, data.first(4096), offset);
    }
  };
  temp_dir dir;
  auto store = open_snapshots(dir);
  REQUIRE(store->take(sample_group, head_at(5)));
  nearly_full_io io;
  hooked hook{io};
  CHECK(store->write(sample_group, bytes(chunk_bytes)).error().code
        == errc::no_space);
}
