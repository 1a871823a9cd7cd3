#include "caf/raft/testing/scenario/scenario.hpp"
#include "caf/raft/testing/scenario/scenario_file.hpp"
#include "test_file.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

// Runs all files of test/scenario/. With RAFT_REWRITE=1 the outputs in the
// files are replaced by the actual ones: review the difference like code.

using namespace caf::raft::testing;

namespace fs = std::filesystem;

namespace {

std::vector<fs::path> scenario_files() {
  std::vector<fs::path> result;
  fs::path dir{test_file("scenario")};
  for (auto& x : fs::recursive_directory_iterator{dir})
    if (x.path().extension() == ".txt")
      result.push_back(x.path());
  std::sort(result.begin(), result.end());
  return result;
}

std::string read(const fs::path& path) {
  std::ifstream in{path};
  std::ostringstream content;
  content << in.rdbuf();
  return content.str();
}

bool is_set(const char* variable) {
  auto* value = std::getenv(variable);
  return value != nullptr && *value != '\0' && *value != '0';
}

} // namespace

TEST_CASE("every scenario gives the output in its file") {
  auto files = scenario_files();
  CHECK(files.size() >= 12);
  for (auto& path : files) {
    SUBCASE(path.filename().c_str()) {
      auto expected = read(path);
      auto actual = run_scenario(expected);
      if (actual != expected && is_set("RAFT_REWRITE"))
        std::ofstream{path} << actual;
      else
        CHECK_MESSAGE(actual == expected, path.string(), "\n",
                      first_difference(expected, actual));
    }
  }
}

TEST_CASE("an invalid command ends a scenario with the reason") {
  auto fails = [](const std::string& command, const std::string& why) {
    CAPTURE(command);
    auto text = "cluster 1=(1) 2=(1) 3=(1)\n" + command + "\n----\n";
    CHECK_THROWS_WITH_AS(run_scenario(text), doctest::Contains(why.c_str()),
                         scenario_error);
  };
  fails("elect 1", "unknown command");
  fails("crash 4", "there is no member 4");
  fails("crash 1 pwoer", "unknown kind of crash: pwoer");
  fails("crash 1\ncrash 1", "member 1 is down");
  fails("crash 1\npropose 1 put a b", "member 1 is down");
  fails("crash 1\nread 1 a", "member 1 is down");
  fails("crash 1\nstall-disk 1", "member 1 is down");
  fails("crash 1\nheartbeat 1", "member 1 is down");
  fails("propose 1 nonsense", "the sample store accepts");
  fails("propose 1 get a", "`get` is a query");
  fails("read 1", "the sample store accepts");
  fails("group 7", "there is no group 7");
  fails("deliver 1->2 append_entris", "unknown message append_entris");
  fails("run reqest_vote", "unknown message reqest_vote");
  fails("pause 2 3", "unexpected argument 3");
  fails("cut 1->2 1->3", "unexpected argument 1->3");
  fails("drop 1->2 1->3", "only one link");
  fails("drop heartbeat append_entries", "only one kind");
  fails("partition 1 2 3", "two sides");
  fails("crash 2\nadvance 1s 2", "member 2 is down");
  fails("live", "an argument is missing");
  for (const auto* text : {"cluster 1=(2,1)\n", "cluster 1=(1) down=2\n"})
    CHECK_THROWS_AS(run_scenario(text), scenario_error);
}

TEST_CASE("scenarios may use the message names of the first release") {
  CHECK_NOTHROW(run_scenario("cluster 1=(1) 2=(1) 3=(1)\n"
                             "run farewell\nrun farewell_result\n----\n"));
}

TEST_CASE("the end of a scenario file is compared, too") {
  std::string text = "cluster 1=(1) 2=(1) 3=(1)\n----\n";
  auto whole = run_scenario(text);
  CHECK(run_scenario(whole) == whole);
  // Commands without a separator have no expected output, but an actual one.
  auto open = text + "\nelection-timeout 1\n";
  CHECK(run_scenario(open).size() > whole.size() + 30);
}

TEST_CASE("a scenario file may have CRLF") {
  auto whole = run_scenario("# a comment\n\ncluster 1=(1) 2=(1) 3=(1)\n----\n");
  std::string saved;
  for (auto c : whole)
    saved += c == '\n' ? std::string{"\r\n"} : std::string{c};
  CHECK(run_scenario(saved) == whole);
  CHECK(first_difference(saved, whole).empty());
}
