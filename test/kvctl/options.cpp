#include "kvctl/options.hpp"

#include "kvctl/support/replies.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace kvctl;
using kvctl::testing::parsed;
using namespace std::chrono_literals;

namespace {

using words = std::vector<std::string>;
using source = value_source::kind_t;

std::string refused(const words& args, std::string_view usual = {}) {
  auto result = parse_command_line(args, usual);
  auto* error = std::get_if<usage_error>(&result);
  return error != nullptr ? error->text : "";
}

std::string told(const words& args) {
  auto result = parse_command_line(args, {});
  auto* text = std::get_if<text_wanted>(&result);
  return text != nullptr ? text->text : "";
}

std::string endpoints_of(const options& opts) {
  std::string result;
  for (auto& x : opts.endpoints)
    result += to_string(x) + " ";
  return result;
}

} // namespace

TEST_CASE("the defaults ask a member on this machine at kvnode's port") {
  auto x = parsed({"get", "a"});
  CHECK(x.command == command_t::get);
  CHECK(x.subject == "a");
  CHECK(endpoints_of(x) == "127.0.0.1:9121 ");
  CHECK(x.timeout == 10s);
  CHECK(x.consistency == "linearizable");
  CHECK_FALSE(x.json);
}

TEST_CASE("the scheme of an endpoint says whether it wants TLS") {
  auto x = parsed({"get", "a", "--endpoints",
                   "https://db1:1,http://db2:2,db3,https://[::1]"});
  REQUIRE(x.endpoints.size() == 4);
  CHECK(x.endpoints[0] == endpoint{"db1", 1, true});
  CHECK(x.endpoints[1] == endpoint{"db2", 2, false});
  CHECK(x.endpoints[2] == endpoint{"db3", 9121, false});
  CHECK(x.endpoints[3] == endpoint{"::1", 9121, true});
  x = parsed({"--tls-ca", "ca.crt", "--token-file=t", "get", "a"},
             "https://db1");
  CHECK(x.tls.authority == "ca.crt");
  CHECK(x.token_file == "t");
  // Otherwise the token would be sent without encryption.
  for (auto option : {"--tls-ca", "--tls-cert", "--tls-key"})
    CHECK(refused({"get", "a", option, "file"}, "db1,http://db2")
            .starts_with("--endpoints: the --tls options need https://"));
}

TEST_CASE("each command is recognized") {
  const std::vector<std::pair<words, command_t>> all{
    {{"get", "a"}, command_t::get},
    {{"put", "a", "b"}, command_t::put},
    {{"del", "a"}, command_t::del},
    {{"list"}, command_t::list},
    {{"list", "a"}, command_t::list},
    {{"member", "list"}, command_t::member_list},
    {{"member", "add", "a:1"}, command_t::member_add},
    {{"member", "remove", "4"}, command_t::member_remove},
    {{"member", "remove", "[::1]:9024"}, command_t::member_remove},
    {{"member", "promote", "4"}, command_t::member_promote},
    {{"leader"}, command_t::leader},
    {{"leader", "move"}, command_t::leader_move},
    {{"leader", "move", "2"}, command_t::leader_move},
    {{"status"}, command_t::status},
    {{"explain"}, command_t::explain},
    {{"health"}, command_t::health},
    {{"set", "a", "b"}, command_t::put},
    {{"rm", "a"}, command_t::del},
    {{"delete", "a"}, command_t::del},
    {{"ls"}, command_t::list},
    {{"members"}, command_t::member_list},
    {{"members", "ls"}, command_t::member_list},
    {{"member", "rm", "4"}, command_t::member_remove},
    {{"member", "del", "4"}, command_t::member_remove},
    {{"endpoint", "health"}, command_t::health},
    {{"endpoint", "status"}, command_t::status},
  };
  for (auto& x : all) {
    CAPTURE(x.first.back());
    CHECK(parsed(x.first).command == x.second);
  }
}

TEST_CASE("common options may come before and after the command") {
  for (auto& args : {words{"--json", "--timeout", "500", "get", "a"},
                     words{"get", "--json", "a", "--timeout=500"}}) {
    auto x = parsed(args);
    CHECK(x.json);
    CHECK(x.timeout == 500ms);
    CHECK(x.subject == "a");
  }
}

TEST_CASE("endpoints come from the option, else from the environment") {
  auto usual = "http://a:1/, b, [::1]:3";
  CHECK(endpoints_of(parsed({"status"}, usual)) == "a:1 b:9121 [::1]:3 ");
  CHECK(endpoints_of(parsed({"status", "--endpoints", "c:4"}, usual))
        == "c:4 ");
  CHECK(parsed({"status"}, "[::1]:3").endpoints.front().host == "::1");
  for (auto bad : {"a:0", "a:65536", "a:x", "a:", ":1", "a,,b", "a,", "::1",
                   "ftp://a:1", "a/b", "a b"}) {
    CAPTURE(bad);
    CHECK(refused({"status"}, bad).starts_with("KVCTL_ENDPOINTS: '"));
    CHECK(refused({"status", "--endpoints", bad}).starts_with("--endpoints: "));
  }
}

TEST_CASE("a value comes from the command line, a file or stdin") {
  auto value = [](const words& args) { return parsed(args).value; };
  CHECK(value({"put", "a", "b"}) == value_source{source::text, "b"});
  CHECK(value({"put", "a", ""}) == value_source{source::text, ""});
  CHECK(value({"put", "a", "-5"}) == value_source{source::text, "-5"});
  CHECK(value({"put", "a", "[1,2]"}) == value_source{source::text, "[1,2]"});
  CHECK(value({"put", "a", "-"}) == value_source{source::standard_input, ""});
  CHECK(value({"put", "a", "-f", "-"})
        == value_source{source::standard_input, ""});
  CHECK(value({"put", "a", "-f", "b"}) == value_source{source::file, "b"});
  CHECK(value({"put", "-f", "b", "a"}) == value_source{source::file, "b"});
  CHECK(refused({"put", "a", "b", "-f", "c"}) != "");
}

TEST_CASE("an unset variable in a change is refused") {
  for (auto& args :
       {words{"put", "a"}, words{"put", "--", "a"},
        words{"put", "a", "--create"}, words{"put", "a", "--if-version", "7"}})
    CHECK(refused(args).starts_with("VALUE is missing"));
  CHECK(refused({"put", "a", "-f"}) != "");
  CHECK(refused({"leader", "move", ""}).starts_with("ID: "));
}

TEST_CASE("after -- any key and value stands for itself") {
  for (std::string text :
       {"--json", "-", "--", "-f", "get", "--a=", "--prefix=a", "a"}) {
    CAPTURE(text);
    auto x = parsed({"put", "--json", "--", text, text});
    CHECK(x.subject == text);
    CHECK(x.value == value_source{source::text, text});
    CHECK(parsed({"get", "--", text}).subject == text);
  }
}

TEST_CASE("keys may have the names of commands") {
  for (std::string name :
       {"get", "list", "member", "leader", "move", "help", "version", "rm"}) {
    CHECK(parsed({"get", name}).subject == name);
    CHECK(parsed({"put", name, name}).value.text == name);
    CHECK(parsed({"list", name}).subject == name);
  }
}

TEST_CASE("a write has one condition at most") {
  using kind = condition::kind_t;
  auto only = [](const words& args) { return parsed(args).only; };
  CHECK(only({"put", "a", "b"}) == condition{});
  CHECK(only({"put", "a", "b", "--create"}) == condition{kind::absent, 0});
  CHECK(only({"put", "a", "b", "--if-exists"}) == condition{kind::present, 0});
  CHECK(only({"put", "a", "b", "--if-version", "7"})
        == condition{kind::version, 7});
  CHECK(only({"del", "a", "--if-version=7"}) == condition{kind::version, 7});
  CHECK(only({"member", "remove", "3", "--if-index", "9"})
        == condition{kind::version, 9});
  CHECK(refused({"put", "a", "b", "--create", "--if-version", "7"}) != "");
  CHECK(refused({"put", "a", "b", "--create", "--if-exists"}) != "");
}

TEST_CASE("invalid arguments are refused with one line") {
  const std::string long_key(4097, 'a');
  const std::vector<words> mistakes{
    {},
    {"fetch"},
    {"get"},
    {"get", ""},
    {"get", long_key},
    {"get", "a", "b"},
    {"get", "a", "--create"},
    {"get", "a", "--consistency", "eventual"},
    {"get", "a", "--consistency", "at-most:soon"},
    {"put"},
    {"put", "a", "b", "c"},
    {"put", "a", "-f", ""},
    {"put", "a", "b", "--if-version", "0"},
    {"put", "a", "b", "--if-version", "new"},
    {"put", "a", "--if-version=", "b"},
    {"del", "a", "--if-version"},
    {"list", "--limit", "0"},
    {"list", "a", "b"},
    {"endpoint"},
    {"del", "--prefix", "a"},
    {"get", "a", "--limit", "2"},
    {"get", "a", "-o", "yaml"},
    {"member", "status"},
    {"member", "add"},
    {"member", "add", "10.0.0.4"},
    {"member", "add", "10.0.0.4:9021", "--id", "x"},
    {"member", "remove", "third"},
    {"member", "promote", "10.0.0.4:9021"},
    {"leader", "move", "me"},
    {"leader", "2"},
    {"status", "--timeout", "0"},
    {"status", "--timeout", "5x"},
    {"status", "--timeout", "s"},
    {"status", "--timeout", "1441m"},
    {"status", "--endpoints", ""},
  };
  for (auto& args : mistakes) {
    std::string line;
    for (auto& x : args)
      line += " " + x.substr(0, 80);
    CAPTURE(line);
    auto text = refused(args);
    CHECK(text.size() > 10);
    CHECK(text.find('\n') == text.npos);
  }
}

TEST_CASE("an unknown command or option is named") {
  CHECK(refused({"fetch", "a"}).starts_with("'fetch' is not a command"));
  CHECK(refused({"member", "fetch"}).starts_with("'fetch' is not a command"));
  CHECK(refused({"get", "--raw"}).starts_with("'--raw' is not a command"));
  CHECK(refused({"get", "a", "--raw"}).find("--raw") != std::string::npos);
  CHECK(refused({"get", "--"}).starts_with("KEY is required"));
}

TEST_CASE("each command has a help text") {
  auto all = told({"--help"});
  for (auto name : {"get", "put", "del", "list", "member", "leader", "status",
                    "explain", "--endpoints", "Exit status"})
    CHECK_MESSAGE(all.find(name) != all.npos, name);
  auto put = told({"put", "--help"});
  for (auto name : {"kvctl put", "VALUE", "--file", "--create", "--if-version",
                    "--json", "--timeout"})
    CHECK_MESSAGE(put.find(name) != put.npos, name);
  CHECK(told({"member", "add", "-h"}).find("--dry-run") != std::string::npos);
  CHECK(told({"--version"}).starts_with("kvctl "));
  CHECK(told({"version"}) == told({"--version"}));
  CHECK(told({"help"}) == all);
  CHECK(told({"help", "get"}) == told({"get", "--help"}));
  CHECK(told({"help", "member", "add"}) == told({"member", "add", "-h"}));
}

TEST_CASE("options are understood as other tools spell them") {
  for (auto& args :
       {words{"-o", "json", "status"}, words{"status", "-o=json"},
        words{"status", "--output=json"}, words{"status", "-w", "json"}})
    CHECK(parsed(args).json);
  CHECK_FALSE(parsed({"status", "--write-out=table"}).json);
  for (auto& args :
       {words{"get", "--prefix", "a"}, words{"get", "a", "--prefix"},
        words{"get", "--prefix=a"}, words{"ls", "--prefix", "a"}}) {
    auto x = parsed(args);
    CHECK(x.command == command_t::list);
    CHECK(x.subject == "a");
    CHECK(x.with_values == (args.front() == "get"));
  }
  CHECK(parsed({"status", "--timeout", "50ms"}).timeout == 50ms);
  CHECK(parsed({"status", "--timeout", "5s"}).timeout == 5s);
  CHECK(parsed({"status", "--timeout", "2m"}).timeout == 2min);
}

TEST_CASE("a refusal suggests what may be meant") {
  const std::vector<std::pair<words, std::string>> all{
    {{}, "Expected one of get, put,"},
    {{"fetch"}, "Expected one of get, put,"},
    {{"member", "fetch"}, "Expected one of list, add,"},
    {{"endpoint"}, "Expected one of health, status"},
    {{"endpoint", "health", "--cluster"}, "all members with --endpoints"},
    {{"stauts"}, "Did you mean status?"},
    {{"GET", "a"}, "Did you mean get?"},
    {{"member", "promot", "4"}, "Did you mean promote?"},
    {{"get", "a", "--endpoint", "h"}, "Did you mean --endpoints?"},
    {{"--limit", "2", "list"}, "It goes after list"},
    {{"kv", "get", "a"}, "Leave it out"},
    {{"move-leader", "2"}, "leader move"},
    {{"snapshot", "save", "file"}, "backup FILE"},
    {{"del", "--prefix", "a"}, "deletes one key"},
    {{"--cacert", "ca.crt", "status"}, "--tls-ca"},
    {{"put", "a", "two", "words"}, "needs quotes"},
    {{"put", "a", "-x"}, "goes after --"},
    {{"status", "--token=secret"}, "--token-file"},
    {{"status", "--token", "secret"}, "--token-file"},
    {{"status", "--endpoints", "tcp://h:1"}, "https://"},
  };
  for (auto& x : all) {
    auto text = refused(x.first);
    CAPTURE(text);
    CHECK(text.find(x.second) != text.npos);
    CHECK(text.find("secret") == text.npos);
  }
}

TEST_CASE("all that follows the name and options of a lock is its command") {
  for (auto& [args, program] : std::vector<std::pair<words, words>>{
         {{"lock", "n"}, {}},
         {{"lock", "n", "--"}, {}},
         {{"lock", "n", "ls", "--json", "--x=", "--", "-h"},
          {"ls", "--json", "--x=", "--", "-h"}},
         {{"--timeout", "1s", "lock", "--ttl", "5", "n", "-o", "text",
           "status"},
          {"status"}},
         {{"lock", "n", "--ttl=5", "--", "-x"}, {"-x"}},
         {{"lock", "--", "n", "--", "ls"}, {"--", "ls"}}}) {
    auto x = parsed(args);
    CHECK(x.subject == "n");
    CHECK(x.program == program);
    CHECK_FALSE(x.json);
  }
  CHECK(parsed({"put", "lock", "v"}).value.text == "v");
  CHECK(refused({"lock", "n", "--tll", "5", "ls"}).find("Did you mean --ttl?")
        != std::string::npos);
}

TEST_CASE("the times and ids of leases are checked") {
  CHECK(parsed({"lock", "n"}).ttl == 10);
  CHECK(parsed({"lease", "grant", "90"}).ttl == 90);
  CHECK(parsed({"put", "a", "v", "--ttl", "2h"}).ttl == 7200);
  CHECK(parsed({"lease", "show", "--", "-7"}).subject == "-7");
  for (auto& args :
       std::vector<words>{{"lease"},
                          {"lease", "grant"},
                          {"lease", "grant", "0"},
                          {"lease", "grant", "500ms"},
                          {"lease", "renew", "694d5765fc71500b"},
                          {"lock", ""},
                          {"lock", "n", "--ttl", "25h"},
                          {"put", "a", "v", "--lease", "0"},
                          {"put", "a", "v", "--lease", "1", "--ttl", "5"},
                          {"watch"},
                          {"watch", "a", "--from", "0"}})
    CHECK_FALSE(refused(args).empty());
}
