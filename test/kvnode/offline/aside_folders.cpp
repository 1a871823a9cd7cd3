#include "kvnode/offline/aside_folders.hpp"

#include "kvnode/support/archive_fixture.hpp"

#include <doctest/doctest.h>

#include <filesystem>

using namespace kvnode;

namespace fs = std::filesystem;

TEST_CASE("a folder that cannot be examined is not passed over") {
  testing::archive_home home;
  auto folder = fs::path{home.path} / "damaged-1";
  fs::create_directories(folder);
  CHECK(unused_folders({home.path}).size() == 1);
  fs::remove(folder);
  CHECK(unused_folders({folder}).empty());
  fs::create_symlink(folder, folder);
  CHECK_THROWS_AS(unused_folders({home.path}), fs::filesystem_error);
}
