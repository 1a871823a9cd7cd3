#include "kvnode/api/http/route_table.hpp"
#include "kvnode/store/user_table.hpp"
#include "kvnode/support/api_fixture.hpp"

using namespace kvnode;
using namespace kvnode::testing;

namespace {

/// The user `ann` may read and write the key `a`, which is `YQ==`.
struct users_fixture : api_fixture {
  users_fixture() {
    store.store.enter_version(3);
    facts->changes = store.content;
    facts->has_caught_up = true;
    facts->logins.password_cost = 4;
    facts->wall_clock = [this] { return now; };
    add_routes(options, facts, {}, false);
    CHECK(post("auth/enable", "")
          == expanded("412 !9 root user does not exist"));
    for (const auto* name : {"root", "ann"})
      for (const auto* path :
           {"auth/user/add", "auth/role/add", "auth/user/grant"})
        as_root(
          path,
          fmt::format(
            R"({{"name":"{0}","user":"{0}","role":"{0}","password":"p"}})",
            name));
    as_root("auth/role/grant",
            R"({"name":"ann","perm":{"permType":2,"key":"YQ=="}})");
    as_root("auth/enable", "");
    root = log_in("root");
    token = log_in("ann");
  }

  void as_root(std::string_view path, std::string_view body) {
    auto own = std::exchange(token, root);
    auto answer = post(path, body);
    REQUIRE_MESSAGE(answer.starts_with("200"), answer);
    token = own;
  }

  /// Returns the header for the session, or the status of the refusal.
  std::string log_in(std::string_view name, std::string_view password = "p") {
    auto answer
      = post("auth/authenticate",
             fmt::format(R"({{"name":"{}","password":"{}"}})", name, password));
    auto at = answer.find("kvnode_");
    return at == answer.npos
             ? answer.substr(0, 3)
             : "Bearer " + answer.substr(at, answer.rfind('"') - at);
  }

  /// Returns the status of a write and a read by each API.
  std::string use(const std::string& key) {
    auto body = fmt::format(R"({{"key":"{}"}})", base64(key));
    std::array all{post("kv/put", body), post("kv/range", body),
                   send(request_for(http_method::put, "/kv/" + key, "x")),
                   get("/kv/" + key)};
    return fmt::format("{:.3}", fmt::join(all, " "));
  }

  raft::bytes saved() {
    raft::bytes result;
    for (auto view = store.store.view(); view->read(result, 100);) {
      // nop
    }
    return result;
  }

  static constexpr std::string_view allowed = "200 200 204 200";
  raft::wall_time now{std::chrono::hours(1)};
  std::string root;
};

} // namespace

TEST_CASE_FIXTURE(users_fixture, "a user has the same rights in both APIs") {
  CHECK(use("a") == allowed);
  CHECK(use("b") == "403 403 403 403");
  for (const auto* path : {"/log", "/_api/backup", "/kv", "/_api/leases"})
    CHECK(get(path).substr(0, 3) == "403");
  for (const auto* path :
       {"auth/disable", "auth/user/list", "auth/user/get", "cluster/member/add",
        "kv/compaction", "maintenance/snapshot"})
    CHECK(post(path, R"({"name":"root"})").substr(0, 3) == "403");
  as_root("auth/role/grant", R"({"name":"ann","perm":{"key":"YQ=="}})");
  CHECK(use("a") == "403 200 403 200");
  token.clear();
  CHECK(use("a") == "400 400 401 401");
  token = root;
  CHECK(get("/version").substr(0, 3) == "200");
  token.clear();
  as_root("auth/disable", "");
  CHECK(use("b") == allowed);
}

TEST_CASE_FIXTURE(users_fixture,
                  "the store refuses strangers that a lagging member admits") {
  history->takes_senders = true;
  facts->changes = history;
  token.clear();
  CHECK(use("a") == "400 400 401 401");
  for (const auto* path : {"auth/disable", "kv/compaction", "lease/grant"})
    CHECK(post(path, "") == expanded("400 !3 user name is empty"));
}

TEST_CASE_FIXTURE(
  users_fixture,
  "a member that knows no users yet does not call a session invalid") {
  require_tokens({{"all", token_role::admin}});
  facts->changes = direct_store{}.content;
  CHECK(get("/kv/a").starts_with("503"));
}

TEST_CASE_FIXTURE(users_fixture, "a session ends") {
  SUBCASE("with its time") {
    now += facts->logins.session_time;
    CHECK(use("a") == allowed);
    now += std::chrono::seconds(1);
  }
  SUBCASE("with its password") {
    as_root("auth/user/changepw", R"({"name":"ann","password":"q"})");
  }
  SUBCASE("with its user, even if another one gets the name") {
    as_root("auth/user/delete", R"({"name":"ann"})");
    as_root("auth/user/add", R"({"name":"ann","password":"p"})");
  }
  CHECK(use("a") == "401 401 401 401");
  status.members.value = std::make_shared<raft::configuration>();
  // Patroni needs these to begin another one.
  CHECK(post("cluster/member/list", "").starts_with("200"));
  CHECK(get("/version").starts_with("200"));
  CHECK(log_in("root").starts_with("Bearer"));
}

TEST_CASE_FIXTURE(users_fixture, "only an aged session in use is renewed") {
  auto renewals = [this] {
    use("a");
    return store.content->users()->take_renewals(10).size();
  };
  CHECK(renewals() == 0);
  now += facts->logins.session_time / 2;
  CHECK(renewals() == 1);
  facts->logins.has_fixed_sessions = true;
  CHECK(renewals() == 0);
  facts->logins.has_fixed_sessions = false;
  now += facts->logins.session_time;
  CHECK(renewals() == 0);
}

TEST_CASE_FIXTURE(users_fixture, "passwords can be guessed only slowly") {
  for (size_t i = 0; i < login_limit::max_failures; ++i)
    CHECK(log_in("ann", R"(p\u0000)") == "400");
  CHECK(log_in("ann") == "429");
  CHECK(log_in("root").starts_with("Bearer"));
  now += std::chrono::seconds(1);
  CHECK(log_in("ann").starts_with("Bearer"));
  as_root("auth/user/add", R"({"name":"bob","options":{"no_password":true}})");
  CHECK(log_in("bob", "") == "400");
  token = root;
  CHECK(post("auth/user/changepw", R"({"name":"bob"})").substr(0, 3) == "400");
}

TEST_CASE_FIXTURE(users_fixture,
                  "a user cannot use a lease with the keys of others") {
  constexpr auto lease
    = R"({"ID":7,"TTL":60,"lease":7,"keys":true,"key":"YQ=="})";
  for (const auto* path : {"lease/grant", "kv/put", "lease/timetolive"})
    CHECK(post(path, lease).substr(0, 3) == "200");
  as_root("kv/put", R"({"lease":7,"key":"Yg=="})");
  for (const auto* path :
       {"kv/put", "lease/timetolive", "lease/keepalive", "lease/revoke"})
    CHECK(post(path, lease).substr(0, 3) == "403");
}

TEST_CASE_FIXTURE(users_fixture, "root cannot be locked out") {
  token = root;
  for (const auto* path :
       {"auth/user/delete", "auth/user/revoke", "auth/role/delete"})
    CHECK(post(path, R"({"name":"root","role":"root"})")
          == expanded("400 !3 invalid auth management"));
}

TEST_CASE_FIXTURE(users_fixture, "a snapshot has users, roles and sessions") {
  auto before = saved();
  as_root("auth/role/delete", R"({"role":"ann"})");
  as_root("auth/disable", "");
  auto loader = store.store.loader();
  loader->write(before);
  loader->finish();
  CHECK((saved() == before));
  CHECK(use("a") == allowed);
  CHECK(use("b") == "403 403 403 403");
}

TEST_CASE_FIXTURE(users_fixture,
                  "a certificate names a user only if the member is told so") {
  token.clear();
  auto request = request_for(http_method::put, "/kv/a", "x");
  request.connection.certified_name = "ann";
  CHECK(send(request).substr(0, 3) == "401");
  facts->logins.by_certificate = true;
  CHECK(send(request).substr(0, 3) == "204");
  request.target = "/kv/b";
  CHECK(send(request).substr(0, 3) == "403");
}

TEST_CASE_FIXTURE(users_fixture,
                  "a transaction has as many parts as its member allows") {
  auto body = fmt::format(
    R"({{"compare":[{}]}})",
    fmt::join(std::vector<std::string>(200, R"({"key":"YQ=="})"), ","));
  facts->max_parts = 199;
  CHECK(post("kv/txn", body).substr(0, 3) == "400");
  facts->max_parts = 200;
  CHECK(post("kv/txn", body).substr(0, 3) == "200");
}
