#include "backup_file/backup_file.hpp"
#include "kvnode/backup/backup_directory.hpp"
#include "kvnode/backup/mount_guard.hpp"
#include "kvnode/options/cli.hpp"

#include <doctest/doctest.h>

#include <stdlib.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

using namespace kvnode;
using namespace std::chrono_literals;

namespace {

namespace fs = std::filesystem;

constexpr raft::wall_time noon{1'769'860'800s};

struct directory_fixture {
  directory_fixture() {
    REQUIRE(mkdtemp(home.data()) != nullptr);
  }

  ~directory_fixture() {
    fs::remove_all(home);
  }

  backup_directory of(uint64_t cluster, uint64_t member) const {
    return {home, raft::cluster_id{cluster}, raft::server_id{member}};
  }

  static std::string save(const std::string& path, uint64_t revision = 1) {
    std::ofstream file{path};
    backup_file::writer{{.revision = revision}, [&](auto x) { file << x; }}
      .finish();
    return path;
  }

  std::string home = "/tmp/kvnode-test-XXXXXX";
};

raft::result_of<backup_schedule>
schedule_of(const std::vector<std::string>& args) {
  auto result = parse_command_line(args);
  if (!result)
    return result.error();
  return result->backups;
}

} // namespace

TEST_CASE("the next backup is due one interval after the last one") {
  CHECK(pause_after(noon, noon, 1h) == 1h);
  CHECK(pause_after(noon, noon + 50min, 1h) == 10min);
  CHECK(pause_after(noon, noon + 1h, 1h) == 0s);
  CHECK(pause_after(noon, noon + 9h, 1h) == 0s);
  CHECK(pause_after(noon + 9h, noon, 1h) == 0s);
}

TEST_CASE("failed backups are repeated soon, then less often") {
  CHECK(pause_after_failures(1, 1h) == 1s);
  CHECK(pause_after_failures(3, 1h) == 4s);
  CHECK(pause_after_failures(1000, 1h) == 256s);
  CHECK(pause_after_failures(1000, 10s) == 10s);
}

TEST_CASE("a member removes only its own oldest backups") {
  directory_fixture x;
  auto own = x.of(0xab, 1);
  CHECK(own.path_at(noon + 7ms)
        == x.home + "/20260131T120000.007Z-00000000000000ab-1.backup");
  auto old = noon - 9h;
  std::vector kept{x.save(own.path_at(noon)),
                   x.save(own.path_at(noon - 1h)),
                   x.save(own.path_at(old) + ".keep"),
                   x.save(x.of(0xab, 11).path_at(old)),
                   x.save(x.of(0xab, 11).path_at(old) + ".partial-100000"),
                   x.save(x.of(0xcd, 1).path_at(old)),
                   x.save(x.home + "/notes")};
  std::vector removed{x.save(own.path_at(old)),
                      x.save(own.path_at(old) + ".partial-100000"),
                      // The clock was wrong.
                      x.save(own.path_at(noon + 1000h))};
  own.prepare();
  CHECK(!own.remove_old(noon + 300us, 2));
  for (auto& path : kept)
    CHECK_MESSAGE(fs::exists(path), path);
  for (auto& path : removed)
    CHECK_MESSAGE(!fs::exists(path), path);
}

TEST_CASE("a directory that cannot be listed does not pass for a tidy one") {
  directory_fixture x;
  fs::remove_all(x.home);
  CHECK(x.of(1, 1).remove_old(noon, 2));
}

TEST_CASE("nothing is written below a file system that was unmounted") {
  auto is_mounted = false;
  mount_guard guard{[&](auto& x) { return is_mounted && x == "/no-disk"; }};
  auto check = [&] { guard.check("/no-disk/backups/"); };
  CHECK_NOTHROW(check());
  for (auto i = 0; i < 2; ++i) {
    is_mounted = true;
    CHECK_NOTHROW(check());
    is_mounted = false;
    CHECK_THROWS_AS(check(), std::runtime_error);
    CHECK_THROWS_AS(check(), std::runtime_error);
  }
}

TEST_CASE(
  "a directory may move to another disk before the old one is unmounted") {
  std::string mounted = "/old-disk";
  mount_guard guard{[&](auto& x) { return x == mounted || x == "/"; }};
  guard.check("/old-disk/backups");
  mounted = "/new-disk";
  // As if a link had changed.
  CHECK_NOTHROW(guard.check("/new-disk/backups"));
  mounted = "/old-disk";
  CHECK_THROWS_AS(guard.check("/new-disk/backups"), std::runtime_error);
}

TEST_CASE("a link on another file system does not hide an unmount") {
  directory_fixture x;
  auto home = fs::canonical(x.home);
  auto is_mounted = true;
  mount_guard guard{[&](auto& y) {
    return y == home / "var" || (is_mounted && y == home / "disk");
  }};
  auto check = [&] { guard.check(home / "var/link/member"); };
  fs::create_directories(home / "disk/backups");
  fs::create_directory(home / "var");
  fs::create_symlink("../disk/backups", home / "var/link");
  CHECK_NOTHROW(check());
  is_mounted = false;
  fs::remove(home / "disk/backups");
  CHECK_THROWS_AS(check(), std::runtime_error);
  fs::create_directory(home / "disk/backups");
  CHECK_THROWS_AS(check(), std::runtime_error);
}

TEST_CASE("a member finds its newest backup after a restart") {
  directory_fixture x;
  auto own = x.of(1, 1);
  CHECK(!own.newest(noon));
  x.save(own.path_at(noon - 3h), 3);
  x.save(own.path_at(noon - 2h), 4);
  x.save(x.of(1, 2).path_at(noon), 5);
  std::ofstream{own.path_at(noon - 1h)} << "damaged";
  auto found = own.newest(noon);
  REQUIRE(found);
  CHECK(found->time == noon - 2h);
  CHECK(found->revision == 4);
}

TEST_CASE("the options of backups are checked") {
  CHECK(schedule_of({})->directory == "");
  CHECK(schedule_of({"--backup-dir=b"})->every == 1h);
  CHECK(schedule_of({"--backup-dir=b", "--backup-keep=3"})->keep == 3);
  auto every = [](const std::string& x) {
    auto result = schedule_of({"--backup-dir=b", "--backup-every", x});
    return result ? result->every : 0ms;
  };
  CHECK(every("1500") == 1500ms);
  CHECK(every("30s") == 30s);
  CHECK(every("015m") == 15min);
  CHECK(every("2d") == 48h);
  for (auto* x : {"0", "0s", "h", "1,5h", "1440", "2592000", "1w", "366d",
                  "99999999999999999999"})
    CHECK_MESSAGE(every(x) == 0ms, x);
  CHECK(!schedule_of({"--backup-every=1h"}));
  CHECK(!schedule_of({"--backup-dir=b", "--backup-keep=0"}));
  CHECK(!schedule_of({"--backup-dir=./d", "--data-dir=d/"}));
  CHECK(!schedule_of({"--backup-dir=d/b", "--data-dir=d"}));
  CHECK(schedule_of({"--backup-dir=d-b", "--data-dir=d"}));
}

TEST_CASE("neither backups nor an archive may lie in the data directory") {
  directory_fixture x;
  fs::create_directory(x.home + "/data");
  fs::create_directory_symlink("data", x.home + "/link");
  auto data = "--data-dir=" + x.home + "/data";
  for (std::string option : {"--backup-dir=", "--archive-dir="}) {
    CHECK(!schedule_of({data, option + x.home + "/data/more"}));
    CHECK(!schedule_of({data, option + x.home + "/link/more"}));
    CHECK(schedule_of({data, option + x.home + "/more"}));
  }
}

TEST_CASE("backups that fail or do not come are a finding") {
  using namespace std::chrono_literals;
  auto code_of = [](const kvnode::backup_report& x) {
    auto found = kvnode::backup_finding(x);
    return found ? std::string{found->code} : "";
  };
  kvnode::backup_report report{.now = caf::raft::wall_time{2h}};
  CHECK(code_of(report) == "");
  report.schedule.directory = "saved";
  CHECK(code_of(report) == "backup_overdue");
  report.newest = kvnode::saved_backup{.time = caf::raft::wall_time{55min}};
  CHECK(code_of(report) == "");
  report.problem = "no space";
  CHECK(code_of(report) == "backups_fail");
}
