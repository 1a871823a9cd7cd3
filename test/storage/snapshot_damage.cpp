// Damaged snapshot files.

#include "storage/child.hpp"
#include "storage/io.hpp"
#include "storage/snapshots.hpp"
#include "storage/volatile_disk.hpp"

#include <doctest/doctest.h>

#include <sys/fsuid.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

using namespace caf::raft;
using namespace caf::raft::storage;
using namespace caf::raft::test;

namespace fs = std::filesystem;

namespace {

const std::map<char, std::string> words{{'k', "good"},
                                        {'r', "refused"},
                                        {'w', "wrong"},
                                        {'x', "that crashed"},
                                        {'h', "that hung"}};

const auto content = made_up_content(1, 2 * chunk_bytes + 9);

/// A directory with one snapshot.
struct sample {
  temp_dir dir;
  std::string path = dir / "snapshots/1-3-9.snapshot";
  file_image file;

  /// @param is_split The file is of 35a3175, and has two tables.
  explicit sample(bool is_split = false) {
    fast_io fast;
    hooked hook{fast};
    if (is_split)
      write_as_released(path, content, chunk_bytes + 100);
    else
      take_all(*open_snapshots(dir), 9, content);
    file = read_file(path);
  }

  /// Opens a store on another image of the file.
  /// @returns The outcome.
  char with(const file_image& image) const {
    fast_io fast;
    hooked hook{fast};
    fs::remove(path);
    write_file(path, image);
    auto store = open_snapshot_files(dir.path(), plain_codec());
    if (!store)
      return 'r';
    auto found = newest_content(**store);
    if (!found)
      return found.error().code == errc::storage_failed ? 'r' : 'w';
    auto head = (*(*store)->newest(group))->head();
    auto is_right = *found == content && head.is_same(head_of(9, content))
                    && head.members_index == index_t{2}
                    && *head.members == *voters({1, 2, 3});
    return is_right ? 'k' : 'w';
  }
};

} // namespace

TEST_CASE("a finished snapshot survives a power failure") {
  auto careless = false;
  SUBCASE("with its flushes") {
  }
  SUBCASE("this test notices a missing flush") {
    careless = true;
  }
  temp_dir dir;
  auto store = open_snapshots(dir);
  auto real = fs::canonical(dir.path()).string();
  auto path = real + "/snapshots/1.new";
  volatile_disk disk{{path}, 4096};
  disk.ignore_flushes = careless;
  disk.keep_renamed = true;
  {
    hooked hook{disk};
    take_all(*store, 9, content);
  }
  store.reset();
  sample copy;
  std::vector<file_image> left;
  generator numbers{7};
  for (size_t i = 0; i < repeats(100); ++i)
    left.push_back(disk.after_power_loss(numbers).at(path));
  outcomes result;
  run_cases(
    left.size(), [&](size_t i) { return copy.with(left[i]); }, result);
  MESSAGE("after a power loss: ", to_string(result, words));
  if (careless)
    CHECK(count(result, 'k') < left.size());
  else
    CHECK(count(result, 'k') == left.size());
}

TEST_CASE("a truncated snapshot is refused") {
  sample original;
  std::vector<size_t> sizes;
  for (size_t size = 0; size < original.file.size; size += 4096 * 7)
    sizes.push_back(size);
  for (size_t less : {1, 100, 4095, 4096})
    sizes.push_back(original.file.size - less);
  outcomes result;
  run_cases(
    sizes.size(),
    [&](size_t i) {
      auto cut = original.file;
      cut.size = sizes[i];
      cut.data.resize(std::min(cut.data.size(), cut.size));
      return original.with(cut);
    },
    result);
  MESSAGE("truncated: ", to_string(result, words));
  CHECK(count(result, 'r') == sizes.size());
}

TEST_CASE("a flipped bit of a snapshot never returns wrong data") {
  auto is_split = false;
  SUBCASE("in one table") {
  }
  SUBCASE("in two tables") {
    is_split = true;
  }
  sample original{is_split};
  generator numbers{3};
  std::vector<size_t> bits;
  // Only a few pages have anything but content.
  for (size_t i = 0; i < repeats(1200); ++i) {
    auto page = i % 4 == 0 ? numbers.below(2)
                           : numbers.below(original.file.data.size() / 4096);
    auto within = i % 2 == 0 ? numbers.below(200) : numbers.below(4096);
    bits.push_back((page * 4096 + within) * 8 + numbers.below(8));
  }
  outcomes result;
  run_cases(
    bits.size(),
    [&](size_t i) {
      auto damaged = original.file;
      damaged.data[bits[i] / 8] ^= static_cast<std::byte>(1 << bits[i] % 8);
      return original.with(damaged);
    },
    result);
  MESSAGE("flipped bits: ", to_string(result, words));
  CHECK(count(result, 'w') == 0);
  CHECK(count(result, 'h') == 0);
  CHECK(count(result, 'r') > bits.size() / 4);
}

TEST_CASE("a snapshot that the process may not open is not called damaged") {
  sample original;
  fs::permissions(original.dir.path(), fs::perms::all);
  fs::permissions(original.dir / "snapshots", fs::perms::all);
  fs::permissions(original.path, fs::perms::none);
  // Root may open any file. For other users, these calls do nothing.
  constexpr uid_t nobody = 65534;
  setfsuid(nobody);
  auto store = open_snapshot_files(original.dir.path(), plain_codec());
  setfsuid(geteuid());
  // That user may not even reach the directory.
  auto why = store ? (*store)->newest(group).error() : store.error();
  CHECK(why.text.find("Permission denied") != std::string::npos);
  CHECK(why.cause == failure_cause::other);
}

TEST_CASE("the error for a damaged snapshot says what to do") {
  sample original;
  auto damaged = original.file;
  auto chunk = chunk_of(content, 0);
  auto at = std::search(damaged.data.begin(), damaged.data.end(), chunk.begin(),
                        chunk.begin() + 64);
  REQUIRE(at != damaged.data.end());
  at[1000] ^= std::byte{1};
  write_file(original.path, damaged);
  auto store = open_snapshots(original.dir);
  REQUIRE(store->newest(group));
  auto found = newest_content(*store);
  REQUIRE_FALSE(found);
  CHECK(found.error().code == errc::storage_failed);
  auto contains = [&](const char* text) {
    return found.error().text.find(text) != std::string::npos;
  };
  CHECK(contains("1-3-9.snapshot is damaged: chunk 0 fails its checksum"));
  CHECK(contains("move the data directory away"));
  // If the newest snapshot cannot be opened, older ones are neither used nor
  // removed.
  damaged.size = 4096;
  damaged.data.resize(4096);
  fs::remove(original.path);
  write_file(original.path, damaged);
  write_file(original.dir / "snapshots/1-2-8.snapshot", original.file);
  store = open_snapshots(original.dir);
  auto newest = store->newest(group);
  REQUIRE_FALSE(newest);
  CHECK(newest.error().text.find("is truncated") != std::string::npos);
  CHECK(names_of_snapshots(original.dir).size() == 2);
}
