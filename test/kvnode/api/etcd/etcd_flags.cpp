#include "kvnode/api/etcd/etcd_flags.hpp"

#include "actors/scratch_directory.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <fstream>

using namespace kvnode::etcd;

using word_list = std::vector<std::string>;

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
          "--listen=a:1"},
         {{"--listen-peer-urls=https://a:1"}, "--tls-peers=required"}}) {
    CAPTURE(x.second);
    CHECK(std::ranges::count(options_for({x.first, {}}), x.second) == 1);
  }
}

TEST_CASE("zero stands for the default, as in etcd") {
  for (std::string x :
       {"--watch-progress-notify-interval=0s", "--corrupt-check-time=0s",
        "--quota-backend-bytes=0", "--auto-compaction-retention=0"})
    CHECK(options_for({{x}, {}}) == options_for({{}, {}}));
}

TEST_CASE("a flag is refused if it is invalid, or promises more than we do") {
  for (std::string x :
       {"--nmae=a", "a", "--name", "--client-cert-auth=yes",
        "--peer-cert-allowed-cn=a", "--force-new-cluster", "--host-whitelist=a",
        "--initial-cluster-state=old", "--listen-peer-urls=unix://a:1",
        "--initial-advertise-peer-urls=https://a:1"}) {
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
