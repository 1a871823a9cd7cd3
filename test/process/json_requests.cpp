// Compiled alone, since it registers a state machine.
//
// Commands and queries as JSON, for nodes in this process, with real clients.

#include "process/support/application_nodes.hpp"
#include "test_file.hpp"

#include "caf/raft/admin/as_json.hpp"
#include "caf/raft/backup.hpp"
#include "caf/raft/running_groups.hpp"

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

namespace json_test {

struct deposit {
  int64_t amount = 0;
  std::string note{};
};

/// Answers with bytes that are no text.
struct garble {};

struct notice {
  using is_notice = void;
};

struct get_balance {
  static constexpr auto json_name = "balance";
};

struct account {
  using commands = caf::raft::list<deposit, garble, notice>;
  using queries = caf::raft::list<get_balance>;
  static constexpr bool quick = true;
  static constexpr bool snapshots = true;

  int64_t apply(caf::raft::index_t, const deposit& x) {
    return sum += x.amount;
  }

  std::string apply(caf::raft::index_t, garble) {
    ++sum;
    return "\xff";
  }

  bool apply(caf::raft::index_t, notice) const {
    return true;
  }

  int64_t query(get_balance) const {
    return sum;
  }

  int64_t sum = 0;
};

} // namespace json_test

CAF_RAFT_REGISTER_FROM(raft::first_application_type_id + 1100,
                       json_test::account)

namespace json_test {

using namespace harness;
using namespace std::chrono_literals;

namespace raft = caf::raft;
namespace admin = raft::admin;
namespace in_catalog = raft::in_catalog;

namespace {

const std::string five = R"({"amount":5})";

/// Returns the answer of the state machine, or the status and the code.
std::string gist(const http_answer& x) {
  if (x.status == 200)
    return x.body;
  return fmt::format("{} {}", x.status,
                     nlohmann::json::parse(x.body).value("error", ""));
}

/// Repeats a deposit as a client should.
http_answer pay(http_client& at, const std::string& key,
                const std::string& body = five,
                const std::string& group = "north") {
  http_answer result;
  await(
    "an outcome",
    [&] {
      result = at.send({"POST",
                        "/groups/" + group + "/deposit",
                        body,
                        {{"Idempotency-Key", key}}});
      return result.status < 500;
    },
    120s);
  return result;
}

struct one_group : application_nodes {
  one_group() {
    REQUIRE(raft::ask(group, get_balance{}));
  }

  raft::group_of<account> group
    = nodes[0]->spawn_group<account>(timing).value();
  admin::server_settings cfg{.json = {admin::as_json<account>("north", group)}};
};

/// The group "north" has one member, at the first node.
struct three_nodes : application_nodes {
  three_nodes() : application_nodes(3) {
    for (size_t i = 0; i < nodes.size(); ++i) {
      catalogs.push_back(
        nodes[i]->spawn_catalog<account>({timing, timing, 1}).value());
      at.push_back(serve(
        {.json = {admin::as_json<account, deposit, get_balance>(catalogs[i])}},
        i));
    }
    insist(in_catalog::create{"north", {raft::server_id{1}}});
  }

  template <class Request>
  void insist(const Request& x) {
    await(
      "the catalog", [&] { return bool{raft::ask(catalogs[0], x)}; }, 120s);
  }

  /// Lets each node learn the newest state of the catalog.
  void catch_up() {
    for (auto& x : catalogs)
      await("the group",
            [&] { return bool{raft::ask(x, in_catalog::open{"north"})}; });
  }

  std::vector<in_catalog::handle_of<account>> catalogs;
  std::vector<http_client> at;
};

} // namespace

TEST_CASE_FIXTURE(one_group, "commands and queries are served as JSON") {
  auto at = serve(cfg);
  auto paid = at.post("/groups/north/deposit", five);
  CHECK(gist(paid) == "5");
  CHECK(gist(at.post("/_api/groups/n%6Frth/balance", "{}")) == "5");
  std::string read = "/groups/north/balance?consistency=";
  auto seen = at.get(read + "at-least:" + paid.header("raft-index"));
  CHECK(gist(seen) == "5");
  CHECK(seen.header("raft-read") == "at-least");
  CHECK(at.get(read + "local").header("raft-read") == "local");
  for (auto mode : {"linearizable", "lease", "at-most:100"})
    CHECK(gist(at.get(read + mode)) == "5");
  CHECK(at.get("/?json_offer.js").body.ends_with("true;\n"));
  CHECK(serve().get("/groups/north/balance").status == 404);
}

TEST_CASE_FIXTURE(one_group, "a request that is refused has no effect") {
  auto at = serve(cfg);
  auto typo = at.post("/groups/north/deposit", R"({"amount":5,"not":""})");
  CHECK(gist(typo) == "400 bad_request");
  CHECK(nlohmann::json::parse(typo.body)["field"] == "not");
  for (std::string path :
       {"", "north", "north/", "/deposit", "south/deposit", "north/notice"})
    CHECK(gist(at.post("/groups/" + path, five)) == "404 not_found");
  for (std::string path : {"deposit?amount=5", "deposit?consistency=local",
                           "balance?consistency=x", "%"})
    CHECK(gist(at.post("/groups/north/" + path)) == "400 bad_request");
  CHECK(at.send({"GET", "/groups/north/deposit", five}).status == 405);
  CHECK(at.send({"POST",
                 "/groups/north/deposit",
                 five,
                 {{"Origin", "http://other.test"}}})
          .status
        == 403);
  CHECK(pay(at, "").status == 400);
  CHECK(pay(at, std::string(256, 'k')).status == 400);
  CHECK(header_after(at.port(),
                     "POST /groups/north/deposit HTTP/1.1\r\nHost: "
                     "a\r\nContent-Length: 1048577\r\n\r\n",
                     30s)
          .starts_with("HTTP/1.1 413"));
  CHECK(gist(at.get("/groups/north/balance")) == "0");
}

TEST_CASE_FIXTURE(one_group,
                  "a command whose answer is no JSON counts as done") {
  auto at = serve(cfg);
  CHECK(gist(at.post("/groups/north/garble")) == "202 answer_lost");
  CHECK(gist(at.get("/groups/north/balance")) == "1");
}

TEST_CASE_FIXTURE(one_group, "a group that has ended refuses requests") {
  auto at = serve(cfg);
  REQUIRE(raft::ask(group, raft::leave{}));
  caf::scoped_actor {
    group.home_system()
    } -> wait_for(group);
  CHECK(gist(at.post("/groups/north/deposit", five)) == "503 removed");
}

TEST_CASE_FIXTURE(one_group, "tokens have their roles, prefixes and keys") {
  auto line = [](const char* secret, admin::token_role role,
                 const char* prefix) {
    return admin::line_of({"same", role, admin::hash_of(secret), prefix})
           + "\n";
  };
  // A node that checks no tokens yet must agree on the keys.
  http_client unchecked{serve(cfg).port(), 30s, {.token = "all"}};
  CHECK(gist(pay(unchecked, "key")) == "5");
  cfg.tokens = write("tokens", line("all", admin::token_role::write, "")
                                 + line("no", admin::token_role::write, "no")
                                 + line("so", admin::token_role::write, "so")
                                 + line("reader", admin::token_role::read, ""));
  auto port = serve(cfg).port();
  const std::array<const char*, 3> rows[]{
    {"all", "5", "5"},
    {"no", "10", "10"},
    {"all", "5", "10"},
    {"so", "403 forbidden", "403 forbidden"},
    {"reader", "403 forbidden", "10"},
    {"", "401 unauthorized", "401 unauthorized"}};
  for (auto [token, paid, balance] : rows) {
    http_client at{port, 30s, {.token = token}};
    CHECK(gist(pay(at, "key")) == std::string{paid});
    CHECK(gist(at.post("/groups/north/balance")) == std::string{balance});
  }
  CHECK(http_client{port}.get("/openapi.json").status == 401);
}

TEST_CASE_FIXTURE(one_group, "ambiguous offers are refused at the start") {
  auto twice = admin::as_json<account, deposit, deposit>("a", group);
  for (auto& x : {twice, cfg.json[0], admin::as_json<account>("", group),
                  admin::as_json<account>("a", {})})
    CHECK_FALSE(admin::serve(*nodes[0], {.json = {cfg.json[0], x}}));
  CHECK_FALSE(admin::serve(*nodes[0], {.json = cfg.json, .key_lifetime = 0s}));
}

TEST_CASE_FIXTURE(
  three_nodes, "a key holds at each node, after a move and after a restore") {
  CHECK(gist(pay(at[1], "a", R"({"amount":5,"note":"x"})")) == "5");
  auto check_all = [&] {
    for (auto& x : at) {
      auto again = pay(x, "a", R"({"note": "x", "amount": 5})");
      CHECK(gist(again) == "5");
      CHECK(again.header("idempotent-replayed") == "true");
      CHECK(gist(pay(x, "a", R"({"amount":6})")) == "422 key_reused");
    }
  };
  check_all();
  auto backup = home.path() + "/backup";
  REQUIRE(raft::in_backup::save(*nodes[0], backup));
  insist(in_catalog::move_group{"north", {raft::server_id{3}}});
  int64_t sum = 5;
  await(
    "the move",
    [&] {
      for (auto& x : at) {
        auto next = std::to_string(sum += 5);
        CHECK(gist(pay(x, next)) == next);
      }
      return !nodes[0]->groups()->find("north");
    },
    120s);
  check_all();
  REQUIRE(raft::in_backup::restore(*nodes[1], backup, {.replace = true}));
  catch_up();
  check_all();
  CHECK(gist(pay(at[0], "b")) == "10");
}

TEST_CASE_FIXTURE(three_nodes, "a name is served while the catalog has it") {
  CHECK(gist(pay(at[2], "a", five, "nor")) == "404 not_found");
  CHECK(gist(pay(at[2], "a", five, std::string(256, 'n'))) == "404 not_found");
  CHECK(gist(at[2].post("/groups/north/garble")) == "404 not_found");
  for (auto round = 0; round < 2; ++round) {
    insist(in_catalog::create{"eu/west"});
    CHECK(gist(pay(at[2], std::to_string(round), five, "eu/west")) == "5");
    insist(in_catalog::remove{"eu/west"});
    await("the end",
          [&] { return at[2].get("/groups/eu/west/balance").status == 404; });
  }
  // The tests of the console read this file.
  auto known
    = nlohmann::json::parse(std::ifstream{test_file("console/openapi.json")});
  auto api = nlohmann::json::parse(at[0].get("/openapi.json").body);
  api.erase("info");
  CHECK(api == known);
}

TEST_CASE("without a majority of the catalog, a command is not done") {
  application_nodes x{3};
  auto catalog
    = x.nodes[0]->spawn_catalog<account>({x.timing, x.timing}).value();
  auto at = x.serve({.json = {admin::as_json<account>(catalog)}});
  // On a busy machine, the server's own time limit may come first.
  await(
    "the refusal",
    [&] {
      return gist(at.post("/groups/north/deposit", five)) == "503 no_leader";
    },
    25s);
}

} // namespace json_test
