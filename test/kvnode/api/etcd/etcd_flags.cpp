#include "kvnode/api/etcd/etcd_flags.hpp"

#include "fixtures/scratch_directory.hpp"
#include "test_file.hpp"

#include <caf/raft/support/automatic_certificate.hpp>

#include <doctest/doctest.h>

#include <boost/algorithm/string.hpp>

#include <algorithm>
#include <fstream>

using namespace kvnode::etcd;

using word_list = std::vector<std::string>;

namespace {

flag_set from_file(const std::string& text, word_list args = {}) {
  scratch_directory home;
  std::ofstream{home.path + "/etcd.yml"} << text;
  args.push_back("--config-file=" + home.path + "/etcd.yml");
  return {args, {}};
}

/// Returns the YAML for a key with dots.
std::string nested(std::string key, const std::string& value) {
  auto depth = std::ranges::count(key, '.');
  boost::replace_all(key, ".", ": {");
  return key + ": " + value + std::string(static_cast<size_t>(depth), '}');
}

} // namespace

TEST_CASE("flags of etcd become options") {
  for (const auto& x : std::vector<std::pair<word_list, std::string>>{
         {{}, "--listen-clients=http://localhost:2379"},
         {{"-name", "a"}, "--data-dir=a.etcd"},
         {{"--auto-compaction-retention=2"}, "--history-age=2h"},
         {{"--auto-compaction-retention=2", "--auto-compaction-mode=revision"},
          "--history-age=365d"},
         {{"--experimental-watch-progress-notify-interval=5s"},
          "--watch-progress=5s"},
         {{"--listen-peer-urls=https://a:1", "--peer-crl-file=a"},
          "--tls-crl=a"},
         {{"--auth-token=jwt,ttl=1m"}, "--session-time=1m"},
         {{"--listen-peer-urls=https://127.0.0.1:1,https://a:1"},
          "--listen=a:1,127.0.0.1:1"},
         {{"--listen-peer-urls=http://10.0.0.1:1,https://10.0.0.2:1"},
          "--listen=10.0.0.1:1"},
         {{"--listen-client-http-urls=http://a:1"}, "--listen-http=http://a:1"},
         {{"--listen-client-http-urls=http://a:1",
           "--enable-grpc-gateway=false"},
          "--listen-metrics=http://a:1"},
         {{"--listen-client-urls=http://a:1",
           "--listen-client-http-urls=http://a:1,http://a:2",
           "--enable-grpc-gateway=false"},
          "--listen-metrics=http://a:2"},
         {{"--enable-grpc-gateway=false"}, "--json-gateway=off"},
         {{"--tls-max-version=TLS1.2"}, "--tls-max-version=TLS1.2"},
         {{"--quota-backend-bytes=4.294967296e+09"}, "--max-data=4294967296"},
         {{"--quota-backend-bytes=8GiB"}, "--max-data=8GiB"},
         {{"--max-txn-ops=0x1_00"}, "--max-txn-ops=256"},
         {{"--corrupt-check-time=1h0m0.000000s"}, "--compare-every=1h"},
         {{"--corrupt-check-time=1500000us"}, "--compare-every=1500ms"},
         {{"--bcrypt-cost=0"}, "--password-cost=10"},
         {{"--listen-peer-urls=https://a:1"}, "--tls-peers=required"}}) {
    CAPTURE(x.second);
    CHECK(std::ranges::count(options_for({x.first, {}}), x.second) == 1);
  }
}

TEST_CASE("zero stands for the default, as in etcd") {
  for (std::string x :
       {"--watch-progress-notify-interval=0s", "--corrupt-check-time=0s",
        "--quota-backend-bytes=0", "--auto-compaction-retention=0",
        "--auto-compaction-retention=0h", "--quota-backend-bytes=-1",
        "--corrupt-check-time=0m0s", "--max-request-bytes=0",
        "--host-whitelist=a,*", "--proxy=off"})
    CHECK(options_for({{x}, {}}) == options_for({{}, {}}));
}

TEST_CASE("a flag is refused if it is invalid, or promises more than we do") {
  for (std::string x :
       {"--nmae=a", "a", "--name", "--client-cert-auth=yes",
        "--peer-cert-allowed-cn=a", "--force-new-cluster", "--host-whitelist=a",
        "--initial-cluster-state=old", "--listen-peer-urls=unix://a:1",
        "--initial-advertise-peer-urls=https://a:1", "--peer-cert-allowed-cn=*",
        "--client-cert-allowed-hostname=off", "--client-crl-file=a",
        "--peer-crl-file=a", "--auto-compaction-mode=revisoin"}) {
    CAPTURE(x);
    CHECK_THROWS_AS(options_for({{x}, {}}), std::runtime_error);
  }
  CHECK(ignored_flags({{"--name=a", "--max-wals=5", "--cert-file=a"}, {}})
        == word_list{"--cert-file", "--max-wals"});
}

TEST_CASE("a flag goes before its variable, and the file before both") {
  auto variables = [](const char* x) {
    return x == std::string_view{"ETCD_DATA_DIR"} ? "a\r" : nullptr;
  };
  CHECK(data_dir_of({{}, variables}) == "a");
  CHECK(data_dir_of({{"--data-dir=b"}, variables}) == "b");
  scratch_directory home;
  auto path = home.path + "/etcd.yml";
  std::ofstream{path} << "\xef\xbb\xbfname: 'c'\r\ndata-dir:\r\ncors: [x, "
                         "y]\r\npeer-transport-security:\r\n  auto-tls: "
                         "yes\r\n  allowed-cn: z\r\n";
  flag_set flags{{"--data-dir=b", "--config-file", path}, variables};
  CHECK(flags.all()
        == std::map<std::string, std::string>{{"name", "c"},
                                              {"cors", "x,y"},
                                              {"peer-auto-tls", "true"},
                                              {"peer-cert-allowed-cn", "z"}});
}

TEST_CASE("a member's URL must not contradict its entry in the list") {
  auto place = [](const char* url) {
    return initial_place(
      {{"--name=a", "--initial-advertise-peer-urls", url,
        "--initial-cluster=a=http://10.0.0.1:1,b=http://b:1"},
       {}});
  };
  for (const auto* url : {"http://10.0.0.1:1", "http://a:1"})
    CHECK(place(url).members.front() == "10.0.0.1:1");
  for (const auto* url :
       {"http://10.0.0.2:1", "http://0.0.0.0:1", "http://10.0.0.1:2",
        "https://10.0.0.1:1", "http://b:1"})
    CHECK_THROWS_AS(place(url), std::runtime_error);
}

TEST_CASE("members agree on their ids whatever the order of their lists") {
  for (const auto* list :
       {"a=http://y:1,b=http://x:1", "b=http://x:1, a=http://y:1"}) {
    auto place = initial_place({{"--name=b", "--initial-cluster", list}, {}});
    CHECK(place.id == 2);
    CHECK(place.members == word_list{"y:1", "x:1"});
    CHECK_THROWS(initial_place({{"--initial-cluster", list}, {}}));
  }
}

TEST_CASE("each flag, variable and key of etcd is known") {
  std::ifstream list{test_file("kvnode/data/settings_of_etcd.txt")};
  word_list args;
  word_list variables;
  size_t keys = 0;
  for (std::string line; std::getline(list, line);) {
    CAPTURE(line);
    auto name = line.substr(line.find(' ') + 1);
    if (line.starts_with("key ")) {
      CHECK(from_file(nested(name, "false")).unknown().empty());
      ++keys;
    } else if (!line.starts_with('#') && name != "config-file") {
      args.push_back("--" + name);
      if (line.starts_with("flag "))
        args.emplace_back("x");
      variables.push_back(
        "ETCD_"
        + boost::to_upper_copy(boost::replace_all_copy(name, "-", "_")));
    }
  }
  CHECK(keys > 100);
  CHECK(flag_set{args, {}, variables}.unknown() == word_list{});
}

TEST_CASE("what is unknown, dropped or beyond a limit is named") {
  auto says = [](const flag_set& flags, const std::string& text) {
    auto all = warnings_about(flags);
    return all.size() == 1 && all.front().ends_with(text);
  };
  CHECK(warnings_about({{}, {}, {"PATH", "ETCDCTL_API", "ETCD_NAME"}}).empty());
  CHECK(says({{}, {}, {"ETCD_CLIENT_CERT_AUT"}}, ": ETCD_CLIENT_CERT_AUT"));
  for (const auto* key : {"nmae", "client-transport-security.client-cert-aut",
                          "client-transport-securty.cert-file"})
    CHECK(says(from_file(nested(key, "true")), std::string{": "} + key));
  CHECK(says(from_file("name: a", {"--name=a", "--client-cert-auth"}),
             ": --client-cert-auth"));
  for (auto [line, limit] :
       {std::pair{"max-request-bytes: 1.048576e+08", "67108864"},
        {"max-txn-ops: 100000", "65536"},
        {"auth-token-ttl: 999999999", "365d"},
        {"auto-compaction-retention: '10000'", "365d"},
        {"watch-progress-notify-interval: 1", "1ms"},
        {"bcrypt-cost: 16", "15"}})
    CHECK(says(from_file(line), std::string{"takes "} + limit));
}

TEST_CASE("no restriction of the file is dropped, however it is written") {
  for (std::string x :
       {"client-transport-security: {allowed-cn: [a]}",
        "client-transport-security: {allowed-hostname: a}",
        "Peer-Transport-Security: {Allowed-CN: [a]}",
        "x: &x {allowed-cn: [a]}\nclient-transport-security: {<<: *x}",
        "client-transport-security: [allowed-cn: a]",
        "ClientTLSInfo: {CRLFile: a}", "discovery-config: {token: a}",
        "x: &x {y: *x}"}) {
    CAPTURE(x);
    CHECK_THROWS_AS(options_for(from_file(x)), std::runtime_error);
  }
}

TEST_CASE("a member with http for peers also speaks TLS if it has the files") {
  scratch_directory home;
  flag_set flags{{"--peer-cert-file", home.path + "/crt", "--peer-key-file",
                  home.path + "/key", "--peer-trusted-ca-file",
                  home.path + "/ca"},
                 {}};
  CHECK(options_for(flags) == options_for({{}, {}}));
  namespace raft = caf::raft;
  raft::wall_time now{std::chrono::system_clock::now()};
  auto made = raft::automatic_certificate(
                raft::tls_purpose::members, {"localhost"},
                {now - std::chrono::days(1), now + std::chrono::days(1)})
                .value();
  std::ofstream{home.path + "/crt"} << made.certificate;
  std::ofstream{home.path + "/key"} << made.key;
  std::ofstream{home.path + "/ca"} << made.authority;
  CHECK(std::ranges::count(options_for(flags), "--tls-peers=optional") == 1);
}

TEST_CASE("an empty key does not take back another one for the same flag") {
  for (std::string empty : {"", "''"})
    CHECK(from_file("client-transport-security: {trusted-ca-file: ca}\n"
                    "trusted-ca-file: "
                    + empty)
            .get("trusted-ca-file")
          == "ca");
}

TEST_CASE("a typo in the file drops no setting") {
  for (std::string x :
       {"client-transport-security:\n  auto-tls: true\n  trusted-ca-file:ca",
        "client-transport-security:\n  auto-tls: true\n  trusted-ca-file=ca\n",
        "name: a\ndata-dir:b\n\n# the end\n", "name: a\nclient-cert-auth",
        "name: 'a\ndata-dir: b\n", "name: \"a\ndata-dir: b\n",
        "wal-dir:\n data-dir: b\n", "data-dir: {{ directory }}"}) {
    CAPTURE(x);
    CHECK_THROWS_AS(from_file(x), std::runtime_error);
  }
}

TEST_CASE("the file may end in any way that YAML allows") {
  for (std::string x :
       {"name: a", "  name: a\n", "---\nname: a\n...\n", "name: a\n---\n",
        "name: a\r\ndata-dir:", "name: |\n  a", "name: a # it's fine",
        "name: a\ncors:\n- x", "\xef\xbb\xbfname: a", R"({"name": "a"})",
        "? name\n: a", "name: a\n---\nnotes",

        "name: a\nlog-rotation-config-json: {maxsize: 1}"}) {
    CAPTURE(x);
    CHECK(from_file(x).get("name") == "a");
  }
}

TEST_CASE("two keys that contradict each other are refused") {
  std::string nested = "client-transport-security: {trusted-ca-file: ca}\n";
  CHECK_NOTHROW(from_file(nested + "trusted-ca-file: ca"));
  CHECK_THROWS(from_file(nested + "trusted-ca-file: other"));
  CHECK_THROWS(from_file("trusted-ca-file: other\n" + nested));
}

TEST_CASE("two dashes may end the flags") {
  CHECK(flag_set{{"--name=a", "--"}, {}}.get("name") == "a");
}
