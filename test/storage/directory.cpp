#include "caf/raft/storage/directory.hpp"

#include "caf/raft/storage/storage_error.hpp"
#include "storage/child.hpp"
#include "storage/counting_io.hpp"
#include "storage/fixture.hpp"

#include <doctest/doctest.h>

#include <fcntl.h>
#include <filesystem>
#include <optional>
#include <sys/stat.h>
#include <unistd.h>

using namespace caf::raft;
using namespace caf::raft::storage;
using namespace caf::raft::test;

namespace fs = std::filesystem;

namespace {

failure why_no_directory(const std::string& path) {
  try {
    auto result = directory::open(path);
  } catch (const storage_error& x) {
    return x.why();
  }
  FAIL("the directory was opened");
  return {};
}

} // namespace

TEST_CASE("a directory is created with the missing ones above it") {
  temp_dir tmp;
  auto dir = directory::open(tmp / "a/b/c");
  CHECK(fs::is_directory(tmp / "a/b/c"));
  CHECK(dir.path() == fs::canonical(tmp / "a/b/c").string());
}

TEST_CASE("a directory is made durable with all above it") {
  temp_dir tmp;
  auto dir = directory::open(tmp / "a/b");
  flush_recorder flushes;
  {
    hooked hook{flushes};
    dir.make_durable();
  }
  auto top = fs::canonical(tmp.path());
  CHECK(flushes.first(dir.path()) > 0);
  CHECK(flushes.first((top / "a").string()) > 0);
  CHECK(flushes.first(top.string()) > 0);
}

TEST_CASE("a directory cannot be opened twice in one process") {
  temp_dir tmp;
  auto dir = std::make_optional(directory::open(tmp.path()));
  auto why = why_no_directory(tmp.path());
  CHECK(why.code == errc::storage_failed);
  CHECK(why.text == "it is already in use by this process");
  fs::create_directory_symlink(tmp.path(), tmp / "link");
  CHECK(why_no_directory(tmp / "link").text == why.text);
  dir.reset();
  CHECK_NOTHROW(directory::open(tmp.path()));
}

TEST_CASE("a directory cannot be opened by two processes") {
  temp_dir tmp;
  child other{[&](int out) {
    auto dir = directory::open(tmp.path());
    if (write(out, "x", 1) == 1)
      child::wait();
  }};
  REQUIRE(other.read() == 'x');
  CHECK(why_no_directory(tmp.path()).text == "it is in use by another process");
  fs::remove(tmp / "LOCK");
  CHECK(why_no_directory(tmp.path()).text == "it is in use by another process");
  CHECK(is_open_elsewhere(tmp.path()));
  other.kill();
  other.join();
  CHECK(!is_open_elsewhere(tmp.path()));
  CHECK_NOTHROW(directory::open(tmp.path()));
}

TEST_CASE("a forked process does not hold its parent's directory") {
  temp_dir tmp;
  auto dir = std::make_optional(directory::open(tmp.path()));
  child other{[&](int out) {
    auto text = why_no_directory(tmp.path()).text;
    auto refused = text.find("in use by another process") != text.npos;
    if (write(out, refused ? "y" : "n", 1) == 1)
      child::wait();
  }};
  CHECK(other.read() == 'y');
  // The child still has the descriptor, but not the lock.
  dir.reset();
  CHECK_NOTHROW(directory::open(tmp.path()));
}

TEST_CASE("a directory that cannot be created is an error with a reason") {
  temp_dir tmp;
  CHECK(why_no_directory("").code == errc::invalid_argument);
  { file::open(tmp / "file", O_CREAT | O_RDWR); }
  CHECK(why_no_directory(tmp / "file").text.starts_with("cannot create it"));
  fs::create_directory_symlink("unmounted", tmp / "link");
  for (const auto* x : {"link", "link/", "link/data"})
    CHECK(why_no_directory(tmp / x).text.find("link is a link to nothing")
          != std::string::npos);
}

TEST_CASE("a directory without write permission is an error that says so") {
  temp_dir tmp;
  chmod(tmp.path().c_str(), 0555);
  child other{[&](int out) {
    // Root may write everywhere.
    constexpr uid_t nobody = 65534;
    if (geteuid() == 0 && setuid(nobody) != 0)
      _exit(1);
    auto text = why_no_directory(tmp.path()).text;
    auto says_so = text.ends_with("LOCK: Permission denied");
    if (write(out, says_so ? "y" : "n", 1) != 1)
      _exit(1);
  }};
  CHECK(other.read() == 'y');
}
