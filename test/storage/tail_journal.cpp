// The journal by itself, without a store.

#include "caf/raft/storage/tail_journal.hpp"

#include "caf/raft/detail/crc32c.hpp"
#include "caf/raft/storage/records.hpp"
#include "caf/raft/storage/storage_error.hpp"
#include "storage/fixture.hpp"
#include "storage/io.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <deque>
#include <fcntl.h>
#include <filesystem>

using namespace caf::raft;
using namespace caf::raft::storage;
using namespace caf::raft::test;

namespace fs = std::filesystem;

namespace {

constexpr auto block = tail_journal::block_size;

/// The content of a block, without its header.
constexpr size_t capacity = block - 40;

constexpr uint64_t ring = 4711;

/// One more block is the header of the file.
constexpr uint64_t blocks = small_journal / block - 1;

bytes content(uint64_t number, size_t size) {
  bytes result(size);
  generator numbers{number};
  for (auto& x : result)
    x = static_cast<std::byte>(numbers());
  return result;
}

/// A journal in a directory of its own.
struct fixture {
  temp_dir dir;
  fast_io io;
  hooked hook{io};

  bytes blank;

  fixture() {
    tail_journal::create(dir.path(), ring, small_journal);
    blank = read(block, block);
  }

  std::string path() const {
    return dir / "journal";
  }

  tail_journal open(uint64_t id = ring) const {
    return {dir.path(), id};
  }

  /// Opens the journal and continues after its last block.
  tail_journal go_on(uint64_t taken = 0) const {
    auto result = open();
    result.restart(result.recover(taken).newest);
    return result;
  }

  std::vector<bytes> found(uint64_t taken = 0) const {
    std::vector<bytes> result;
    for (auto& x : open().recover(taken).batches)
      result.push_back(x);
    return result;
  }

  void patch(uint64_t offset, bytes_view with) const {
    file::open(path(), O_RDWR).write_at(offset, with);
  }

  bytes read(uint64_t offset, size_t size) const {
    bytes result(size);
    auto n = file::open(path(), O_RDONLY).read_at(offset, result);
    REQUIRE(n == size);
    return result;
  }

  static uint64_t place_of(uint64_t number) {
    return (number % blocks + 1) * block;
  }

  /// Makes a block blank, as if it had never been written.
  void unwrite(uint64_t number) const {
    patch(place_of(number), blank);
  }

  void flip(uint64_t offset, std::byte mask = std::byte{1}) const {
    auto x = read(offset, 1);
    x[0] ^= mask;
    patch(offset, x);
  }

  std::string why_not(uint64_t taken = 0, uint64_t id = ring) const {
    try {
      open(id).recover(taken);
    } catch (const storage_error& x) {
      CHECK(x.why().code == errc::storage_failed);
      return x.why().text;
    }
    return "no error";
  }
};

} // namespace

TEST_CASE_FIXTURE(fixture, "a journal returns the batches that were written") {
  CHECK(found().empty());
  std::vector<bytes> written;
  uint64_t used = 0;
  {
    auto journal = go_on();
    for (auto size : {size_t{0}, size_t{1}, capacity - 1, capacity,
                      capacity + 1, 3 * capacity, 3 * capacity + 1}) {
      written.push_back(content(size, size));
      journal.write(written.back());
      used += std::max<size_t>(1, (size + capacity - 1) / capacity);
      CHECK(journal.newest() == used);
      CHECK(journal.has_space_for((blocks - used) * capacity));
      CHECK_FALSE(journal.has_space_for((blocks - used) * capacity + 1));
    }
  }
  CHECK(found() == written);
  // The same from the middle; nothing after the end.
  CHECK(found(2) == std::vector<bytes>{written.begin() + 2, written.end()});
  CHECK(found(used).empty());
  CHECK(open().recover(0).newest == used);
  CHECK(open().size() == small_journal);
}

TEST_CASE_FIXTURE(fixture, "a journal wraps around at its end") {
  struct batch {
    uint64_t last;
    bytes written;
  };
  std::deque<batch> wanted;
  uint64_t released = 0;
  generator numbers{7};
  auto journal = go_on();
  while (journal.newest() < 12 * blocks) {
    auto size = numbers.below(6 * capacity);
    while (!journal.has_space_for(size)) {
      REQUIRE_FALSE(wanted.empty());
      released = wanted.front().last;
      wanted.pop_front();
      journal.release(released);
    }
    auto written = content(journal.newest(), size);
    journal.write(written);
    wanted.push_back({journal.newest(), written});
    if (numbers.one_in(8)) {
      CAPTURE(journal.newest());
      auto there = journal.recover(released);
      CHECK(there.newest == journal.newest());
      REQUIRE(there.batches.size() == wanted.size());
      for (size_t i = 0; i < wanted.size(); ++i) {
        CHECK(there.batches[i] == wanted[i].written);
      }
    }
  }
}

TEST_CASE_FIXTURE(
  fixture, "a journal accepts a batch if it is small and blocks are free") {
  auto journal = go_on();
  CHECK(journal.blocks() == blocks);
  CHECK(journal.can_hold(blocks / 4 * capacity));
  CHECK_FALSE(journal.can_hold(blocks / 4 * capacity + 1));
  for (uint64_t i = 0; i < blocks; ++i) {
    CHECK(journal.has_space_for(capacity));
    journal.write(content(i, 1));
  }
  CHECK_FALSE(journal.has_space_for(0));
  journal.release(2);
  CHECK(journal.has_space_for(2 * capacity));
  CHECK_FALSE(journal.has_space_for(2 * capacity + 1));
  journal.restart(blocks);
  CHECK(journal.has_space_for(blocks * capacity));
}

TEST_CASE_FIXTURE(fixture, "an incomplete batch is ignored") {
  constexpr uint64_t count = 3;
  uint64_t before = 0;
  for (uint64_t there = 0; there + 1 < 1u << count; ++there) {
    CAPTURE(there);
    go_on(before).write(content(1, count * capacity));
    for (uint64_t i = 0; i < count; ++i)
      if ((there >> i & 1) == 0)
        unwrite(before + 1 + i);
    auto result = open().recover(before);
    CHECK(result.batches.empty());
    // If any block was written, no number of the batch is reused.
    CHECK(result.newest == (there == 0 ? before : before + count));
    auto journal = open();
    journal.restart(result.newest);
    // The next batch follows it, and is found if the search starts there.
    journal.write(content(2, 10));
    CHECK(found(result.newest) == std::vector<bytes>{content(2, 10)});
    before = journal.newest();
  }
}

TEST_CASE_FIXTURE(fixture, "a block that was written in part is ignored") {
  go_on().write(content(1, capacity));
  auto was = read(place_of(1), block);
  for (size_t sector = 0; sector < block; sector += 512) {
    patch(place_of(1) + sector, bytes_view{blank}.subspan(sector, 512));
    CHECK(found().empty());
    patch(place_of(1), was);
    CHECK(found().size() == 1);
  }
}

TEST_CASE_FIXTURE(fixture,
                  "later writes never complete a batch that was torn") {
  constexpr size_t sector = 512;
  const auto stale = content(7, block - sector);
  // Each block gets its first sector, or the others, or both, or none.
  for (uint64_t arrived = 0; arrived < 15; ++arrived) {
    CAPTURE(arrived);
    auto taken = 4 * arrived;
    auto journal = open();
    journal.restart(taken);
    journal.write(content(1, capacity + 10));
    auto whole = read(place_of(taken + 1), 2 * block);
    for (uint64_t i : {0, 1}) {
      if ((arrived >> 2 * i & 1) == 0)
        patch(place_of(taken + 1 + i), bytes_view{blank}.first(sector));
      if ((arrived >> 2 * i & 2) == 0)
        patch(place_of(taken + 1 + i) + sector, stale);
    }
    auto left = open().recover(taken);
    REQUIRE(left.batches.empty());
    // Another batch may have the same bytes there, and be torn the other way.
    for (uint64_t i : {0, 1})
      patch(place_of(taken + 1 + i) + sector,
            bytes_view{whole}.subspan(i * block + sector, block - sector));
    CHECK(found(left.newest).empty());
  }
}

TEST_CASE_FIXTURE(fixture, "a torn block is not taken for a flipped bit") {
  go_on().write(content(1, 10));
  // Stale bytes happen to give the checksum that one flipped bit would give.
  patch(place_of(1) + 512, content(7, 512));
  auto torn = read(place_of(1), block);
  patch(place_of(1), view_of(crc32c(0, bytes_view{torn}.subspan(4))));
  flip(place_of(1) + 41);
  CHECK(found().empty());
}

TEST_CASE_FIXTURE(fixture, "damage before the last batch is an error") {
  {
    auto journal = go_on();
    for (auto i = 0; i < 4; ++i)
      journal.write(content(1, 2 * capacity));
  }
  generator numbers{3};
  for (uint64_t number = 1; number <= 8; ++number) {
    CAPTURE(number);
    auto where = place_of(number) + numbers.below(block);
    auto bit = static_cast<std::byte>(1u << numbers.below(7));
    // The checksum corrects one bit, but not two.
    flip(where, bit);
    CHECK(found().size() == 4);
    flip(where, bit << 1);
    auto mask = bit | bit << 1;
    auto first = (number - 1) / 2 * 2 + 1;
    if (first == 7) {
      // Damage in the last batch looks like an interrupted write.
      CHECK(found().size() == 3);
    } else {
      CHECK(
        contains(why_not(), "block " + std::to_string(first) + " is missing"));
    }
    // Blocks that are in LMDB already do not matter.
    CHECK(found(first + 1).size() == (8 - first) / 2);
    flip(where, mask);
  }
  CHECK(found().size() == 4);
}

TEST_CASE_FIXTURE(fixture, "blocks of another ring or position are not used") {
  go_on().write(content(1, 10));
  auto good = read(place_of(1), block);
  SUBCASE("another position") {
    unwrite(1);
    patch(place_of(2), good);
    CHECK(found().empty());
  }
  SUBCASE("another ring") {
    fs::remove(path());
    tail_journal::create(dir.path(), ring + 1, small_journal);
    patch(place_of(1), good);
    CHECK(contains(why_not(0, ring + 1), "block 1 is erased"));
  }
}

TEST_CASE_FIXTURE(fixture, "a missing, foreign or damaged journal is refused") {
  SUBCASE("missing") {
    fs::remove(path());
    CHECK(contains(why_not(), "journal: No such file"));
  }
  SUBCASE("the journal of another directory") {
    CHECK(contains(why_not(0, ring + 1), "belongs to another directory"));
  }
  SUBCASE("a damaged header") {
    for (uint64_t where = 0; where < 32; ++where) {
      CAPTURE(where);
      flip(where);
      CHECK(contains(why_not(), "header is invalid"));
      flip(where);
    }
  }
  SUBCASE("truncated") {
    for (auto size : {small_journal - 1, block, size_t{100}, size_t{0}}) {
      CAPTURE(size);
      fs::resize_file(path(), size);
      auto why = why_not();
      CHECK(
        (contains(why, "is truncated") || contains(why, "header is invalid")));
    }
  }
}

TEST_CASE("a new journal has real blocks before it gets its name") {
  fast_io io;
  hooked hook{io};
  temp_dir dir;
  // Left by a crash.
  { file::open(dir / "journal.new", O_RDWR | O_CREAT); }
  tail_journal::create(dir.path(), ring, small_journal + 100);
  CHECK_FALSE(fs::exists(dir / "journal.new"));
  auto made = file::open(dir / "journal", O_RDONLY);
  CHECK(made.size() == small_journal);
  CHECK(made.first_hole(0) == small_journal);
}

TEST_CASE_FIXTURE(fixture, "an erased end is damage, wherever it begins") {
  {
    auto journal = go_on();
    journal.write(content(1, 10));
    journal.write(content(2, 3 * capacity));
  }
  auto whole = read(0, small_journal);
  for (auto filler : {std::byte{0}, std::byte{0xff}})
    for (auto from = place_of(1); from < place_of(5); from += 512) {
      CAPTURE(from);
      patch(from, bytes(small_journal - from, filler));
      CHECK(contains(why_not(), "is erased"));
      patch(0, whole);
    }
  CHECK(found().size() == 2);
}

TEST_CASE_FIXTURE(fixture, "two unreadable batches are no interrupted write") {
  {
    auto journal = go_on();
    journal.write(content(1, 10));
    journal.write({});
  }
  for (uint64_t number : {1, 2})
    flip(place_of(number) + 100, std::byte{3});
  CHECK(contains(why_not(), "the later block 2 was written"));
}

TEST_CASE_FIXTURE(fixture, "a ring of zeros is read, and gets blank blocks") {
  go_on().write(content(1, 10));
  auto header = read(0, block);
  header[32] = std::byte{0};
  patch(0, header);
  patch(0, view_of(crc32c(0, bytes_view{header}.subspan(4))));
  patch(place_of(2), bytes(small_journal - place_of(2)));
  CHECK(found().size() == 1);
  go_on().mend();
  CHECK(found(1).empty());
  patch(place_of(2), bytes(block));
  CHECK(contains(why_not(1), "block 2 is erased"));
}
