#include "kvnode/options/cli.hpp"

#include "caf/raft/data/release.hpp"
#include "kvnode/options/client_urls.hpp"
#include "kvnode/support/temporary_file.hpp"
#include "test_file.hpp"

#include <doctest/doctest.h>

#include <fstream>
#include <string>
#include <vector>

using namespace kvnode;
using file = kvnode::testing::temporary_file;
using namespace std::chrono_literals;

namespace {

using words = std::vector<std::string>;

options parsed(const words& args) {
  auto result = parse_command_line(args);
  if (!result)
    FAIL(result.error().text);
  return *result;
}

std::string refused(const words& args) {
  auto result = parse_command_line(args);
  return result ? "" : result.error().text;
}

std::string told(const words& args) {
  try {
    parsed(args);
  } catch (const text_wanted& x) {
    return x.what();
  }
  return {};
}

} // namespace

TEST_CASE("the defaults are a store with one member") {
  auto x = parsed({});
  CHECK(x.node.id == caf::raft::server_id{1});
  CHECK(x.node.members == words{"127.0.0.1:9021"});
  CHECK(x.node.data_dir == "kvnode-1");
  CHECK(x.node.journal_bytes == 16 << 20);
  CHECK(x.node.reserve_bytes == 64 << 20);
  CHECK(x.http_host == "127.0.0.1");
  CHECK(x.http_port == 9121);
  CHECK(x.http_threads > 0);
  CHECK(parsed({"--http-threads", "3"}).http_threads == 3);
  CHECK(!x.no_polling);
  CHECK(parsed({"--no-polling"}).no_polling);
  CHECK(x.max_value == 1 << 20);
  CHECK(x.group.election_timeout == 1s);
  CHECK(x.group.heartbeat_interval == 100ms);
  CHECK(x.group.lease_duration == x.group.election_timeout);
  CHECK(parsed({"--lease", "0"}).group.lease_duration == 0ms);
  CHECK(x.group.request_timeout == 5s);
  CHECK(x.group.snapshot_entries == 100'000);
  CHECK(x.group.snapshot_ratio == caf::raft::automatic_snapshot_ratio);
  CHECK_FALSE(x.ckite);
  CHECK(x.level == caf::raft::log_level::info);
  CHECK(x.format == log_format::text);
  CHECK(parsed({"--log-format=JSON"}).format == log_format::json);
}

TEST_CASE(
  "an explicit snapshot interval applies whatever the size of the state") {
  auto x = parsed({"--snapshot-entries=100000"}).group;
  CHECK(x.snapshot_entries == 100'000);
  CHECK(x.snapshot_ratio == 0);
}

TEST_CASE("a large --max-value raises the default timeouts") {
  auto x = parsed({"--max-value", "67108864"}).group;
  CHECK(x.election_timeout == 4096ms);
  CHECK(x.election_jitter == 1s);
  CHECK(x.lease_duration == 1s);
  CHECK(x.request_timeout == 20480ms);
  CHECK(parsed({"--max-value", "16777215"}).group.election_timeout < 1024ms);
  CHECK(parsed({"--max-value", "15000000"}).group.request_timeout == 5s);
  // Explicit values are not changed.
  x = parsed({"--max-value", "67108864", "--election-timeout", "500",
              "--request-timeout", "1000"})
        .group;
  CHECK(x.election_timeout == 500ms);
  CHECK(x.request_timeout == 1s);
  CHECK(!x.election_jitter);
}

TEST_CASE(
  "an option and its value are separated by a space or an equals sign") {
  words lines[] = {
    {"--id",
     "2",
     "--cluster",
     "http://a:1,b:2,http://[::1]:3/",
     "--port",
     "80",
     "--host",
     "::1",
     "--data-dir",
     "d",
     "--journal",
     "off",
     "--listen",
     "http://0.0.0.0:1",
     "--cluster-id",
     "00000000000000ff",
     "--election-timeout",
     "500",
     "--heartbeat",
     "50",
     "--snapshot-entries",
     "10",
     "--request-timeout",
     "100",
     "--max-value",
     "10000000",
     "--dialect",
     "ckite",
     "--log-level",
     "debug"},
    {"--id=2", "--cluster=http://a:1,b:2,http://[::1]:3/", "--port=80",
     "--host=::1", "--data-dir=d", "--journal=off", "--listen=http://0.0.0.0:1",
     "--cluster-id=00000000000000ff", "--election-timeout=500",
     "--heartbeat=50", "--snapshot-entries=10", "--request-timeout=100",
     "--max-value=10000000", "--dialect=ckite", "--log-level=debug"},
  };
  for (auto& line : lines) {
    auto x = parsed(line);
    CHECK(x.node.id == caf::raft::server_id{2});
    CHECK(x.node.members == words{"a:1", "b:2", "[::1]:3"});
    CHECK(x.node.listen == "0.0.0.0:1");
    CHECK(x.node.cluster == caf::raft::cluster_id{255});
    CHECK(x.node.data_dir == "d");
    CHECK(x.node.journal_bytes == 0);
    CHECK(x.http_host == "::1");
    CHECK(x.http_port == 80);
    CHECK(x.group.election_timeout == 500ms);
    CHECK(x.group.heartbeat_interval == 50ms);
    CHECK(x.group.request_timeout == 100ms);
    CHECK(x.group.max_command_bytes > 10'000'000 + 4096);
    CHECK(x.node.reserve_bytes >= 4 * x.group.max_command_bytes);
    CHECK(x.group.snapshot_entries == 10);
    CHECK(x.ckite);
    CHECK(x.level == caf::raft::log_level::debug);
  }
}

TEST_CASE("invalid arguments are refused with one line") {
  const words mistakes[] = {
    {"--no-such-option"},
    {"-id", "1"},
    {"stray"},
    {"--id"},
    {"--id", "0"},
    {"--id", "-1"},
    {"--id", "x"},
    {"--id", "1", "--id", "2"},
    {"--id", "2"},
    {"--id", "4", "--cluster", "a:1,b:2,c:3"},
    {"--cluster", ""},
    {"--cluster", "a"},
    {"--cluster", "a:"},
    {"--cluster", ":1"},
    {"--cluster", "a:99999"},
    {"--cluster", "a:0"},
    {"--cluster", "ftp://a:1"},
    {"--cluster", "a:1,"},
    {"--cluster", "a:1,,b:2"},
    {"--cluster", "a:1,b:2,a:1"},
    {"--cluster", "a:1,http://a:1"},
    {"--cluster", "a:1", "b:2"},
    {"--listen", "a"},
    {"--cluster-id", "x"},
    {"--cluster-id", "0000000000000000"},
    {"--cluster-id", "00000000000000fg"},
    {"--port", "0x"},
    {"--port", "-1"},
    {"--port", "65536"},
    {"--election-timeout", "0"},
    {"--election-timeout", "1x"},
    {"--election-timeout", "100", "--heartbeat", "200"},
    {"--priority", "256"},
    {"--heartbeat", "0"},
    {"--heartbeat", "-5"},
    {"--heartbeat", "600"},
    {"--lease", "1001"},
    {"--election-timeout", "3600001", "--cluster", "a:1,b:2"},
    {"--config", ""},
    {"--config", "", "--port", "1"},
    {"--config="},
    {"--snapshot-entries", "0"},
    {"--request-timeout", "soon"},
    {"--request-timeout", "0"},
    {"--max-value", "0"},
    {"--max-value", "-1"},
    {"--max-value", "99999999999"},
    {"--dialect", "latin"},
    {"--log-level", "shouting"},
    {"--log-format", "xml"},
    {"--config", "/no/such/file"},
    {"--config"},
    {"--tls-cert", "a.crt"},
    {"--tls-key", "a.key"},
    {"--tls-ca", "ca.crt"},
    {"--tls-peers", "required"},
    {"--tls-peers", "perhaps"},
    {"--tls-clients", "optional"},
    {"--tls-client-ca", "ca.crt"},
    {"--tokens", ""},
    {"--allow-origin", "app.example.com"},
    {"--allow-origin", "https://"},
    {"--allow-origin", "https://:443"},
    {"--allow-origin", "https://a:65536"},
    {"--allow-origin", "https://app.example.com/page"},
  };
  for (auto& line : mistakes) {
    std::string all;
    for (auto& x : line)
      all += x + " ";
    CAPTURE(all);
    auto text = refused(line);
    CHECK_FALSE(text.empty());
    CHECK(text.find('\n') == text.npos);
  }
}

TEST_CASE("a certificate encrypts all connections unless options say less") {
  using caf::raft::tls_mode;
  auto plain = parsed({});
  CHECK(plain.client_tls == tls_mode::off);
  CHECK(plain.node.tls.peers == tls_mode::off);
  CHECK(plain.tokens.empty());
  words one{"--tls-cert", "a.crt", "--tls-key", "a.key"};
  auto x = parsed(one);
  CHECK(x.client_tls == tls_mode::required);
  CHECK(x.node.tls.peers == tls_mode::off);
  CHECK(x.client_files.certificate == "a.crt");
  CHECK(x.client_files.authority.empty());
  auto all = one;
  all.insert(all.end(), {"--tls-ca", "ca.crt"});
  x = parsed(all);
  CHECK(x.client_tls == tls_mode::required);
  CHECK(x.node.tls.peers == tls_mode::required);
  CHECK(x.node.tls.files.authority == "ca.crt");
  CHECK(x.client_files.authority.empty());
  all.insert(all.end(), {"--tls-peers", "optional", "--tls-clients", "off"});
  x = parsed(all);
  CHECK(x.client_tls == tls_mode::off);
  CHECK(x.node.tls.peers == tls_mode::optional);
}

TEST_CASE("a member serves for two seconds after SIGTERM unless it is told") {
  CHECK(parsed({}).shutdown_delay >= std::chrono::seconds(2));
  CHECK(parsed({"--shutdown-delay", "0"}).shutdown_delay.count() == 0);
}

TEST_CASE("origins are a list") {
  CHECK(parsed({"--allow-origin", "https://a.b,http://localhost:8000"}).origins
        == words{"https://a.b", "http://localhost:8000"});
  CHECK(parsed({"--allow-origin", "*"}).origins == words{"*"});
}

TEST_CASE("origins are taken as browsers send them") {
  CHECK(parsed({"--allow-origin", "HTTPS://App.Example.com:443,http://a:80,"
                                  "http://a:443,https://a:080,http://[::A]:"})
          .origins
        == words{"https://app.example.com", "http://a", "http://a:443",
                 "https://a:80", "http://[::a]"});
}

TEST_CASE("a member can have a priority to lead") {
  CHECK(parsed({}).group.priority == 0);
  CHECK(parsed({}).group.transfer_hold == 60s);
  auto x = parsed({"--priority", "255", "--transfer-hold", "0"});
  CHECK(x.group.priority == 255);
  CHECK(x.group.transfer_hold == 0s);
}

TEST_CASE("an error names both --election-timeout and --heartbeat") {
  struct {
    words line;
    const char* expected;
  } table[] = {
    {{"--heartbeat", "501"},
     "--election-timeout 1000 must be at least twice "
     "--heartbeat 501"},
    {{"--election-timeout", "1"},
     "--election-timeout 1 must be at least twice "
     "--heartbeat 100"},
  };
  for (auto& x : table)
    CHECK(refused(x.line).find(x.expected) != std::string::npos);
}

TEST_CASE("extreme timeouts are accepted if they can work") {
  auto x = parsed({"--election-timeout", "86400000", "--heartbeat", "43200000",
                   "--request-timeout", "1"});
  CHECK(x.group.election_timeout == 24h);
  CHECK(x.group.request_timeout == 1ms);
  x = parsed({"--election-timeout", "3600000", "--cluster", "a:1,b:2"});
  CHECK(x.group.election_timeout == 1h);
}

TEST_CASE("--join accepts repeated addresses in --cluster") {
  CHECK_FALSE(parsed({}).node.join);
  CHECK(parsed({"--id", "2", "--cluster", "a:1,b:2", "--join"}).node.join);
  CHECK(parsed({"--bootstrap-wait", "0"}).node.bootstrap_wait.count() == 0);
  CHECK(parsed({}).node.bootstrap_wait == std::chrono::milliseconds(1100));
  // At the address of a removed member.
  CHECK(parsed({"--id", "3", "--cluster", "a:1,b:2,a:1", "--join"})
          .node.members.size()
        == 3);
}

TEST_CASE("the command line overrides the configuration file") {
  file all{"# a member\n"
           "id = 2\n"
           "cluster = a:1,http://b:2\n"
           "data-dir = \"/x y\"\n"
           "port=7\n"
           "\n"
           "dialect = ckite\n"};
  auto x = parsed({"--config", all.name()});
  CHECK(x.node.id == caf::raft::server_id{2});
  CHECK(x.node.members == words{"a:1", "b:2"});
  CHECK(x.node.data_dir == "/x y");
  CHECK(x.http_port == 7);
  CHECK(x.ckite);
  auto y = parsed({"--config=" + all.name(), "--port", "8", "--id=1"});
  CHECK(y.http_port == 8);
  CHECK(y.node.id == caf::raft::server_id{1});
  for (auto list :
       {"cluster = \"a:1,b:2\"\n", "cluster = [\"a:1\", \"b:2\"]\n"}) {
    file other{list};
    CHECK(parsed({"--config", other.name()}).node.members
          == words{"a:1", "b:2"});
  }
}

TEST_CASE("invalid options in a file are refused with one line") {
  for (auto text :
       {"no-such-option = 1\n", "id = 0\n", "[section]\nid = 1\n", "port = x\n",
        "join = maybe\n", "cluster = \n", "heartbeat = 1000\n"}) {
    CAPTURE(text);
    file bad{text};
    auto line = refused({"--config", bad.name()});
    CHECK_FALSE(line.empty());
    CHECK(line.find('\n') == line.npos);
  }
}

TEST_CASE("the Debian package is configured for this machine alone") {
  const std::string name = test_file("../packaging/debian/kvnode.conf");
  auto x = parsed({"--config", name});
  CHECK(x.http_host == "127.0.0.1");
  CHECK(x.node.members == words{"127.0.0.1:9021"});
  CHECK(x.node.listen.empty());
  // Its examples, such as `#join = true`, are valid, too.
  std::ifstream in{name};
  std::string all;
  for (std::string line; std::getline(in, line);) {
    auto is_example = line.size() > 1 && line[0] == '#' && line[1] != ' ';
    all += line.substr(is_example ? 1 : 0) + "\n";
  }
  file with_examples{all};
  CHECK(parsed({"--config", with_examples.name()}).node.join);
}

TEST_CASE("--help lists all options, and --version prints the version") {
  auto help = told({"--help"});
  for (auto option : {"--id",
                      "--cluster",
                      "--listen",
                      "--cluster-id",
                      "--port",
                      "--host",
                      "--http-threads",
                      "--data-dir",
                      "--join",
                      "--bootstrap-wait",
                      "--election-timeout",
                      "--heartbeat",
                      "--lease",
                      "--snapshot-entries",
                      "--request-timeout",
                      "--max-value",
                      "--shutdown-delay",
                      "--config",
                      "--dialect",
                      "--log-level",
                      "--log-format",
                      "--version",
                      "--tls-cert",
                      "--tls-key",
                      "--tls-ca",
                      "--tls-peers",
                      "--tls-clients",
                      "--tls-client-ca",
                      "--tokens",
                      "--allow-origin",
                      "--name",
                      "--advertise-client-urls",
                      "--history-age",
                      "--history-bytes",
                      "--watch-progress"})
    CHECK_MESSAGE(help.find(option) != std::string::npos, option);
  CHECK(help.find("KVNODE_DATA_DIR") != std::string::npos);
  CHECK(told({"--version"}) == "kvnode " CAF_RAFT_VERSION "\n");
}

TEST_CASE("history and the progress of watches have options") {
  auto x = parsed({});
  CHECK(x.history.age == 10min);
  CHECK(x.history.bytes == history_limits{}.bytes);
  CHECK(x.watch_progress == 5s);
  x = parsed(
    {"--history-age=1500", "--history-bytes=7", "--watch-progress=900"});
  CHECK(x.history.age == 1500ms);
  CHECK(x.history.bytes == 7);
  CHECK(x.watch_progress == 900ms);
  CHECK(refused({"--history-age=10x"}) != "");
}

TEST_CASE("members compare their states every ten minutes, or as told") {
  CHECK(parsed({}).compare_every == 10min);
  CHECK(parsed({"--compare-every=0"}).compare_every == 0ms);
  CHECK(refused({"--compare-every=-1"}) != "");
}

TEST_CASE("a member's name is a short line of text") {
  CHECK(parsed({"--id=2", "--cluster=a:1,b:1"}).name == "kvnode-2");
  CHECK(parsed({"--name", "Zürich 1"}).name == "Zürich 1");
  for (auto& x : words{"a\nb", "\xff", std::string(301, 'n')})
    CHECK(refused({"--name", x}).starts_with("--name"));
}

TEST_CASE("a member announces URLs that clients can connect to") {
  struct row {
    words args;
    std::string bound;
    std::string urls;
  };
  for (auto& x : std::vector<row>{
         {{"--port=0"}, "127.0.0.1:4711", "http://127.0.0.1:4711"},
         {{"--listen-clients=http://127.0.0.1:1,http://[::1]:1,http://db1:2"},
          "127.0.0.1:1",
          "http://db1:2"},
         {{"--listen-clients=http://localhost:1,http://0.0.0.0:2",
           "--cluster=a:3"},
          "127.0.0.1:1",
          "http://a:2"},
         {{"--listen-metrics=http://db1:2"},
          "127.0.0.1:1",
          "http://127.0.0.1:1"},
         {{"--listen-clients=http://[::1]:1,http://db1:2,http://10.0.0.1:3"},
          "[::1]:1",
          "http://10.0.0.1:3"},
         {{"--host=db1"}, "10.0.0.1:9121", "http://db1:9121"},
         {{"--host=::1"}, "[::1]:9121", "http://[::1]:9121"},
         {{"--host=[::1]"}, "[::1]:9121", "http://[::1]:9121"},
         {{"--tls-cert=a", "--tls-key=b"},
          "127.0.0.1:1",
          "https://127.0.0.1:1"},
         {{"--host=*", "--id=2", "--cluster=a:1,b:2"},
          "0.0.0.0:3",
          "http://b:3"},
         {{"--host=::", "--cluster=[fd00::1]:2"},
          "[::]:3",
          "http://[fd00::1]:3"},
         {{"--host=*", "--cluster=0.0.0.0:2"}, "0.0.0.0:3", "http://machine:3"},
         {{"--advertise-client-urls=HTTP://A:80/, https://[::1]:2"},
          "127.0.0.1:3",
          "http://a:80,https://[::1]:2"},
       })
    CHECK(client_urls_of(parsed(x.args), x.bound, "machine") == x.urls);
  for (auto* url : {"a:1", "http://a", "http://a:0", "http://a:1/v3",
                    "http://[::1]", "http://0.0.0.0:1", "http://a:1,"})
    CHECK_MESSAGE(
      refused({"--advertise-client-urls", url}).starts_with("--adv"), url);
}

TEST_CASE("the library states the version of the project to other members") {
  CHECK(to_string(caf::raft::this_release) == CAF_RAFT_VERSION);
}

TEST_CASE("a restriction that cannot take effect is refused by its name") {
  for (auto [args, name] : std::vector<std::pair<words, std::string>>{
         {{"--tls-ca=c", "--tls-crl=d", "--tls-peers=off"}, "--tls-crl"},
         {{"--tls-ca=c", "--tls-crl=d", "--tls-peers=optional"}, "--tls-crl"},
         {{"--tls-client-ca=c", "--tls-client-crl=d", "--tls-clients=optional"},
          "--tls-client-crl"},
         {{"--tls-ciphers=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA265"}, "SHA265"},
         {{"--tls-ciphers=TLS_RSA_WITH_RC4_128_SHA", "--tls-max-version=1.2"},
          "needs a suite"},
         {{"--tls-min-version=1.3", "--tls-max-version=1.2"}, "is below"}}) {
    args.insert(args.end(), {"--tls-cert=a", "--tls-key=b"});
    auto message = refused(args);
    CHECK_MESSAGE(message.find(name) != std::string::npos, message);
  }
}

TEST_CASE("an http URL for routes does not open a port that requires TLS") {
  CHECK(refused({"--tls-cert=a", "--tls-key=b",
                 "--listen-clients=https://127.0.0.1:1",
                 "--listen-http=http://127.0.0.1:1"})
          .find("with another scheme")
        != std::string::npos);
}

TEST_CASE("plain URLs do not take back the demand for TLS") {
  CHECK(refused({"--tls-cert=a", "--tls-key=b", "--tls-clients=required",
                 "--listen-clients=http://127.0.0.1:1"})
          .find("needs https")
        != std::string::npos);
}
