#include "backup_file/backup_file.hpp"
#include "kvnode/support/store_fixture.hpp"
#include "kvnode/support/temporary_file.hpp"
#include "test_file.hpp"
#include <caf/raft/backup/new_file.hpp>

#include <openssl/sha.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <random>
#include <string>

using namespace kvnode;
using namespace kvnode::testing;

namespace {

constexpr backup_file::summary about{.cluster = 0xfedcba9876543210,
                                     .member = 2,
                                     .index = (uint64_t{1} << 48) + 9,
                                     .revision = (uint64_t{1} << 48) + 7,
                                     .time = 1'769'903'940'123'456,
                                     .keys = 3};

std::string noise(size_t size) {
  std::mt19937 random{1};
  std::string result(size, '\0');
  for (auto& x : result)
    x = static_cast<char>(random());
  return result;
}

std::string file_of(std::string_view content) {
  std::string result;
  backup_file::writer to{about, [&](std::string_view x) { result += x; }};
  to.write(content.substr(0, content.size() / 2));
  to.write(content.substr(content.size() / 2));
  to.finish();
  return result;
}

std::string content_of(std::string_view file, size_t piece = whole) {
  std::string result;
  backup_file::reader from{[&](std::string_view x) { result += x; }};
  for (size_t i = 0; i < file.size(); i += piece)
    from.write(file.substr(i, piece));
  CHECK(from.finish() == about);
  return result;
}

/// Returns why a file is refused; nothing if it is not.
std::string problem_of(std::string_view file) {
  try {
    backup_file::reader from{nullptr};
    from.write(file);
    from.finish();
    return {};
  } catch (const backup_file::unreadable& ex) {
    return ex.what();
  }
}

std::string text_in(const std::string& path) {
  std::ifstream in{path};
  return {std::istreambuf_iterator<char>{in}, {}};
}

backup_file::summary load_golden(const std::string& name, store_fixture& to) {
  auto loader = to.store.loader();
  auto result
    = backup_file::read(test_file("kvnode/data/" + name),
                        [&](auto x) { loader->write(raft::as_bytes(x)); });
  loader->finish();
  return result;
}

} // namespace

TEST_CASE("a backup gives its content back, in pieces of any size") {
  for (auto& content :
       {std::string{}, noise(1), noise(300'000), std::string(1 << 20, 'x')})
    for (size_t piece : {size_t{7}, size_t{4096}, size_t{whole}})
      CHECK((content_of(file_of(content), piece) == content));
  CHECK(file_of(std::string(1 << 20, 'x')).size() < 1024);
}

TEST_CASE("a backup of any size ends as etcdctl expects") {
  for (size_t size = 0; size < 530; ++size) {
    auto file = file_of(noise(size));
    REQUIRE(file.size() % 512 == 32);
    unsigned char hash[32];
    SHA256(reinterpret_cast<const unsigned char*>(file.data()),
           file.size() - 32, hash);
    REQUIRE(file.ends_with({reinterpret_cast<const char*>(hash), 32}));
    REQUIRE(problem_of(file) == "");
  }
}

TEST_CASE("each flipped bit, missing end and added byte is found") {
  auto file = file_of(noise(100) + std::string(1000, 'x'));
  for (size_t i = 0; i < file.size(); ++i) {
    CAPTURE(i);
    REQUIRE(problem_of(file.substr(0, i)) != "");
    for (int bit = 0; bit < 8; ++bit) {
      auto damaged = file;
      damaged[i] = static_cast<char>(damaged[i] ^ (1 << bit));
      REQUIRE(problem_of(damaged) != "");
    }
  }
  CHECK(problem_of(file + '\0').ends_with("after the end of the backup"));
  CHECK(problem_of(file.substr(0, 100)) == "the backup is cut short");
  CHECK(problem_of("") == "the file is empty");
  CHECK(problem_of("{}") == "the file is not a backup of kvnode");
  file[16] = 2;
  CHECK(problem_of(file).find("newer kvnode") != std::string::npos);
  CHECK_THROWS_AS(backup_file::read("/", nullptr), backup_file::unreadable);
}

TEST_CASE("times are printed in UTC") {
  CHECK(backup_file::time_text(about.time) == "2026-01-31T23:59:00Z");
}

// These files must never change.
TEST_CASE("backups of the first format stay readable") {
  store_fixture x{false};
  SUBCASE("with version 1 of the store") {
    auto found = load_golden("store_1.backup", x);
    CHECK(found.keys == 2);
    x.last = index_t{found.index};
    x.upgrade();
    CHECK(x.dump() == "a=1(4,4,1) b=22(2,2,1) ");
  }
  SUBCASE("with version 2") {
    auto found = load_golden("store_2.backup", x);
    CHECK(found
          == backup_file::summary{.cluster = 0x9f8d0694e9164223,
                                  .member = 1,
                                  .index = 10,
                                  .revision = 10,
                                  .time = 1798275697742042,
                                  .keys = 2});
    CHECK(x.dump() == "a=2(5,7,2) leased=v(10,10,1)@6272664136201601 ");
    CHECK(x.dump(6) == "a=1(5,5,1) gone=x(6,6,1) ");
    CHECK(x.ask(list_leases{}).leases.at(0).granted_seconds == 3600);
  }
}

TEST_CASE("a new file replaces the old one only when it is committed") {
  namespace fs = std::filesystem;
  temporary_file old{"old"};
  {
    caf::raft::in_backup::new_file dropped{old.name()};
    dropped.write("dropped");
  }
  caf::raft::in_backup::new_file file{old.name()};
  file.write("ne");
  file.write("w");
  CHECK(text_in(old.name()) == "old");
  file.commit();
  CHECK(text_in(old.name()) == "new");
  CHECK(fs::status(old.name()).permissions()
        == (fs::perms::owner_read | fs::perms::owner_write));
  CHECK_THROWS(caf::raft::in_backup::new_file{old.name() + "/below"});
  CHECK_THROWS(
    caf::raft::in_backup::new_file{fs::path{old.name()}.parent_path()});
}
