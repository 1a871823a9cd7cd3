#include "kvctl/support/stage.hpp"
#include "kvctl/text/encoding.hpp"

#include <doctest/doctest.h>

using namespace kvctl;
using namespace kvctl::testing;
using namespace std::chrono_literals;

namespace {

options options_of(const words& args, std::string_view endpoints = {}) {
  return parsed(args, endpoints).opts;
}

std::string told(const words& args) {
  auto result = parse_command_line(all_commands(), args, {});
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
  auto x = options_of({"get", "a"});
  CHECK(sent_by({"get", "a"}) == "GET /kv/a");
  CHECK(endpoints_of(x) == "127.0.0.1:9121 ");
  CHECK(x.timeout == 10s);
  CHECK_FALSE(x.json);
}

TEST_CASE("the scheme of an endpoint says whether it wants TLS") {
  auto x = options_of({"get", "a", "--endpoints",
                       "https://db1:1,http://db2:2,db3,https://[::1]"});
  REQUIRE(x.endpoints.size() == 4);
  CHECK(x.endpoints[0] == endpoint{"db1", 1, true});
  CHECK(x.endpoints[1] == endpoint{"db2", 2, false});
  CHECK(x.endpoints[2] == endpoint{"db3", 9121, false});
  CHECK(x.endpoints[3] == endpoint{"::1", 9121, true});
  x = options_of({"--tls-ca", "ca.crt", "--token-file=t", "get", "a"},
                 "https://db1");
  CHECK(x.tls.authority == "ca.crt");
  CHECK(x.token_file == "t");
  // Otherwise the token would be sent without encryption.
  for (auto option : {"--tls-ca", "--tls-cert", "--tls-key"})
    CHECK(refused({"get", "a", option, "file"}, "db1,http://db2")
            .starts_with("--endpoints: the --tls options need https://"));
}

TEST_CASE("a word is taken as it is or refused, but never dropped") {
  for (std::string word : {"++", "%%", "[a,b]", "{}", "help", "-1", " a "})
    CHECK(sent_by({"list", word}) == sent_by({"list", "--", word}));
  CHECK(sent_by({"get", "++"}) == "GET /kv/%2B%2B");
  for (std::string word : {"--", "--json", "-h", "++"})
    CHECK(sent_by({"list", "--prefix=" + word})
          == sent_by({"list", "--", word}));
  for (const auto* name : {"-1", "-", "-.a"})
    for (const auto* next : {"--", "job"})
      CHECK(refused({"lock", name, next, "true"}).find("after --")
            != std::string::npos);
  for (const auto* word : {"-home", "-hh", "--help=1"})
    CHECK(refused({"put", "a", word}).find("after --") != std::string::npos);
}

TEST_CASE("each command is recognized") {
  const std::vector<std::pair<words, std::string>> all{
    {{"get", "a"}, "GET /kv/a"},
    {{"put", "a", "b"}, "PUT /kv/a"},
    {{"del", "a"}, "DELETE /kv/a"},
    {{"list"}, "GET /kv?"},
    {{"list", "a"}, "GET /kv?"},
    {{"member", "list"}, "GET /members"},
    {{"member", "add", "a:1"}, "POST /members {"},
    {{"member", "remove", "4"}, "DELETE /members/"},
    {{"member", "remove", "[::1]:9024"}, "DELETE /members/"},
    {{"member", "promote", "4"}, "POST /members/4"},
    {{"leader"}, "GET /status"},
    {{"leader", "move"}, "POST /leadership"},
    {{"leader", "move", "2"}, "POST /leadership"},
    {{"status"}, "GET /status"},
    {{"explain"}, "GET /explain"},
    {{"health"}, "GET /health"},
    {{"set", "a", "b"}, "PUT /kv/a"},
    {{"rm", "a"}, "DELETE /kv/a"},
    {{"delete", "a"}, "DELETE /kv/a"},
    {{"ls"}, "GET /kv?"},
    {{"members"}, "GET /members"},
    {{"members", "ls"}, "GET /members"},
    {{"member", "rm", "4"}, "DELETE /members/"},
    {{"member", "del", "4"}, "DELETE /members/"},
    {{"endpoint", "health"}, "GET /health"},
    {{"endpoint", "status"}, "GET /status"},
  };
  for (auto& x : all) {
    CAPTURE(x.first.back());
    CHECK(sent_by(x.first).starts_with(x.second));
  }
}

TEST_CASE("common options may come before and after the command") {
  for (auto& args : {words{"--json", "--timeout", "500", "get", "a"},
                     words{"get", "--json", "a", "--timeout=500"}}) {
    auto x = options_of(args);
    CHECK(x.json);
    CHECK(x.timeout == 500ms);
    CHECK(sent_by(args) == "GET /kv/a");
  }
}

TEST_CASE("endpoints come from the option, else from the environment") {
  auto usual = "http://a:1/, b, [::1]:3";
  CHECK(endpoints_of(options_of({"status"}, usual)) == "a:1 b:9121 [::1]:3 ");
  CHECK(endpoints_of(options_of({"status", "--endpoints", "c:4"}, usual))
        == "c:4 ");
  CHECK(options_of({"status"}, "[::1]:3").endpoints.front().host == "::1");
  for (auto bad : {"a:0", "a:65536", "a:x", "a:", ":1", "a,,b", "a,", "::1",
                   "ftp://a:1", "a/b", "a b"}) {
    CAPTURE(bad);
    CHECK(refused({"status"}, bad).starts_with("KVCTL_ENDPOINTS: '"));
    CHECK(refused({"status", "--endpoints", bad}).starts_with("--endpoints: "));
  }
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
    auto x = request_of({"put", "--json", "--", text, text});
    CHECK(x.target == "/kv/" + percent_encoded(text));
    CHECK(x.body == text);
    CHECK(request_of({"get", "--", text}).target == x.target);
  }
}

TEST_CASE("keys may have the names of commands") {
  for (std::string name : {"get", "list", "member", "leader", "move", "help",
                           "version", "rm", "lock"}) {
    CHECK(sent_by({"get", name}) == "GET /kv/" + name);
    CHECK(request_of({"put", name, name}).body == name);
    CHECK(sent_by({"list", name}).ends_with("&prefix=" + name));
  }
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
    CHECK(options_of(args).json);
  CHECK_FALSE(options_of({"status", "--write-out=table"}).json);
  for (auto& args :
       {words{"get", "--prefix", "a"}, words{"get", "a", "--prefix"},
        words{"get", "--prefix=a"}, words{"ls", "--prefix", "a"}}) {
    CHECK(sent_by(args) == "GET /kv?limit=1000&prefix=a");
    auto heading = printed_by(args, {success(R"({"items":[],"next":null})")});
    CHECK(heading.empty() == (args.front() == "get"));
  }
  CHECK(options_of({"status", "--timeout", "50ms"}).timeout == 50ms);
  CHECK(options_of({"status", "--timeout", "5s"}).timeout == 5s);
  CHECK(options_of({"status", "--timeout", "2m"}).timeout == 2min);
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
    {{"put", "a", "--", "-x", "--ttl", "3"}, "must come before --"},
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
