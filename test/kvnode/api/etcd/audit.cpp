#include <caf/raft/http/audit.hpp>

#include "kvnode/api/etcd/api.hpp"
#include "kvnode/process/log_text.hpp"
#include "kvnode/process/recent_lines.hpp"
#include "kvnode/support/fake_channel.hpp"
#include "kvnode/support/fake_host.hpp"
#include "kvnode/support/grpc_client.hpp"
#include "kvnode/support/route_text.hpp"

#include <caf/raft/http/http2_session.hpp>
#include <caf/raft/http/http_session.hpp>

#include <doctest/doctest.h>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <memory>
#include <optional>
#include <string>
#include <vector>

using namespace kvnode;
using namespace std::chrono_literals;

namespace {

/// A client of a member with the tokens `ops`, `app` and `part`.
class audit_fixture : public kvnode::testing::fake_host {
public:
  audit_fixture() {
    token_list tokens{{"ops", token_role::admin},
                      {"app", token_role::write},
                      {"part", token_role::write, {}, "own/"}};
    for (auto& x : tokens)
      x.hash = hash_of("secret-" + x.name);
    facts->tokens = std::make_shared<token_file>(tokens);
    facts->changes = store.content;
    facts->has_caught_up = true;
    facts->support = [] { return "{}"; };
    cfg.routes = kvnode::testing::routes_for(facts, true);
    cfg.routes.gateway = etcd::gateway_routes(facts);
    cfg.open_grpc = etcd::grpc_methods(facts);
    cfg.audit = std::make_shared<audit_log>(
      [this](const audit_line& x) { lines.push_back(text_of(x)); });
  }

  /// Sends a request on a new connection.
  void send(std::string_view request, std::string_view token,
            std::string_view body = {}) {
    http.emplace(cfg, all, all.of(0), *this);
    auto header = fmt::format("Authorization: Bearer secret-{}\r\n", token);
    http->receive(
      fmt::format("{} HTTP/1.1\r\nHost: x\r\n{}Content-Length: {}\r\n\r\n",
                  request, token.empty() ? "" : header, body.size()));
    if (!body.empty())
      http->receive(body);
  }

  void call(const std::string& method, const std::string& token,
            std::string_view message) {
    kvnode::testing::grpc_client client;
    client.unary(message, {{":path", "/etcdserverpb." + method},
                           {"token", "secret-" + token}});
    grpc.emplace(cfg, all, all.of(0), *this);
    grpc->receive(client.take_output());
  }

  void end_change(raft::errc code, std::string text = {}) {
    raft::members_changed result;
    result.code = code;
    result.text = std::move(text);
    http->calls().on(asked.back().id, result);
  }

  /// Returns the lines since the last call, without what all have in common.
  std::string take() {
    for (auto& x : lines)
      for (std::string_view common : {"audit: ", ", from 192.0.2.1:7"})
        if (auto at = x.find(common); at != x.npos)
          x.erase(at, common.size());
    return fmt::format("{}", fmt::join(std::exchange(lines, {}), "\n"));
  }

  std::string client_address() const override {
    return "192.0.2.1:7";
  }

  std::vector<std::string> lines;
  kvnode::testing::direct_store store;
  std::shared_ptr<server_facts> facts = std::make_shared<server_facts>();
  std::optional<http_session> http;
  std::optional<http2_session> grpc;
};

audit_line refusal_from(std::string client, std::string token = {}) {
  return {.action = "GET /kv",
          .token = std::move(token),
          .client = std::move(client),
          .outcome = audit_outcome::refused,
          .reason = "no"};
}

} // namespace

TEST_CASE_FIXTURE(audit_fixture,
                  "each change of the members is logged with its token") {
  struct row {
    const char* request;
    const char* body;
    const char* action;
  };
  const row rows[] = {
    {"POST /members", R"({"id":4,"address":"h:1"})", "add member 4 at h:1"},
    {"POST /members", R"({"address":"h:1","voter":false})",
     "add member at h:1 as a learner"},
    {"DELETE /members/3", "", "remove member 3"},
    {"POST /members/3", R"({"voter":true})", "promote member 3"},
    {"POST /members/3", R"({"voter":false})", "demote member 3"},
    {"POST /members/3", R"({"address":"h:2"})", "move member 3 to h:2"},
    {"PUT /members", R"([{"id":1},{"id":2,"voter":false}])",
     "set the members to [1; 2 as a learner]"},
    {"GET /changecluster/h:1,h:2", "", "set the members to [at h:1; at h:2]"},
  };
  for (const auto& x : rows) {
    send(x.request, "ops", x.body);
    end_change(raft::errc::none);
    CHECK(take()
          == fmt::format("{0}, token 'ops': asked\n{0}, token 'ops': done",
                         x.action));
  }
}

TEST_CASE_FIXTURE(audit_fixture,
                  "the audit log tells how a request has ended") {
  send("DELETE /members/3", "ops");
  CHECK(lines
        == std::vector<std::string>{
          "audit: remove member 3, token 'ops', from 192.0.2.1:7: asked"});
  take();
  std::string expected;
  SUBCASE("the leader refuses") {
    end_change(raft::errc::no_leader, "why");
    expected = "failed: why";
  }
  SUBCASE("the time runs out") {
    time += 1min;
    http->expire();
    expected
      = "unknown: no answer in time; the change may or may not take effect";
  }
  SUBCASE("the client leaves") {
    expected = "unknown: the connection ended before the answer did";
  }
  http.reset();
  CHECK(take() == "remove member 3, token 'ops': " + expected);
}

TEST_CASE_FIXTURE(audit_fixture, "a change with two steps is logged once") {
  send("DELETE /3", "ops");
  http->calls().on(asked.back().id, kvnode::testing::key_found(0));
  end_change(raft::errc::none);
  send("GET /changecluster/0.0.0.0:1", "ops");
  http->calls().on(asked.back().id, raft::status_report{});
  CHECK(take().starts_with(
    "remove member 3, token 'ops': asked\n"
    "remove member 3, token 'ops': done\n"
    "set the members to [at 0.0.0.0:1], token 'ops': asked\n"
    "set the members to [at 0.0.0.0:1], token 'ops': failed: other members"));
}

TEST_CASE_FIXTURE(audit_fixture,
                  "a move of the leader is logged by all three protocols") {
  auto check = [&](const char* end) {
    CHECK(
      take()
      == fmt::format("{0}asked\n{0}{1}",
                     "move the leadership to member 2, token 'ops': ", end));
  };
  raft::outcome late{.id = {}, .code = raft::errc::outcome_unknown};
  send("POST /leadership", "ops", R"({"to":2})");
  http->calls().on(asked.back().id, raft::outcome{});
  check("done");
  send("POST /v3/maintenance/transfer-leadership", "ops", R"({"targetID":2})");
  // The member catches up first.
  http->calls().on(asked.back().id, raft::outcome{});
  http->calls().on(asked.back().id, late);
  check(
    "unknown: etcdserver: request timed out, leader transfer took too long");
  call("Maintenance/MoveLeader", "ops", "\x08\x02");
  grpc->calls().on(asked.back().id, raft::outcome{});
  grpc->calls().on(asked.back().id, raft::outcome{});
  check("done");
}

TEST_CASE_FIXTURE(
  audit_fixture,
  "requests for keys, dry runs and invalid changes are not logged") {
  send("PUT /kv/a", "app", "1");
  send("GET /status", "ops");
  send("GET /health", "");
  send("DELETE /members/3?dry_run", "ops");
  send("POST /5", "ops", "a value that was meant for a key");
  http.reset();
  CHECK(take().empty());
}

TEST_CASE_FIXTURE(
  audit_fixture,
  "a refusal names the route and the token, and no key or secret") {
  constexpr auto denied = "refused: the token does not allow this";
  auto check = [&](std::string_view begin, std::string_view end) {
    CHECK(take() == fmt::format("{}: {}", begin, end));
  };
  send("GET /kv/private", "");
  check("GET /kv/*", "refused: the request has no token");
  send("PUT /private", "wrong", "value");
  check("PUT /*", "refused: the token is not valid");
  send("GET /put/private/value", "part");
  check("GET /put/*, token 'part'", denied);
  send("POST /txn", "part", R"({"then":{"delete":"private"}})");
  check("POST /txn, token 'part'", denied);
  send("DELETE /members/3", "app");
  check("DELETE /members/*, token 'app'", denied);
  send("POST /support", "app");
  check("POST /support, token 'app'", denied);
  send("POST /v3/kv/range", "", "{}");
  check("etcdserverpb.KV/Range", "refused: the request has no token");
  send("POST /v3/kv/range", "part", R"({"key":"YQ=="})");
  check("etcdserverpb.KV/Range, token 'part'", denied);
  send("POST /v3/auth/authenticate", "",
       R"({"name":"secret-ops","password":"ops"})");
  http->calls().on(asked.back().id, raft::outcome{});
  check("etcdserverpb.Auth/Authenticate",
        "refused: users are disabled, and this is no token of --tokens");
  call("KV/Put", "wrong", "");
  check("etcdserverpb.KV/Put", "refused: the token is not valid");
  call("Maintenance/MoveLeader", "app", "\x08\x02");
  check("etcdserverpb.Maintenance/MoveLeader, token 'app'", denied);
}

TEST_CASE_FIXTURE(audit_fixture, "a refusal by the store is logged, too") {
  auto answer_with = [&](store_error why) {
    send("POST /txn", "app", R"({"then":{"delete":"private"}})");
    raft::outcome result;
    result.answer = encode_result(store_result{.error = why});
    http->calls().on(asked.back().id, result);
    return take();
  };
  CHECK(answer_with(store_error::denied)
        == "POST /txn, token 'app': refused: the token does not allow this");
  CHECK(answer_with(store_error::session_ended)
        == "POST /txn, token 'app': refused: the token is not valid");
  CHECK(answer_with(store_error::compacted).empty());
}

TEST_CASE_FIXTURE(audit_fixture,
                  "repeated refusals are counted, whatever their port") {
  for (int port = 1; port <= 5; ++port)
    cfg.audit->write(refusal_from(fmt::format("[::1]:{}", port)));
  CHECK(take() == "GET /kv, from [::1]:1: refused: no");
  cfg.audit->write_counts();
  CHECK(take() == "GET /kv, from [::1]: refused 4 times: no");
  cfg.audit->write_counts();
  CHECK(take().empty());
  cfg.audit->write(refusal_from("[::1]:6"));
  CHECK(take() == "GET /kv, from [::1]:6: refused: no");
}

TEST_CASE_FIXTURE(audit_fixture,
                  "many strangers neither flood the log nor hide a token") {
  for (size_t i = 0; i < audit_log::max_refusals + 1000; ++i)
    cfg.audit->write(refusal_from(fmt::format("host{}:1", i)));
  CHECK(lines.size() == audit_log::max_refusals);
  take();
  cfg.audit->write(refusal_from("h:1", "app"));
  cfg.audit->write_counts();
  CHECK(take()
        == "GET /kv, token 'app', from h:1: refused: no\n"
           "other requests: refused 1000 times: they have no valid token");
}

TEST_CASE("a line of the audit log has its fields in JSON") {
  auto x = refusal_from("h:1");
  auto line = log_text{log_format::json, raft::server_id{1}}.line(
    {raft::log_level::warning, {}, text_of(x)}, {}, &x);
  CHECK(
    line.ends_with(R"("audit":{"action":"GET /kv","token":null,"client":"h:1",)"
                   R"("outcome":"refused","reason":"no","count":1}})"
                   "\n"));
}

TEST_CASE("only the newest lines are kept for a report") {
  recent_lines lines{14};
  for (int i = 1; i <= 5; ++i)
    lines.add(fmt::format(R"({{"n":{}}})", i));
  CHECK(
    lines.report({{"--id", "2"}})
    == R"({"options":{"--id":"2"},"dropped_lines":3,"log":[{"n":4},{"n":5}]})");
}

TEST_CASE_FIXTURE(audit_fixture, "the log tells similar names of users apart") {
  store.store.enter_version(3);
  auto line_for = [&](std::string_view name) {
    send("POST /v3/auth/user/delete", "ops",
         nlohmann::json{{"name", name}}.dump());
    // The member catches up first.
    http->calls().on(asked.back().id, raft::outcome{});
    auto result = take();
    http.reset();
    lines.clear();
    return result;
  };
  CHECK(line_for("ann").starts_with("delete user ann,"));
  CHECK(line_for("ann ").starts_with("delete user 'ann ',"));
  CHECK(line_for("'ann'").starts_with(R"(delete user '\'ann\'',)"));
  CHECK(line_for("a\\n").starts_with(R"(delete user a\\n,)"));
}
