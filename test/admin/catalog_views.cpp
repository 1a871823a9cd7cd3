#include "caf/raft/admin/catalog_views.hpp"

#include "caf/raft/running_groups.hpp"

#include <doctest/doctest.h>

#include <chrono>

using namespace caf::raft;

TEST_CASE("a node is not healthy while its catalog waits for the application") {
  auto groups = std::make_shared<running_groups>();
  auto reports = admin::catalog_reporter(groups);
  auto now = std::chrono::steady_clock::now();
  for (auto is_long : {true, false}) {
    groups->set_call(now + std::chrono::hours(is_long ? -1 : 1));
    std::optional<admin::ailment> verdict;
    std::vector<finding> findings;
    reports.health({}, verdict);
    reports.findings({}, findings);
    CHECK(verdict.has_value() == is_long);
    CHECK(findings.size() == (is_long ? 1 : 0));
  }
}

TEST_CASE("a node is not healthy until it has started its members") {
  auto groups = std::make_shared<running_groups>();
  for (auto is_starting : {true, false}) {
    groups->set_starting(is_starting);
    std::optional<admin::ailment> verdict;
    admin::catalog_reporter(groups).health({}, verdict);
    CHECK(verdict.has_value() == is_starting);
  }
}

TEST_CASE("a node is not healthy after the end of its catalog") {
  auto groups = std::make_shared<running_groups>();
  groups->set_catalog_ended();
  auto reports = admin::catalog_reporter(groups);
  std::optional<admin::ailment> verdict;
  std::vector<finding> findings;
  reports.health({}, verdict);
  reports.findings({}, findings);
  CHECK(verdict.value().code == "catalog_ended");
  CHECK(findings.at(0).code == "catalog_ended");
}

TEST_CASE("with a catalog, a lost node is to be retired") {
  auto groups = std::make_shared<running_groups>();
  auto advice_in = [&](group_id group) {
    status member;
    member.group = group;
    std::vector<finding> findings{{"unreachable", log_level::warning, "", ""}};
    admin::catalog_reporter(groups).findings(member, findings);
    return findings.at(0).advice;
  };
  CHECK(advice_in(group_id{1}).empty());
  CHECK(advice_in(in_catalog::own_group).find("kvctl catalog retire")
        != std::string::npos);
}
