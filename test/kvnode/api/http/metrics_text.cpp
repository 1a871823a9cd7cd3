#include "kvnode/archive/archiver.hpp"
#include "kvnode/process/damage_counts.hpp"
#include "kvnode/support/scrape.hpp"
#include "test_file.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <fstream>
#include <iterator>
#include <regex>
#include <set>
#include <string>
#include <string_view>

using namespace kvnode;
using namespace std::chrono_literals;

namespace {

raft::status sample_member() {
  raft::status result;
  result.id = raft::server_id{2};
  result.role = raft::role_name::leader;
  result.commit_index = raft::index_t{123456789012345};
  result.peers
    = {{raft::server_id{1}, raft::index_t{}, raft::index_t{1}, "probe", 20ms}};
  raft::stage_status total;
  total.request = "write";
  total.stage = "total";
  total.count = 3;
  total.sum = 40s;
  total.below.fill(2);
  total.below[0] = 0;
  result.stages = {total};
  return result;
}

std::string content_of(const std::string& path) {
  std::ifstream in{test_file("../" + path)};
  std::string result{std::istreambuf_iterator<char>{in}, {}};
  REQUIRE(!result.empty());
  return result;
}

/// The names of all metrics in a text, without the suffixes of histograms.
std::set<std::string> names_in(const std::string& text) {
  static const std::regex name{"\\b(raft|kvnode)_[a-z_]*[a-z]"};
  static const std::regex suffix{"_(bucket|count|sum)$"};
  std::set<std::string> result;
  for (std::sregex_iterator i{text.begin(), text.end(), name}, end; i != end;
       ++i)
    result.insert(std::regex_replace(i->str(), suffix, ""));
  return result;
}

bool has_line(std::string_view text, const std::string& line) {
  return text.starts_with(line + "\n")
         || text.find("\n" + line + "\n") != text.npos;
}

} // namespace

TEST_CASE("metrics are written in the text format of Prometheus") {
  testing::member_numbers http;
  http.answers = {{{http_method::get, 200}, 7},
                  {{http_method::del, 404}, 1},
                  {{http_method::other, 400}, 2}};
  http.connections = 12;
  http.max_connections = 20000;
  http.unread_bytes = 4096;
  auto text = testing::scrape(sample_member(), http);
  for (
    auto line : {
      "# HELP raft_term The newest term on the disk of the member.",
      "# TYPE raft_term gauge",
      "raft_term 0",
      "raft_role{role=\"leader\"} 1",
      "raft_role{role=\"follower\"} 0",
      // No digit is lost.
      "raft_commit_index 123456789012345",
      "raft_peer_last_contact_seconds{peer=\"1\"} 0.02",
      "# TYPE raft_request_duration_seconds histogram",
      "raft_request_duration_seconds_count{request=\"write\"} 3",
      "raft_request_duration_seconds_sum{request=\"write\"} 40",
      "raft_request_duration_seconds_bucket{request=\"write\",le=\"1.6e-05\"}"
      " 0",
      "raft_request_duration_seconds_bucket{request=\"write\",le=\"0.001024\"}"
      " 2",
      "raft_request_duration_seconds_bucket{request=\"write\",le=\"+Inf\"} 3",
      "# TYPE kvnode_http_requests_total counter",
      "kvnode_http_requests_total{method=\"GET\",code=\"200\"} 7",
      "kvnode_http_requests_total{method=\"DELETE\",code=\"404\"} 1",
      "kvnode_http_requests_total{method=\"other\",code=\"400\"} 2",
      "kvnode_http_connections 12",
      "kvnode_http_max_connections 20000",
      "kvnode_http_unread_bytes 4096",
      "kvnode_build_info{version=\"" CAF_RAFT_VERSION "\"} 1",
    }) {
    CAPTURE(line);
    CHECK(has_line(text, line));
  }
}

TEST_CASE("the documentation, the alerts and the dashboard know the metrics") {
  auto member = sample_member();
  member.snapshot = {1000, 60s, 1, 0, 2s};
  member.certificate = raft::certificate_status{};
  member.symptoms.outbox.has_sent = true;
  raft::stage_status times;
  times.request = "log";
  times.stage = "store";
  member.stages.push_back(times);
  times.request = "read";
  times.stage = "quorum";
  member.stages.push_back(times);
  testing::member_numbers http;
  http.answers = {{{http_method::get, 200}, 1}};
  http.calls = call_counts{{grpc_code::ok, 1}};
  http.backups.emplace().schedule.directory = "backups";
  http.backups->newest.emplace();
  http.capacity.emplace().disk.size = 1;
  http.more = archive::archive_metrics({});
  http.comparisons.times_named[member.id] = 1;
  http.reporters = {damage_reporter(),
                    store_reporter(std::make_shared<server_facts>())};
  auto known = names_in(testing::scrape(member, http));
  CHECK(names_in(content_of("docs/reference/metrics.md")) == known);
  for (auto path : {"monitoring/alerts.yml", "monitoring/alerts_test.yml",
                    "monitoring/dashboard.json", "docs/operate/monitoring.md"})
    for (auto& name : names_in(content_of(path))) {
      CAPTURE(path);
      CAPTURE(name);
      CHECK(known.count(name) == 1);
    }
}

TEST_CASE("a scrape stays small") {
  auto busy = sample_member();
  auto stage = busy.stages.front();
  // Six stages of writes, four of reads, and the log.
  busy.stages.assign(11, stage);
  // The largest cluster.
  busy.peers.assign(63, busy.peers.front());
  auto text = testing::scrape(busy);
  CHECK(std::count(text.begin(), text.end(), '\n') < 600);
  CHECK(text.size() < size_t{64} << 10);
}

TEST_CASE("the series of failures exist before the first one") {
  auto text = testing::scrape({});
  for (const auto* series :
       {R"(kvnode_http_requests_total{method="PUT",code="503"} 0)",
        R"(kvnode_http_requests_total{method="GET",code="429"} 0)",
        R"(kvnode_grpc_calls_total{code="14"} 0)"})
    CHECK(text.find(series) != text.npos);
}
