#include "kvnode/api/http/route_table.hpp"
#include "kvnode/api/http/unknown_users.hpp"
#include "kvnode/store/user_table.hpp"
#include "kvnode/support/api_fixture.hpp"

#include <caf/raft/http/audit.hpp>

#include <nlohmann/json.hpp>

#include <set>

using namespace kvnode;
using namespace kvnode::testing;

namespace {

/// The user `ann` may read and write the key `a`, which is `YQ==`.
struct users_fixture : api_fixture {
  users_fixture() {
    store.store.enter_version(3);
    facts->changes = store.content;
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
    // Tests stand in for a restart by clearing `has_caught_up`.
    facts->has_passed_barrier = false;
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
  CHECK(use("a") == "400 400 503 503");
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

TEST_CASE_FIXTURE(users_fixture,
                  "a refused login names only a user who exists") {
  auto refusal_of = [&](std::string_view name) {
    CHECK(log_in(name, "wrong") == "400");
    REQUIRE(channel->audited);
    return text_of(channel->audited->line());
  };
  CHECK(refusal_of("ann").find("as user 'ann'") != std::string::npos);
  CHECK(refusal_of("hunter2").find("hunter2") == std::string::npos);
}

TEST_CASE_FIXTURE(users_fixture, "a session ends") {
  SUBCASE("with its time") {
    now += facts->logins.session_time;
    CHECK(use("a") == allowed);
    now += std::chrono::seconds(1);
  }
  SUBCASE("with a session time that was lowered") {
    auto users = store.content->users();
    users->note_time({});
    users->note_time(raft::time_point{std::chrono::seconds(61)});
    CHECK(use("a") == allowed);
    facts->logins.session_time = std::chrono::minutes(1);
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

TEST_CASE_FIXTURE(users_fixture, "only the first 72 bytes of a login count") {
  std::string password(72, 'x');
  as_root("auth/user/changepw",
          fmt::format(R"({{"name":"ann","password":"{}"}})", password));
  CHECK(log_in("ann", password + std::string(2000, 'y')).starts_with("Bearer"));
  CHECK(log_in("ann", password.substr(1)) == "400");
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
  for (size_t i = 0; i < login_queue::max_failures; ++i)
    CHECK(log_in("ann", fmt::format(R"(p\u0000{})", i)) == "400");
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

TEST_CASE_FIXTURE(users_fixture, "an old password does not shut out the new") {
  for (auto i = 0; i < 10; ++i)
    CHECK(log_in("ann", "q") == "400");
  CHECK(log_in("ann").starts_with("Bearer"));
  as_root("auth/user/changepw", R"({"name":"ann","password":"q"})");
  CHECK(log_in("ann", "q").starts_with("Bearer"));
}

TEST_CASE_FIXTURE(users_fixture,
                  "a login may be repeated if its session is not stored") {
  pb::AuthenticateRequest request;
  request.set_name("ann");
  request.set_password("p");
  open("/etcdserverpb.Auth/Authenticate");
  deliver(request);
  // The barrier and the hash.
  channel->answer_next();
  channel->answer_next();
  channel->failure = raft::errc::outcome_unknown;
  channel->settle();
  CHECK(std::get<ask_machine>(channel->requests.back()).kind
        == raft::request_kind::command);
  CHECK(channel->end_text == etcd::member_is_behind().text);
}

TEST_CASE_FIXTURE(users_fixture, "a login waits while others are hashed") {
  std::vector<login_queue::ticket> others;
  for (size_t i = 0; i < places_for_hashes(); ++i)
    facts->hashes.poll(
      others.emplace_back(facts->hashes.join("h", std::to_string(i), "", 0)));
  CHECK(post("auth/authenticate", R"({"name":"ann","password":"p"})") == "0 ");
  others.clear();
  running->on_alarm();
  channel->settle();
  CHECK(channel->status == 200);
}

TEST_CASE_FIXTURE(users_fixture,
                  "a login that is given up leaves its hash to the others") {
  pb::AuthenticateRequest request;
  request.set_name("ann");
  request.set_password("p");
  constexpr auto path = "/etcdserverpb.Auth/Authenticate";
  open(path);
  deliver(request);
  channel->answer_next();
  fake_channel to{store};
  auto second = methods({path}, to);
  second->on_message(request.SerializeAsString());
  to.settle();
  CHECK(!to.end);
  renew_channel();
  second->on_alarm();
  to.settle();
  CHECK(to.end == grpc_code::ok);
}

TEST_CASE_FIXTURE(users_fixture, "a reader may use leases without keys") {
  constexpr auto lease = R"({"ID":7,"TTL":60,"lease":7,"key":"YQ=="})";
  as_root("auth/role/grant", R"({"name":"ann","perm":{"key":"YQ=="}})");
  for (const auto* path : {"lease/grant", "lease/keepalive", "lease/timetolive",
                           "lease/revoke", "lease/grant"})
    CHECK(post(path, lease).substr(0, 3) == "200");
  as_root("kv/put", lease);
  for (const auto* path : {"kv/put", "lease/keepalive", "lease/revoke"})
    CHECK(post(path, lease).substr(0, 3) == "403");
}

TEST_CASE_FIXTURE(users_fixture,
                  "a certificate without a user has no rights, as in etcd") {
  facts->logins.by_certificate = true;
  auto code_of = [this](std::string_view path) {
    renew_channel();
    running = methods({.path = path, .certified_name = "probe"}, *channel);
    deliver(pb::Empty{});
    channel->settle();
    return channel->end;
  };
  CHECK(code_of("/etcdserverpb.KV/Range") == grpc_code::permission_denied);
  CHECK(code_of("/etcdserverpb.Maintenance/Alarm") == grpc_code::ok);
}

// `etcdctl endpoint health` reads the key `health`, and counts a refusal as a success.
TEST_CASE_FIXTURE(users_fixture,
                  "only a member with a majority denies a probe") {
  facts->logins.by_certificate = true;
  require_tokens(
    {{"few", token_role::read, {}, "a"}, {"none", token_role::none}});
  pb::RangeRequest probe;
  probe.set_key("health");
  const grpc_head clients[] = {{.token = token},
                               {.token = "few"},
                               {.token = "none"},
                               {.certified_name = "ann"},
                               {.certified_name = "probe"}};
  for (auto head : clients) {
    CAPTURE(head.token.value_or(head.certified_name));
    head.path = "/etcdserverpb.KV/Range";
    auto code_with = [&](raft::errc of_group) {
      failure = of_group;
      renew_channel();
      running = methods(head, *channel);
      deliver(probe);
      channel->settle();
      return channel->end;
    };
    CHECK(code_with(raft::errc::none) == grpc_code::permission_denied);
    CHECK(code_with(raft::errc::no_leader) == grpc_code::unavailable);
    status.symptoms.log_waits = std::chrono::hours(1);
    CHECK(code_with(raft::errc::none) == grpc_code::unavailable);
    status.symptoms.log_waits = {};
  }
}

TEST_CASE_FIXTURE(users_fixture, "an open stream keeps its session alive") {
  fake_channel to{store, nullptr};
  auto stream = methods({"/etcdserverpb.Lease/LeaseKeepAlive", token}, to);
  stream->on_message(pb::LeaseRequest{}.SerializeAsString());
  to.settle();
  now += facts->logins.session_time / 2;
  stream->on_alarm();
  CHECK(store.content->users()->take_renewals(10).size() == 1);
}

TEST_CASE_FIXTURE(
  users_fixture,
  "only Node's watch is cancelled before its stream is refused") {
  now += 2 * facts->logins.session_time;
  pb::WatchRequest request;
  request.mutable_create_request()->set_key("a");
  std::string_view agent = "grpc-node-js/1.8.0";
  auto reason_for = [&](std::string_view session, grpc_code code) {
    fake_channel to{store, nullptr};
    auto stream = methods({.path = "/etcdserverpb.Watch/Watch",
                           .token = session,
                           .user_agent = agent},
                          to);
    stream->on_message(request.SerializeAsString());
    to.settle();
    CHECK(to.end == code);
    if (to.sent.empty())
      return std::string{};
    pb::WatchResponse x;
    REQUIRE(x.ParseFromString(to.sent.at(0)));
    CHECK((x.created() && x.canceled()));
    return x.cancel_reason();
  };
  CHECK(reason_for(token, grpc_code::unauthenticated)
        == "rpc error: code = Unauthenticated desc = etcdserver: invalid auth "
           "token");
  CHECK(reason_for("", grpc_code::invalid_argument)
          .ends_with("user name is empty"));
  agent = "grpc-go/1.33.3";
  CHECK(reason_for("", grpc_code::invalid_argument) == "");
}

TEST_CASE_FIXTURE(users_fixture, "a watch outlasts the switch of users") {
  fake_thread thread{{.changes = store.content}};
  fake_channel to{store, &thread};
  pb::WatchRequest request;
  request.mutable_create_request()->set_key("a");
  auto watch_with = [&](std::string_view session) {
    auto result = methods({"/etcdserverpb.Watch/Watch", session}, to);
    result->on_message(request.SerializeAsString());
    to.settle();
    REQUIRE(to.sent.size() == 1);
    return result;
  };
  auto write = [&] {
    as_root("kv/put", R"({"key":"YQ=="})");
    thread.watches().turn({});
  };
  SUBCASE("it goes on when they are disabled") {
    auto stream = watch_with(token);
    as_root("auth/disable", "");
    stream->on_alarm();
    write();
    CHECK(!to.end);
    pb::WatchResponse last;
    REQUIRE(last.ParseFromString(to.sent.back()));
    CHECK(last.events_size() == 1);
  }
  SUBCASE("its client is told to come again when they are enabled") {
    as_root("auth/disable", "");
    auto stream = watch_with("");
    as_root("auth/enable", "");
    root = log_in("root");
    write();
    CHECK(to.sent.size() == 1);
    CHECK(to.end == grpc_code::unavailable);
  }
}

TEST_CASE_FIXTURE(users_fixture,
                  "a login before users are enabled gives no rights") {
  as_root("auth/disable", "");
  CHECK(log_in("ann") == "412");
  auto end_with = [this](const char* password) {
    pb::AuthenticateRequest request;
    request.set_name("ann");
    request.set_password(password);
    open("/etcdserverpb.Auth/Authenticate");
    deliver(request);
    channel->settle();
    return channel->end;
  };
  CHECK(end_with("q") == grpc_code::failed_precondition);
  REQUIRE(end_with("p") == grpc_code::ok);
  pb::AuthenticateResponse response;
  REQUIRE(response.ParseFromString(channel->sent.at(0)));
  token = "Bearer " + response.token();
  CHECK(use("a") == allowed);
  as_root("auth/enable", "");
  CHECK(use("a") == "401 401 401 401");
}

// -- a member that does not know the users yet --------------------------------

namespace {

/// Its copy is from before the users, and it has no leader that could tell it more.
struct unknowing_fixture : users_fixture {
  unknowing_fixture() {
    history->takes_senders = true;
    facts->changes = history;
    facts->has_caught_up = false;
    facts->support = [] { return "{}"; };
    failure = raft::errc::no_leader;
    token.clear();
    options.rows.clear();
    options.other_rows.clear();
    add_routes(options, facts, {}, true);
  }

  /// The store judges commands and linearizable reads when it serves them.
  bool has_kept_closed() const {
    auto is_harmless = [](const group_request& x) {
      auto* y = std::get_if<ask_machine>(&x);
      return y != nullptr && y->kind != raft::request_kind::local_query
             && y->mode.kind == raft::read_as::kind::linearizable;
    };
    return channel->status != 200
           && std::ranges::all_of(channel->requests, is_harmless);
  }
};

} // namespace

TEST_CASE_FIXTURE(unknowing_fixture,
                  "a member that does not know the users closes each route") {
  std::vector<std::string> paths{"/a", "/4", "/changecluster/a:1"};
  for (const auto& x : options.rows)
    paths.push_back(fmt::format("/_api{}", x.path));
  for (const auto& x : options.other_rows)
    paths.emplace_back(x.path);
  std::set<std::string> open;
  for (const auto& path : paths)
    for (auto method : {http_method::get, http_method::put, http_method::post,
                        http_method::del})
      for (const auto* query : {"", "&consistency=local", "&watch&from=1"})
        for (const auto* body : {"", R"({"id":4,"address":"a:4"})", "a:4"}) {
          auto target
            = path + (path.size() > 1 && path.back() == '/' ? "4" : "")
              + (*query != 0 ? "?x" : "?consistency=at-least:1") + query;
          send(request_for(method, target, body));
          if (!has_kept_closed())
            open.insert(
              fmt::format("{} {}", name_of(method),
                          path.substr(path.starts_with("/_api/") ? 5 : 0)));
        }
  CHECK(fmt::format("{}", fmt::join(open, ", "))
        == "GET /explain, GET /health, GET /livez, GET /members, "
           "GET /metrics, GET /readyz, GET /status");
  CHECK(get("/log").find("whether users are enabled") != std::string::npos);
  get("/version?consistency=at-least:1");
  CHECK(has_kept_closed());
}

TEST_CASE_FIXTURE(unknowing_fixture,
                  "a member that does not know the users closes each method") {
  facts->has_leader = false;
  std::vector<std::string_view> answered;
  for (const auto& x : etcd::method_names()) {
    open(fmt::format("/{}/{}", x.service, x.method));
    deliver(pb::Empty{});
    channel->settle();
    auto* first = channel->requests.empty()
                    ? nullptr
                    : std::get_if<ask_machine>(&channel->requests.front());
    if (first == nullptr || first->kind != raft::request_kind::barrier
        || channel->end != grpc_code::unavailable)
      answered.push_back(x.method);
  }
  CHECK(fmt::format("{}", fmt::join(answered, " "))
        == "MemberList Status Downgrade Check Watch");
}

TEST_CASE_FIXTURE(unknowing_fixture,
                  "a request waits until its member knows the users") {
  failure = raft::errc::none;
  auto request = request_for(http_method::post, "/snapshot");
  SUBCASE("and is refused if there are some") {
    auto todo = route(request, options);
    facts->changes = store.content;
    renew_channel();
    running = todo.open(*channel);
    running->on_message({});
    channel->settle();
    CHECK(channel->status == 503);
    CHECK(send(request).starts_with("401"));
  }
  SUBCASE("and is served if there are none") {
    CHECK(send(request).starts_with("200"));
  }
  SUBCASE("unless it has a token of the file") {
    require_tokens({{"all", token_role::admin}});
    token = "Bearer all";
    CHECK(send(request).starts_with("200"));
    CHECK(channel->requests.size() == 1);
  }
}

TEST_CASE_FIXTURE(users_fixture,
                  "a session that has ended unknown to a member is of no use") {
  facts->has_caught_up = false;
  CHECK(send(request_for(http_method::put, "/kv/a", "x")).starts_with("503"));
  auto request = request_for(http_method::get, "/kv/a");
  request.authorization = token;
  auto todo = route(request, options);
  facts->has_caught_up = true;
  as_root("auth/disable", "");
  as_root("auth/enable", "");
  renew_channel();
  running = todo.open(*channel);
  running->on_message({});
  channel->settle();
  CHECK(channel->status == 401);
}

TEST_CASE_FIXTURE(unknowing_fixture,
                  "a member that lags catches up before it changes members") {
  facts->has_caught_up = true;
  send(request_for(http_method::del, "/members/4"));
  CHECK(has_kept_closed());
}

TEST_CASE_FIXTURE(unknowing_fixture,
                  "the log hides what a stranger may have no right to see") {
  auto op_of = [view = careful_viewer(facts)](const request_sender& by) {
    auto payload = encode_request(transaction{.success = {put_key{"a", "1"}}},
                                  by);
    return view(payload, 100).at("op").get<std::string>();
  };
  CHECK(op_of({}) == "hidden");
  facts->has_caught_up = true;
  CHECK(op_of({}) == "put");
  CHECK(op_of({.user = "ann"}) == "hidden");
  facts->changes = store.content;
  CHECK(op_of({.user = "ann"}) == "put");
}

TEST_CASE_FIXTURE(
  users_fixture,
  "a member that has missed auth enable lets right clients try again") {
  direct_store old;
  old.store.enter_version(3);
  facts->changes = old.content;
  SUBCASE("with a session") {
    CHECK(get("/kv/a").starts_with("503"));
    failure = raft::errc::no_leader;
    post("kv/put", R"({"key":"YQ=="})");
    CHECK(std::get<ask_machine>(channel->requests.at(0)).kind
          == raft::request_kind::barrier);
    failure = raft::errc::none;
  }
  SUBCASE("with a token of the file") {
    require_tokens({{"all", token_role::admin}});
    token = "Bearer all";
    CHECK(use("a") == "503 503 503 503");
  }
  facts->changes = store.content;
  CHECK(use("a") == allowed);
}

TEST_CASE_FIXTURE(
  users_fixture, "a member that may have missed auth disable demands no user") {
  token.clear();
  failure = raft::errc::no_leader;
  SUBCASE("it is cut off") {
    facts->has_leader = false;
    CHECK(use("a") == "503 503 503 503");
  }
  SUBCASE("it has started again") {
    facts->had_users = true;
    facts->has_caught_up = false;
    CHECK(use("a") == "503 503 503 503");
    failure = raft::errc::none;
    as_root("auth/disable", "");
    CHECK(use("a") == allowed);
  }
}

TEST_CASE_FIXTURE(users_fixture,
                  "the status shows no command to a user who may be deleted") {
  // With a file of tokens alone, the member could judge all its clients.
  require_tokens({{"all", token_role::admin}});
  auto payload = encode_request(transaction{.success = {put_key{"a", "1"}}},
                                {});
  auto view = careful_viewer(facts);
  CHECK(view(payload, 100).at("op").get<std::string>() == "put");
  facts->has_caught_up = false;
  CHECK(view(payload, 100).at("op").get<std::string>() == "hidden");
}

TEST_CASE_FIXTURE(users_fixture,
                  "MemberList waits for a session that has not arrived yet") {
  require_tokens({{"all", token_role::admin}});
  raft::configuration members;
  members.members.emplace_back().address = "peer:1";
  members.voters = {raft::server_id{2}};
  status.members.value = std::make_shared<raft::configuration>(members);
  direct_store behind;
  auto loader = behind.store.loader_of_version(3);
  loader->write(saved());
  loader->finish();
  token = log_in("root");
  facts->changes = behind.content;
  open("/etcdserverpb.Cluster/MemberList");
  deliver(pb::Empty{});
  facts->changes = store.content;
  channel->settle();
  CHECK(channel->sent.at(0).find("peer:1") != std::string::npos);
}

TEST_CASE_FIXTURE(users_fixture,
                  "a large request may be repeated if its session may be new") {
  auto status = [&] {
    http_request request;
    request.authorization = token;
    return refuse_large_request(request, nullptr, facts.get()).status;
  };
  as_root("auth/user/delete", R"({"name":"ann"})");
  CHECK(status() == 401);
  facts->has_leader = false;
  CHECK(status() == 503);
}

TEST_CASE_FIXTURE(users_fixture,
                  "a large request waits until its session has arrived") {
  auto body = fmt::format(R"({{"key":"YQ==","value":"{}"}})",
                          std::string(8000, 'x'));
  auto status = [&] {
    auto request = request_for(http_method::post, "/v3/kv/put", body);
    request.authorization = token;
    facts->changes = history;
    facts->had_users = true;
    facts->has_caught_up = false;
    facts->has_passed_barrier = false;
    renew_channel();
    running = route(request, options).open(*channel);
    facts->changes = store.content;
    facts->has_caught_up = true;
    running->on_message(body);
    channel->settle();
    return channel->status;
  };
  CHECK(status() == 200);
  CHECK(facts->held_for_strangers == 0);
  INFO("made-up sessions cannot take all memory");
  facts->held_for_strangers = 1 << 30;
  CHECK(status() == 429);
}
