// Copy-on-write file systems: what the store asks of them.

#include "caf/raft/storage/file.hpp"

#include "caf/raft/storage/lmdb.hpp"
#include "storage/child.hpp"
#include "storage/fixture.hpp"
#include "storage/io.hpp"

#include <doctest/doctest.h>

#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <linux/fs.h>
#include <linux/magic.h>
#include <set>
#include <sys/stat.h>
#include <unistd.h>

using namespace caf::raft;
using namespace caf::raft::storage;
using namespace caf::raft::test;

namespace fs = std::filesystem;

namespace {

/// Pretends that all files are on btrfs, and records which ones are to be
/// overwritten in place.
struct btrfs : fast_io {
  long file_system(int) override {
    return BTRFS_SUPER_MAGIC;
  }

  int attributes(int fd) override {
    return in_place.contains(inode_of(fd)) ? FS_NOCOW_FL : FS_COMPR_FL;
  }

  int set_attributes(int fd, int to) override {
    auto path = path_of(fd);
    // btrfs ignores the attribute if the file has content, and refuses it
    // together with compression.
    CHECK(fs::is_empty(path));
    CHECK(to == FS_NOCOW_FL);
    names.insert(fs::path{path}.filename().string());
    in_place.insert(inode_of(fd));
    return 0;
  }

  static ino_t inode_of(int fd) {
    struct stat info {};
    fstat(fd, &info);
    return info.st_ino;
  }

  std::set<std::string> names;
  std::set<ino_t> in_place;
};

/// A disk without a free block.
struct full_disk : fast_io {
  ssize_t write(int, std::span<const std::byte>, off_t) override {
    return errno = ENOSPC, -1;
  }
};

} // namespace

TEST_CASE("on btrfs a new log and its journal are overwritten in place") {
  temp_dir dir;
  auto settings = with_journal(settings_for(dir.path()));
  btrfs io;
  hooked hook{io};
  open_store(settings);
  CHECK(io.names
        == std::set<std::string>{"journal.new", "lock.mdb.new", "log.new"});
  io.names.clear();
  open_store(settings);
  CHECK(io.names.empty());
}

TEST_CASE("a lock file that btrfs copies is replaced unless it is in use") {
  temp_dir dir;
  auto settings = settings_for(dir.path());
  open_store(settings);
  child tool{[&](int out) {
    auto env = open_as_tool(dir, MDB_RDONLY);
    if (write(out, "x", 1) == 1)
      child::wait();
  }};
  REQUIRE(tool.read() == 'x');
  btrfs io;
  hooked hook{io};
  open_store(settings);
  CHECK(io.names.empty());
  tool.kill();
  tool.join();
  open_store(settings);
  CHECK(io.names == std::set<std::string>{"lock.mdb.new"});
}

TEST_CASE("the lock file has all its blocks before LMDB maps it") {
  temp_dir dir;
  prepare_lock_file(dir.path());
  struct stat info;
  REQUIRE(stat((dir / "lock.mdb").c_str(), &info) == 0);
  CHECK(info.st_size >= 8192);
  CHECK(info.st_blocks * 512 >= info.st_size);
  // An existing lock file may be in use.
  prepare_lock_file(dir.path());
  struct stat later;
  REQUIRE(stat((dir / "lock.mdb").c_str(), &later) == 0);
  CHECK(later.st_ino == info.st_ino);
}

TEST_CASE("a full disk without a lock file is an error, not a crash") {
  temp_dir dir;
  auto settings = settings_for(dir.path());
  open_store(settings);
  fs::remove(dir / "log/lock.mdb");
  {
    full_disk io;
    hooked hook{io};
    CHECK(why_not(settings).code == errc::no_space);
  }
  open_store(settings);
}
