// Checks the metrics of a member, the alert rules and the dashboard with
// Prometheus' own tool.

#include "process/support/testing.hpp"

#include <fstream>
#include <regex>
#include <string>
#include <string_view>
#include <utility>

using namespace harness;

namespace {

/// Replaces the variables of Grafana in a query.
std::string without_variables(std::string query) {
  for (auto [name, value] :
       {std::pair{"$__rate_interval", "5m"}, std::pair{"$job", "kvnode"}})
    for (auto at = query.find(name); at != query.npos; at = query.find(name))
      query.replace(at, std::string_view{name}.size(), value);
  return query;
}

} // namespace

TEST_CASE("the metrics of a leader follow the conventions of Prometheus") {
  if (!installed(promtool))
    return;
  cluster servers;
  servers.start_all();
  auto client = servers.client(servers.await_leader());
  CHECK(client.put("/kv/a", "x").status == 204);
  CHECK(client.get("/kv/a").status == 200);
  CHECK(client.post("/snapshot").status == 200);
  auto metrics = client.get("/metrics");
  REQUIRE(metrics.status == 200);
  CHECK(metrics.body.find("\nraft_peer_lag_entries{peer=")
        != std::string::npos);
  temporary_directory home;
  // These are gauges whose names etcd has chosen.
  std::regex of_etcd{"(etcd_debugging_mvcc_[a-z_]+)_total"};
  std::ofstream{home.path() + "/metrics"}
    << std::regex_replace(metrics.body, of_etcd, "$1");
  check_with_promtool(home.path(), "check metrics <metrics");
}

TEST_CASE("each alert fires when its fault lasts") {
  if (!installed(promtool))
    return;
  check_with_promtool(monitoring_directory, "check rules alerts.yml");
  check_with_promtool(monitoring_directory, "test rules alerts_test.yml");
}

TEST_CASE("the queries of the dashboard are valid") {
  if (!installed(promtool))
    return;
  std::ifstream in{monitoring_directory + "/dashboard.json"};
  auto dashboard = json::parse(in);
  auto rules = json::array();
  for (auto& panel : dashboard["panels"])
    for (auto& target : panel["targets"]) {
      auto query = without_variables(target["expr"].get<std::string>());
      json rule{{"record", "query_" + std::to_string(rules.size())},
                {"expr", query}};
      rules.push_back(rule);
    }
  CHECK(rules.size() > 20);
  json group{{"name", "dashboard"}, {"rules", rules}};
  json file{{"groups", json::array({group})}};
  temporary_directory home;
  // Every JSON text is a YAML text.
  std::ofstream{home.path() + "/rules.yml"} << file;
  check_with_promtool(home.path(), "check rules rules.yml");
}
