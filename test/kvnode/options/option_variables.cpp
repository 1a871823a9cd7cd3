#include "kvnode/options/cli.hpp"

#include "kvnode/support/temporary_file.hpp"

#include <doctest/doctest.h>

#include <map>
#include <string>
#include <vector>

using namespace kvnode;
using file = kvnode::testing::temporary_file;

namespace {

using words = std::vector<std::string>;
using variables = std::map<std::string, std::string>;

raft::result_of<options> parse(const variables& xs, const words& args = {}) {
  return parse_command_line(args, [&](const char* name) -> const char* {
    auto i = xs.find(name);
    return i == xs.end() ? nullptr : i->second.c_str();
  });
}

options parsed(const variables& xs, const words& args = {}) {
  auto result = parse(xs, args);
  if (!result)
    FAIL(result.error().text);
  return *result;
}

std::string refused(const variables& xs, const words& args = {}) {
  auto result = parse(xs, args);
  return result ? "" : result.error().text;
}

} // namespace

TEST_CASE("every option can be set by a variable") {
  auto x = parsed({{"KVNODE_ID", "2"},
                   {"KVNODE_CLUSTER", "a:1,b:2"},
                   {"KVNODE_DATA_DIR", "/x y"},
                   {"KVNODE_PORT", "80"},
                   {"KVNODE_JOIN", "true"},
                   {"KVNODE_ELECTION_TIMEOUT", "500"},
                   {"KVNODE_LOG_FORMAT", "json"},
                   {"KVNODE_OTHER", "ignored"},
                   {"KVNODE_HELP", "ignored"},
                   {"PORT", "81"}});
  CHECK(x.node.id == raft::server_id{2});
  CHECK(x.node.members == words{"a:1", "b:2"});
  CHECK(x.node.data_dir == "/x y");
  CHECK(x.http_port == 80);
  CHECK(x.node.join);
  CHECK(x.group.election_timeout == std::chrono::milliseconds(500));
  CHECK(x.format == log_format::json);
  CHECK_FALSE(parsed({{"KVNODE_JOIN", "false"}}).node.join);
}

TEST_CASE("the command line comes before variables, and these before a file") {
  file all{"port = 1\nmax-value = 1\nheartbeat = 1\n"};
  variables both{{"KVNODE_PORT", "2"}, {"KVNODE_MAX_VALUE", "2"}};
  for (auto x : {parsed(both, {"--port", "3", "--config", all.name()}),
                 parsed(both, {"--port=3", "--config=" + all.name()})}) {
    CHECK(x.http_port == 3);
    CHECK(x.max_value == 2);
    CHECK(x.group.heartbeat_interval == std::chrono::milliseconds(1));
  }
  both["KVNODE_CONFIG"] = all.name();
  CHECK(parsed(both).group.heartbeat_interval == std::chrono::milliseconds(1));
  // A list is not extended.
  CHECK(
    parsed({{"KVNODE_CLUSTER", "a:1,b:2"}}, {"--cluster", "c:3"}).node.members
    == words{"c:3"});
}

TEST_CASE("an error names the variable") {
  struct {
    variables from;
    const char* expected;
  } table[] = {
    {{{"KVNODE_PORT", "x"}}, "KVNODE_PORT: 'x' is not valid"},
    {{{"KVNODE_PORT", ""}}, "KVNODE_PORT= has no value"},
    {{{"KVNODE_PORT", " "}}, "KVNODE_PORT: missing value"},
    {{{"KVNODE_TLS_KEY", "Bag\n-----BEGIN PRIVATE KEY-----\nsecret"}},
     "KVNODE_TLS_KEY: this is the content of a PEM file"},
    {{{"KVNODE_JOIN", "maybe"}}, "KVNODE_JOIN"},
    {{{"KVNODE_CLUSTER_ID", "x"}}, "KVNODE_CLUSTER_ID: 'x'"},
    {{{"KVNODE_CONFIG", "/no/such/file"}}, "/no/such/file"},
    // The other option has its default.
    {{{"KVNODE_ID", "2"}}, "KVNODE_ID 2 has no entry in --cluster,"},
    {{{"KVNODE_HEARTBEAT", "600"}},
     "--election-timeout 1000 must be at least twice KVNODE_HEARTBEAT 600"},
  };
  for (auto& x : table) {
    auto text = refused(x.from);
    CAPTURE(text);
    CHECK(text.find(x.expected) != std::string::npos);
    CHECK(text.find('\n') == text.npos);
  }
}

TEST_CASE("variables of Kubernetes for a service called kvnode are ignored") {
  CHECK(parsed({{"KVNODE_PORT", "tcp://10.0.0.1:9121"},
                {"KVNODE_SERVICE_HOST", "10.0.0.1"},
                {"KVNODE_SERVICE_PORT", "9121"},
                {"KVNODE_PORT_9121_TCP", "tcp://10.0.0.1:9121"}})
          .http_port
        == 9121);
}

TEST_CASE("a misspelled variable is named, but none of Kubernetes") {
  CHECK(unknown_variables({"PATH", "KVNODE_TOKENS", "KVNODE_TOKEN",
                           "KVNODE_CONFIG", "KVNODE_NO_POLLING",
                           "KVNODE_DATADIR", "KVNODE_A_SERVICE_HOST",
                           "KVNODE_A_SERVICE_PORT_HTTP", "KVNODE_A_PORT",
                           "KVNODE_A_PORT_9121_TCP_ADDR", "KVNODE_B_PORT"})
        == words{"KVNODE_TOKEN", "KVNODE_DATADIR", "KVNODE_B_PORT"});
}

TEST_CASE("help is printed whatever the variables are") {
  for (auto asked : {"--help", "-h", "--version"})
    CHECK_THROWS_AS(parse({{"KVNODE_PORT", "x"}}, {asked}).value(),
                    text_wanted);
}
