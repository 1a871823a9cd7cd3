// Values of options in the forms in which people type and save them.

#include "kvnode/options/cli.hpp"
#include "kvnode/support/saved_text.hpp"
#include "kvnode/support/temporary_file.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <sstream>
#include <string>
#include <vector>

using namespace kvnode;
using namespace std::string_literals;
using kvnode::testing::as_saved;
using kvnode::testing::temporary_file;

namespace {

using words = std::vector<std::string>;

options parsed(const words& args) {
  auto result = parse_command_line(args);
  if (!result)
    FAIL(result.error().text);
  return *result;
}

} // namespace

TEST_CASE("a configuration file may be saved by any editor") {
  const auto text = "# a member\nid = 2\ncluster = a:1,b:2 # both\nport = 7\n"s;
  auto all = as_saved(text);
  all.emplace_back("# a member\n\tid\xc2\xa0=\xc2\xa0"
                   "2\ncluster = a:1, b:2 \nport = 7");
  for (auto& saved : all) {
    CAPTURE(saved);
    temporary_file file{saved};
    auto x = parsed({"--config", file.name()});
    CHECK(x.node.id == caf::raft::server_id{2});
    CHECK(x.node.members == words{"a:1", "b:2"});
    CHECK(x.http_port == 7);
  }
}

TEST_CASE("options accept other spellings of their values") {
  CHECK(parsed({"--log-level", "WARNING"}).level
        == caf::raft::log_level::warning);
  CHECK(parsed({"--log-level", "warn"}).level == caf::raft::log_level::warning);
  CHECK(parsed({"--dialect=CKite"}).ckite);
  CHECK(parsed({"--journal", "OFF"}).node.journal_bytes == 0);
  // From a file of shell variables that was saved on Windows.
  CHECK(parsed({"--port", "80\r"}).http_port == 80);
  CHECK(parsed({"--port", "0x50"}).http_port == 80);
  CHECK(parsed({"--port", "080"}).http_port == 80);
  CHECK(parsed({"--cluster", "a:1, b:2"}).node.members == words{"a:1", "b:2"});
  CHECK(parsed({"--cluster", "0.0.0.0:1"}).node.members == words{"0.0.0.0:1"});
  CHECK(parsed({"--listen", "0.0.0.0:1"}).node.listen == "0.0.0.0:1");
}

TEST_CASE("each option for a time or a size takes a unit") {
  std::string help;
  try {
    parse_command_line({"--help"}).value();
  } catch (const text_wanted& x) {
    help = x.what();
  }
  CHECK(help.find(" MS") == help.npos);
  CHECK(help.find(" BYTES") == help.npos);
  std::istringstream text{help};
  size_t tried = 0;
  for (std::string before, word; text >> word; before = word) {
    word = word.substr(0, word.find('='));
    if (!before.starts_with("--") || (word != "TIME" && word != "SIZE"))
      continue;
    ++tried;
    auto value = before == "--max-memory"  ? "1GiB"
                 : word == "SIZE"          ? "2MiB"
                 : before == "--heartbeat" ? "0.5s"
                                           : "1s";
    CAPTURE(before);
    parsed({"--backup-dir=b", "--archive-dir=a", before, value});
  }
  CHECK(tried >= 17);
  CHECK(parsed({"--max-data", "4GiB"}).max_data == 4ULL << 30);
  CHECK(parsed({"--history-age", "1h"}).history.age == std::chrono::hours(1));
  CHECK(parsed({"--history-age", "2000"}).history.age
        == std::chrono::seconds(2));
}

TEST_CASE("an error names the option, the value and what was expected") {
  struct {
    words line;
    const char* value;
    const char* expected;
  } table[] = {
    {{"--id", "0"}, "'0'", "from 1 to 1024"},
    {{"--id", "1025"}, "'1025'", "from 1 to 1024"},
    {{"--id", "18446744073709551616"}, "'18446744073709551616'", "1 to 1024"},
    {{"--port", "65536"}, "'65536'", "from 0 to 65535"},
    {{"--port", "http"}, "'http'", "from 0 to 65535"},
    {{"--port", ""}, "missing", "from 0 to 65535"},
    {{"--port="}, "no value", "default"},
    {{"--data-dir", ""}, "missing", "a directory"},
    {{"--data-dir", "--join"}, "--join", "a directory"},
    {{"--cluster-id", ""}, "missing", "16 hexadecimal digits"},
    {{"--cluster-id", "abc"}, "'abc'", "16 hexadecimal digits"},
    {{"--cluster", ""}, "missing", "HOST:PORT"},
    {{"--listen", ""}, "missing", "HOST:PORT"},
    {{"--listen", "0.0.0.0"}, "'0.0.0.0'", "HOST:PORT"},
    {{"--host", " "}, "missing", "0.0.0.0"},
    {{"--heartbeat", "1x"}, "'1x'", "from 1ms to 1d"},
    {{"--request-timeout", "0"}, "'0'", "from 1ms to 1d"},
    {{"--max-value", "1GiB"}, "'1GiB'", "from 1B to 64MiB"},
    {{"--backup-every", "24"}, "24 milliseconds", "24h"},
    {{"--archive-age", "604800"}, "604800 milliseconds", "604800s"},
    {{"--history-age", "1"}, "1 milliseconds", "1h"},
    {{"--config", ""}, "missing", "the name of a file"},
    {{"--log-level", "loud"}, "'loud'", "error, warning, info or debug"},
    {{"--dialect", "latin"}, "'latin'", "none or ckite"},
    {{"--journal", ""}, "missing", "on or off"},
  };
  for (auto& x : table) {
    auto result = parse_command_line(x.line);
    REQUIRE_FALSE(result);
    auto& text = result.error().text;
    CAPTURE(text);
    CHECK(text.find(x.line[0].substr(0, x.line[0].find('='))) != text.npos);
    CHECK(text.find(x.value) != text.npos);
    CHECK(text.find(x.expected) != text.npos);
    CHECK(text.find('\n') == text.npos);
  }
}

TEST_CASE("quotes do not become part of a path") {
  // As docker --env-file passes them, and as word processors write them.
  for (auto& value : {"\"/srv/a\""s, "'/srv/a'"s, "\u201c/srv/a\u201d"s,
                      "\u201e/srv/a\u201c"s, "/srv/a\""s, "\u2018/srv/a"s}) {
    CAPTURE(value);
    for (auto option :
         {"--data-dir", "--tokens", "--config", "--tls-cert", "--tls-ca"}) {
      auto result = parse_command_line({option, value});
      REQUIRE_FALSE(result);
      auto& text = result.error().text;
      CHECK(text.find(option) != text.npos);
      CHECK(text.find("quotation mark") != text.npos);
      CHECK(text.find('\n') == text.npos);
    }
  }
  temporary_file file{"data-dir = \u201c/srv/a\u201d\n"};
  CHECK_FALSE(parse_command_line({"--config", file.name()}));
  CHECK(parsed({"--data-dir", "/srv/o'neill"}).node.data_dir == "/srv/o'neill");
}

TEST_CASE("a file accepts names as on the command line") {
  temporary_file file{
    "# caf\xe9\nLog-Level = error\n--heartbeat=7\ndata_dir = a_B\n"};
  auto x = parsed({"--config", file.name()});
  CHECK(x.level == caf::raft::log_level::error);
  CHECK(x.group.heartbeat_interval == std::chrono::milliseconds(7));
  CHECK(x.node.data_dir == "a_B");
}

TEST_CASE("a file can contain lists and IPv6 addresses") {
  struct {
    const char* text;
    words members;
  } table[] = {
    {"cluster = [::1]:33130", {"[::1]:33130"}},
    {"cluster = [::1]:1, [::2]:2", {"[::1]:1", "[::2]:2"}},
    {"cluster = [::1]:1 [::2]:2", {"[::1]:1", "[::2]:2"}},
    {"cluster = a:1  http://b:2", {"a:1", "b:2"}},
    {"cluster = [[::1]:1, [::2]:2]", {"[::1]:1", "[::2]:2"}},
    {"cluster = ['a:1', \"[::2]:2\"]", {"a:1", "[::2]:2"}},
    {"cluster = [\n  \"a:1\",  # here\n; there\n  \"[::2]:2\",\n]",
     {"a:1", "[::2]:2"}},
    {"cluster = a:1\ncluster = b:2", {"a:1", "b:2"}},
    {"\"cluster\" = 'a:1,b:2'", {"a:1", "b:2"}},
  };
  for (auto& x : table) {
    CAPTURE(x.text);
    temporary_file file{x.text};
    CHECK(parsed({"--config", file.name()}).node.members == x.members);
  }
  temporary_file file{"[default]\nlisten=[::]:33130\nhost = [::1]\n"
                      "data-dir = '/my data'\nport = [7]\n"};
  auto x = parsed({"--config", file.name()});
  CHECK(x.node.listen == "[::]:33130");
  CHECK(x.node.data_dir == "/my data");
  CHECK(x.http_host == "::1");
  CHECK(x.http_port == 7);
}

TEST_CASE("a flag in a file may have a value") {
  struct {
    const char* text;
    bool joins;
  } table[] = {
    {"join", true},          {"join = true", true},
    {"join=on", true},       {"join = \"true\"", true},
    {"join = false", false}, {"join = no", false},
  };
  for (auto& x : table) {
    CAPTURE(x.text);
    temporary_file file{x.text};
    CHECK(parsed({"--config", file.name()}).node.join == x.joins);
  }
}

TEST_CASE("an error in a file names the number and the text of the line") {
  constexpr auto expected = "expected NAME = VALUE";
  struct {
    std::string line;
    const char* reason;
  } table[] = {
    {"data-dir = /srv/a#b", "cannot contain #"},
    {"data-dir = \"/srv/a # b\"", "cannot contain #"},
    {"data-dir = '/srv/a # b'", "cannot contain #"},
    {"data-dir = caf\xe9", "not UTF-8"},
    {"data-dir = my data", "quotes"},
    {"data-dir = /srv/a ; the large disk", "quotes"},
    {"data-dir = \"my data", "quotes"},
    {"data-dir = \"a\" \"b\"", "quotes"},
    {"data-dir = ''", "missing"},
    {"join =", "missing"},
    {"join = \"\"", "missing"},
    {"cluster = []", "missing"},
    {"cluster = [a:1, b:2", "no closing ]"},
    {"port: 1", expected},
    {"port,1", expected},
    {"port\t1", expected},
    {"port", expected},
    {"= 1", expected},
    {"[kvnode]", expected},
    {"prot = 1", "'prot'"},
    {"help = true", "'help'"},
    {"id = 2", "'id' is already set in line 2"},
  };
  for (auto& x : table) {
    temporary_file file{"; caf\xe9\nid = 1\nlog-level = info\n" + x.line};
    auto result = parse_command_line({"--config", file.name()});
    CAPTURE(x.line);
    REQUIRE_FALSE(result);
    auto& text = result.error().text;
    CAPTURE(text);
    CHECK(text.find("line 4") != text.npos);
    CHECK(text.find(x.line) != text.npos);
    CHECK(text.find(x.reason) != text.npos);
  }
}

TEST_CASE("an error does not repeat a file of secrets") {
  for (const auto* secret : {"hunter2", "a hunter2", "hunter2==", "hunter2=\n",
                             "PASSWORD=hunter2", "a=hunter2#", "hunter2\xe9"}) {
    temporary_file file{std::string{"# A comment.\n"} + secret};
    auto result = parse_command_line({"--config", file.name()});
    REQUIRE_FALSE(result);
    auto& text = result.error().text;
    CAPTURE(text);
    CHECK(text.find("line 2") != text.npos);
    CHECK(text.find("hunter2") == text.npos);
  }
}

TEST_CASE("an error does not repeat a secret in a later line") {
  for (const auto* secret :
       {"[default]\naccess_key = hunter2",
        "id = 1\ntls-key = -----BEGIN PRIVATE KEY----- hunter2",
        "id = 1\ntls-key = '-----BEGIN PRIVATE KEY----- hunter2'"}) {
    temporary_file file{secret};
    auto result = parse_command_line({"--config", file.name()});
    REQUIRE_FALSE(result);
    CHECK(result.error().text.find("hunter2") == std::string::npos);
  }
}
