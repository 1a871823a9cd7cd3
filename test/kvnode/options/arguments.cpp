#include "kvnode/options/arguments.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <string>
#include <vector>

using namespace kvnode;
using namespace std::chrono_literals;

namespace {

struct small_command {
  std::vector<std::string> files;
  std::chrono::milliseconds wait = 90s;
  int tries = 0;
  bool is_quick = false;
  std::vector<std::string> tags{"usual"};

  /// Returns the help or the complaint, if there is one.
  std::string read(const argument_list& args) {
    auto as_it_is = [](const std::string& x) { return x; };
    option_rows rows{
      {"FILE", each_text(files, ""), "What to read"},
      {"--wait", time_between(wait, 1ms, 1h), "How long"},
      {"--tries", number_between(tries, 1, 9), "How often [no limit]"},
      {"--tags", list_of(tags, "TAG", "tags", as_it_is), "Which"},
      {.name = "--quick",
       .value = flag_for(is_quick),
       .help = "At once",
       .excludes = {"--wait"}},
    };
    try {
      read_arguments({"kvnode small", "Reads", rows}, args);
    } catch (const std::runtime_error& x) {
      return x.what();
    }
    return {};
  }
};

} // namespace

TEST_CASE("a row sets its variable only if its option is given") {
  small_command x;
  CHECK(x.read({"a", "--tries=3", "b", "--quick"}) == "");
  CHECK(x.files == argument_list{"a", "b"});
  CHECK(x.tries == 3);
  CHECK(x.is_quick);
  CHECK(x.wait == 90s);
  CHECK(x.tags == argument_list{"usual"});
}

TEST_CASE("a list replaces its default, and takes one word at each use") {
  small_command x;
  CHECK(x.read({"--tags", "a, b", "file", "--tags", "c,"}) == "");
  CHECK(x.tags == argument_list{"a", "b", "c", ""});
  CHECK(x.files == argument_list{"file"});
}

TEST_CASE("the help shows the variable's value unless the row has a default") {
  auto help = small_command{}.read({"--help"});
  CHECK(help.find("--wait TIME=90s ") != help.npos);
  CHECK(help.find("--tries N ") != help.npos);
  CHECK(small_command{}.read({"--tries=0", "--help"}) == help);
}

TEST_CASE("a mistake is one line that names its option") {
  struct row {
    argument_list args;
    std::string name;
  };
  for (auto& x : std::vector<row>{
         {{}, "FILE"},
         {{"a", "--tries", "1\n0"}, "--tries"},
         {{"a", "--tries=1", "--tries=2"}, "--tries"},
         {{"a", "--wait", "--tries", "1"}, "--wait"},
         {{"a", "--tags=", "b"}, "--tags"},
         {{"a", "--wait=1s", "--quick"}, "--quick"},
         {{"a", "--config=x"}, "--config"},
       }) {
    auto text = small_command{}.read(x.args);
    CHECK_MESSAGE(text.find(x.name) != text.npos, x.name);
    CHECK(text.find('\n') == text.npos);
  }
}
