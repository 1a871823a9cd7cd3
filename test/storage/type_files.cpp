#include "caf/raft/storage/directory.hpp"

#include "counting_io.hpp"
#include "fixture.hpp"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>

using namespace caf::raft;

namespace {

struct typed_directory {
  /// @returns The refusal; empty if there is none.
  std::string start(const std::string& commands, bool has_data = true) {
    auto types = commands.empty() ? "" : "machine m\n commands\n" + commands;
    auto result = storage::keep_types(dir / ".", group_id{7}, types, has_data);
    return result ? "" : result.error().text;
  }

  test::temp_dir dir;
};

} // namespace

TEST_CASE_FIXTURE(typed_directory, "data without a description gets one") {
  CHECK(start("  integer a\n").empty());
  CHECK(start("  integer a\n  string b\n").empty());
  CHECK(start("  integer a\n").empty());
  for (auto i = 0; i < 2; ++i) {
    auto refusal = start("  integer a\n  double b\n");
    CHECK(refusal.find("7.types") != std::string::npos);
    CHECK(refusal.find("command 2 (`b`) is `string`") != std::string::npos);
  }
}

TEST_CASE_FIXTURE(typed_directory, "without data, types may change freely") {
  CHECK(start("  integer a\n").empty());
  CHECK(start("  double a\n", false).empty());
  CHECK_FALSE(start("  integer a\n").empty());
}

TEST_CASE_FIXTURE(typed_directory, "a start without the check forgets types") {
  CHECK(start("  integer a\n").empty());
  CHECK(start("").empty());
  CHECK(start("  double a\n").empty());
}

TEST_CASE_FIXTURE(typed_directory, "a full disk does not prevent the start") {
  std::filesystem::create_symlink("/dev/full", dir / "7.types.new");
  CHECK(start("  integer a\n").empty());
  CHECK_FALSE(std::filesystem::exists(dir / "7.types"));
}

TEST_CASE_FIXTURE(typed_directory, "a damaged description is refused") {
  std::ofstream{dir / "7.types"} << "machine m\n comm";
  CHECK(start("  integer a\n").find("damaged") != std::string::npos);
}

TEST_CASE_FIXTURE(typed_directory, "a version stays as it is, and the next one "
                                   "may have another state") {
  std::string first = "  integer a\n state\n  integer\n";
  std::string second = "version 2\nmachine m\n commands\n  integer a\n";
  auto refuses = [&](const std::string& types, const char* reason) {
    return start(types).find(reason) != std::string::npos;
  };
  CHECK(start(first).empty());
  CHECK(refuses("  integer a\n  string b\n state\n  integer\n" + second,
                "only this program has command 2 (`b`). A version must stay"));
  CHECK(refuses("  integer a\n state\n  string\n" + second,
                "the state is `integer` there, but `string`"));
  CHECK(
    refuses(first + "version 2\nmachine m\n commands\n  double a\n",
            "with version 2 in this program and version 1 there, command 1"));
  CHECK(start(first + second + " state\n  string\n").empty());
  CHECK(refuses(first + second + " state\n  double\n",
                "version 2 there, the state is `string`"));
  // The way back, before the group has switched.
  CHECK(start(first).empty());
  CHECK(start(first + second + " state\n  double\n").empty());
}

TEST_CASE_FIXTURE(typed_directory, "groups with the same types share a file") {
  auto keep = [&](uint64_t id, const std::string& commands) {
    return storage::keep_types(dir.path(), group_id{id},
                               "machine m\n commands\n" + commands, true,
                               group_id{7});
  };
  CHECK(start("  integer a\n").empty());
  {
    test::flush_recorder flushes;
    test::hooked hook{flushes};
    CHECK(keep(8, "  integer a\n"));
    CHECK(flushes.paths.empty());
  }
  CHECK(std::filesystem::equivalent(dir / "7.types", dir / "8.types"));
  CHECK(keep(9, "  double a\n"));
  CHECK_FALSE(keep(9, "  integer a\n"));
  // A change for one group leaves the other alone.
  CHECK(start("  integer a\n  string b\n").empty());
  CHECK(keep(8, "  integer a\n  double b\n"));
  CHECK_FALSE(start("  integer a\n  double b\n").empty());
}

TEST_CASE_FIXTURE(typed_directory, "a group gets a file of its own if that of "
                                   "its twin cannot be read") {
  std::filesystem::create_directory(dir / "7.types");
  CHECK(storage::keep_types(dir.path(), group_id{8}, "machine m\n", false,
                            group_id{7}));
  CHECK(std::filesystem::is_regular_file(dir / "8.types"));
}

TEST_CASE_FIXTURE(typed_directory, "a full disk refuses only changed types") {
  auto fill = [&] {
    std::filesystem::create_symlink("/dev/full", dir / "7.types.new");
  };
  SUBCASE("without a description") {
    fill();
    CHECK(start("  integer a\n").empty());
  }
  SUBCASE("with one") {
    REQUIRE(start("  integer a\n").empty());
    fill();
    CHECK(start("  integer a\n").empty());
    CHECK_FALSE(start("  integer a\n  string b\n").empty());
  }
}
