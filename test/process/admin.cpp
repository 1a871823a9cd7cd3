// Compiled alone, since it registers a state machine.
//
// `admin::serve` for an application in this process, with real clients.

#include "caf/raft/admin.hpp"

#include "fixtures/catalog_counter.hpp"
#include "process/support/application_nodes.hpp"
#include "process/support/testing.hpp"

#include "caf/raft/running_groups.hpp"
#include "caf/raft/support/certificate_authority.hpp"

#include <caf/io/middleman.hpp>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <stdexcept>
#include <string>
#include <vector>

using namespace harness;
using namespace std::chrono_literals;

namespace raft = caf::raft;
namespace admin = raft::admin;

namespace {

using catalog_test::add;
using catalog_test::counter;

class application : public application_nodes {
public:
  using application_nodes::application_nodes;

  /// Starts a group on the first node, which must be the only one.
  raft::group_of<counter> start(uint64_t id = 1) {
    auto result
      = nodes.front()->spawn_group<counter>(timing, raft::group_id{id}).value();
    REQUIRE(raft::ask(result, add{5}));
    return result;
  }

  /// Runs kvctl for all servers, and returns its output if it succeeds.
  std::string kvctl(std::vector<std::string> args) {
    std::string endpoints;
    for (auto& x : servers)
      endpoints += (endpoints.empty() ? "" : ",") + x->address();
    args.insert(args.begin(),
                {KVCTL_PATH, "--endpoints", endpoints, "--timeout", "30s"});
    auto output = fmt::format("{}/kvctl-{}", home.path(), ++runs_);
    auto end = process{{args, {}, home.path(), output}}.wait(60s);
    auto text = contents_of(output);
    REQUIRE_MESSAGE((end && end->code == 0), text);
    return text;
  }

private:
  int runs_ = 0;
};

/// Repeats the request while the member is too busy for it.
nlohmann::json json_at(http_client& client, const std::string& target) {
  http_answer answer;
  await(target, [&] { return (answer = client.get(target)).status != 503; });
  REQUIRE_MESSAGE(answer.status == 200, answer.body);
  return nlohmann::json::parse(answer.body);
}

bool contains(const std::string& text, std::string_view part) {
  return text.find(part) != text.npos;
}

/// Copies the descriptor of a connection that this process has accepted, as `fork` does.
/// The thread sanitizer would report `dup`: it does not see that the server closes the
/// original only after the client has left.
int copy_accepted(uint16_t port) {
  for (auto& entry : std::filesystem::directory_iterator{"/proc/self/fd"}) {
    auto fd = std::stoi(entry.path().filename().string());
    sockaddr_in own{};
    auto* address = reinterpret_cast<sockaddr*>(&own);
    socklen_t size = sizeof own;
    if (getsockname(fd, address, &size) == 0 && own.sin_family == AF_INET
        && ntohs(own.sin_port) == port && getpeername(fd, address, &size) == 0)
      return fcntl(fd, F_DUPFD_CLOEXEC, 0);
  }
  throw std::runtime_error{"there is no connection"};
}

bool is_in_epoll(int fd) {
  struct stat about {};
  REQUIRE(fstat(fd, &about) == 0);
  for (auto& entry : std::filesystem::directory_iterator{"/proc/self/fdinfo"}) {
    std::ifstream in{entry.path()};
    for (std::string line; std::getline(in, line);)
      if (contains(line, fmt::format(" ino:{:x} ", about.st_ino)))
        return true;
  }
  return false;
}

} // namespace

TEST_CASE("a server forgets a closed connection that a child process holds") {
  application x;
  auto client = x.serve();
  REQUIRE(client.get("/livez").status == 200);
  file_descriptor copy{copy_accepted(client.port())};
  REQUIRE(is_in_epoll(copy.get()));
  client.disconnect();
  await("the end of its events", [&] { return !is_in_epoll(copy.get()); });
  CHECK(client.get("/livez").status == 200);
}

TEST_CASE("kvctl shows and changes the group of any application") {
  application x{3};
  std::vector<raft::group_of<counter>> groups;
  std::vector<http_client> clients;
  for (size_t i = 0; i < 3; ++i) {
    groups.push_back(x.nodes[i]->spawn_group<counter>(x.timing).value());
    clients.push_back(x.serve({}, i));
  }
  REQUIRE(raft::ask(groups[0], add{5}));
  for (auto& client : clients)
    CHECK(json_at(client, "/health")["health"] == "true");
  CHECK(contains(x.kvctl({"status"}), "leader"));
  CHECK(contains(x.kvctl({"explain"}), "EXPLANATION"));
  CHECK(clients[0].post("/members", R"({"address":"a:1"})").status == 400);
  CHECK(clients[0].post("/members/a:1").status == 400);
  x.kvctl({"leader", "move", "2"});
  CHECK(*raft::ask(groups[1], raft::is_leader{}));
  x.kvctl({"member", "remove", "3"});
  CHECK(raft::ask(groups[1], raft::get_members{})->voters.size() == 2);
  CHECK(x.has_logged("audit: remove member 3 in group 1, from 127.0.0.1:"));
}

TEST_CASE("a server follows the groups of its node") {
  application x;
  auto client = x.serve();
  CHECK(client.get("/livez").status == 200);
  CHECK(client.get("/health").status == 503);
  CHECK(client.get("/metrics").status == 200);
  CHECK(json_at(client, "/groups")["total"] == 0);
  x.start(7);
  auto first = x.start(3);
  CHECK(json_at(client, "/status")["group"] == 3);
  CHECK(json_at(client, "/_api/status?group=7")["group"] == 7);
  CHECK(client.get("/status?group=8").status == 404);
  CHECK(client.get("/status?group=").status == 404);
  auto before = json_at(client, "/status")["snapshot_index"];
  CHECK(client.post("/snapshot").status == 400);
  CHECK(client.post("/snapshot?group=7").status == 200);
  CHECK(json_at(client, "/status?group=7")["snapshot_index"] > before);
  CHECK(json_at(client, "/status")["snapshot_index"] == before);
  auto metrics = client.get("/metrics").body;
  for (auto* line : {"\nraft_term{group=\"3\"} ", "\nraft_term{group=\"7\"} ",
                     "\nraft_admin_http_connections 1\n"})
    CHECK_MESSAGE(contains(metrics, line), line);
  if (installed(promtool)) {
    x.write("metrics", metrics);
    check_with_promtool(x.home.path(), "check metrics <metrics");
  }
  REQUIRE(raft::ask(first, raft::leave{}));
  await("the end of group 3",
        [&] { return client.get("/status?group=3").status == 404; });
  CHECK(json_at(client, "/status")["group"] == 7);
  x.servers.front()->announce_shutdown();
  await("a failed check",
        [&] { return contains(client.get("/health").body, "stopping"); });
  // The server may outlive its node.
  x.nodes.clear();
  await("no groups",
        [&] { return contains(client.get("/status").body, "no_group"); });
}

TEST_CASE("the groups of a catalog are listed in pages, and found by name") {
  application x;
  auto catalog
    = x.nodes[0]->spawn_catalog<counter>({x.timing, x.timing}).value();
  auto client = x.serve();
  for (auto* name : {"a/1", "a/2", "b <\xff>"}) {
    REQUIRE(raft::ask(catalog, raft::in_catalog::create{name}));
    REQUIRE(raft::ask(catalog, raft::in_catalog::open{name}));
  }
  CHECK(json_at(client, "/groups")["total"] == 4);
  auto page = json_at(client, "/groups?prefix=a/&limit=1");
  CHECK(page["total"] == 2);
  REQUIRE(page["groups"].size() == 1);
  CHECK(page["groups"][0]["name"] == "a/1");
  page = json_at(client, "/groups?prefix=a/&from=" + page["next"].dump());
  CHECK(page["groups"][0]["name"] == "a/2");
  CHECK(page["next"].is_null());
  CHECK(json_at(client, "/status?group=a%2F2")["group"]
        == page["groups"][0]["id"]);
  CHECK(client.get("/log?group=b+%3C%FF%3E").status == 200);
  CHECK(contains(x.kvctl({"groups"}), "a/2"));
  REQUIRE(raft::ask(catalog, raft::in_catalog::remove{"a/2"}));
  await("the removal",
        [&] { return client.get("/status?group=a%2F2").status == 404; });
}

TEST_CASE("an application adds routes, findings, metrics and pages") {
  application x;
  auto group = x.start();
  admin::server_settings cfg{.name = "counter"};
  auto add_body = [&](const admin::application_request& y) {
    auto sum = *raft::ask(group, add{std::stoi(y.body)});
    return admin::text_answer(
      fmt::format("{} {} {}", y.rest, y.group.value, sum));
  };
  cfg.routes = {
    {.path = "/add/", .methods = admin::routing::posting, .handle = add_body}};
  auto& more = cfg.reporters.emplace_back();
  more.status = [](auto&, nlohmann::ordered_json& to) { to["mood"] = "good"; };
  more.findings = [](auto&, auto& to) {
    to.push_back({"backlog", {}, "Orders wait."});
  };
  more.metrics = [](auto&, auto& to) {
    to.push_back(admin::single_metric("orders", "Open.", 4));
    to.push_back(admin::single_metric("old orders", "Late.", 1));
    to.push_back(admin::single_metric("orders", "Again.", 5));
  };
  more.health = [](auto&, auto& verdict) {
    verdict = admin::ailment{"cold", "the cache is cold"};
  };
  cfg.describe_command = [](raft::group_id, raft::bytes_view) { return "add"; };
  cfg.console = {{"application.js", "import {h} from './dom.js';"}};
  auto client = x.serve(cfg);
  CHECK(client.post("/add/a%20b", "2").body == "a b 1 7");
  CHECK(client.post("/_api/add/", "1").body == " 1 8");
  CHECK(client.post("/add/", "no number").status == 500);
  CHECK(x.has_logged("the route /add/ has failed"));
  CHECK(client.post("/add/?group=2", "1").status == 404);
  CHECK(client.get("/add/").status == 405);
  CHECK(client.get("/kv/a").status == 404);
  auto status = json_at(client, "/status");
  CHECK(status["application"] == "counter");
  CHECK(status["mood"] == "good");
  CHECK(status["last_log"]["command"]["text"] == "add");
  CHECK(json_at(client, "/explain")["findings"].back()["code"] == "backlog");
  auto metrics = client.get("/metrics").body;
  CHECK(contains(metrics, "\norders 4\n"));
  CHECK(!contains(metrics, "old orders"));
  CHECK(!contains(metrics, "\norders 5\n"));
  CHECK(x.has_logged("the metric 'old orders' is left out"));
  await("the verdict",
        [&] { return contains(client.get("/health").body, "\"cold\""); });
  CHECK(client.get("/?application.js").body == "import {h} from './?dom.js';");
  CHECK(client.get("/?main.js").status == 200);
  // Among several groups, a change is about none unless it names one.
  x.start(2);
  CHECK(client.post("/add/", "0").body == " 0 8");
  CHECK(client.post("/add/?group=2", "0").body == " 2 8");
}

TEST_CASE(
  "a route that waits delays no other request, and the end waits for it") {
  application x;
  x.start();
  std::promise<void> entered;
  std::promise<void> gate;
  std::atomic<bool> has_returned = false;
  auto wait = [&](const admin::application_request&) {
    entered.set_value();
    gate.get_future().wait();
    has_returned = true;
    return admin::text_answer("late");
  };
  auto client = x.serve({.routes = {{.path = "/wait", .handle = wait}}});
  auto waiting = std::async(
    [port = client.port()] { return http_client{port}.get("/wait"); });
  entered.get_future().wait();
  CHECK(client.get("/metrics").status == 200);
  auto end = std::async([&] {
    x.servers.clear();
    return has_returned.load();
  });
  CHECK(waiting.get().status == 503);
  gate.set_value();
  CHECK(end.get());
}

TEST_CASE("a report that throws ends neither its request nor the application") {
  application x;
  x.start();
  auto fail = [](auto&...) { throw std::runtime_error{"no report"}; };
  auto client
    = x.serve({.reporters = {{fail, fail, fail, fail}},
               .describe_command = [](auto, auto) -> std::string { throw 1; }});
  for (auto* target : {"/status", "/explain", "/health", "/groups", "/log"})
    json_at(client, target);
  CHECK(client.get("/metrics").status == 200);
  CHECK(x.has_logged("a reporter has failed: no report"));
  auto replace = [](const raft::status&, nlohmann::ordered_json& to) {
    to = nlohmann::ordered_json::array();
  };
  auto other = x.serve({.reporters = {{.status = replace}}});
  CHECK(json_at(other, "/status")["group"] == 1);
}

TEST_CASE("a server serves and ends while an actor occupies the scheduler") {
  application x;
  x.start();
  auto client = x.serve();
  std::promise<int> status;
  x.nodes[0]->system().spawn([&] {
    auto answer = client.get("/metrics");
    x.servers.clear();
    status.set_value(answer.status);
  });
  CHECK(status.get_future().get() == 200);
}

TEST_CASE("the changes that a client sends at once keep their order") {
  application x;
  std::mutex mutex;
  std::string seen;
  auto note = [&](const admin::application_request& y) {
    std::lock_guard guard{mutex};
    seen += y.rest + " ";
    return admin::text_answer("");
  };
  auto port = x.serve({.routes = {{.path = "/note/",
                                   .methods = admin::routing::posting,
                                   .handle = note}}})
                .port();
  std::string requests;
  std::string expected;
  for (auto i = 1; i <= 200; ++i) {
    requests += fmt::format("POST /note/{} HTTP/1.1\r\nHost: x\r\n{}\r\n", i,
                            i == 200 ? "Connection: close\r\n" : "");
    expected += fmt::format("{} ", i);
  }
  send_raw(port, requests, 60s);
  std::lock_guard guard{mutex};
  CHECK(seen == expected);
}

TEST_CASE("a server takes tokens and a certificate") {
  application x;
  x.start();
  auto line = [](const char* name, admin::token_role role,
                 const char* prefix = "") {
    return admin::line_of({name, role, admin::hash_of(name), prefix}) + "\n";
  };
  raft::wall_time now{std::chrono::system_clock::now()};
  raft::certificate_period period{now - 1h, now + 1h};
  auto authority = raft::make_authority(raft::key_algorithm::p256, period);
  auto own = *raft::issue_certificate(
    authority, {"server", {"127.0.0.1"}, raft::server_id{1}, period});
  auto of_client = *raft::issue_certificate(authority,
                                            {"client", {}, {}, period});
  auto refused = admin::serve(*x.nodes[0],
                              {.tls = {x.write("crt", of_client.certificate),
                                       x.write("key", of_client.key), ""}});
  REQUIRE(!refused);
  CHECK(contains(refused.error().text, "not for servers"));
  auto echo = [](const admin::application_request& y) {
    auto result = admin::text_answer(y.token + y.body);
    result.status = y.query.find("closed") ? 403 : 200;
    return result;
  };
  admin::server_settings cfg{
    .tokens = x.write("tokens",
                      line("reader", admin::token_role::read)
                        + line("tenant", admin::token_role::write, "a/")),
    .tls = {x.write("crt", own.certificate), x.write("key", own.key), ""},
    .routes = {{.path = "/echo",
                .methods = admin::routing::any_method,
                .handle = echo}}};
  auto certificate
    = raft::tls_context::make(of_client, raft::tls_purpose::members).value();
  auto stranger = x.serve(cfg, 0, {certificate});
  auto as = [&](const char* token) {
    return http_client{stranger.port(), 30s, {certificate, token}};
  };
  CHECK(http_client{stranger.port()}.get("/livez").status == 400);
  CHECK(stranger.get("/livez").status == 200);
  for (std::string target :
       {"/log", "/groups", "/metrics", "/echo", "/log?group=9"}) {
    CAPTURE(target);
    CHECK(stranger.get(target).status == 401);
    CHECK(as("tenant").get(target).status == 403);
  }
  CHECK(as("reader").get("/catalog/backup").status == 403);
  CHECK(as("reader").post("/catalog/restore", "").status == 403);
  CHECK(as("reader").get("/echo").body == "reader");
  CHECK(as("reader").get("/echo?closed").status == 403);
  CHECK(as("reader").post("/echo", "!").status == 403);
  CHECK(x.has_logged("audit: POST /echo, token 'reader'"));
  // The application has refused that request, and not for its token.
  CHECK_FALSE(x.has_logged("audit: GET /echo, token 'reader'"));
  x.write("tokens", line("operator", admin::token_role::admin));
  await("the new token",
        [&] { return as("operator").post("/echo", "!").body == "operator!"; });
  CHECK(as("reader").get("/log").status == 401);
}

TEST_CASE("a server may be destroyed on the I/O thread") {
  application x;
  auto port = x.serve().port();
  std::promise<void> destroyed;
  x.nodes[0]->system().middleman().backend().post([&] {
    x.servers.clear();
    destroyed.set_value();
  });
  destroyed.get_future().wait();
  await("the end of the server",
        [&] { return http_client{port}.get("/livez").status != 200; });
}

TEST_CASE("invalid settings are refused with a sentence") {
  application x;
  auto taken = x.serve().port();
  auto answer = [](const admin::application_request&) {
    return admin::text_answer("");
  };
  for (auto& row : std::vector<std::pair<admin::server_settings, const char*>>{
         {{.port = taken}, "cannot serve HTTP on 127.0.0.1:"},
         {{.tokens = x.home.path() + "/none"}, "/none"},
         {{.tls = {"", x.home.path() + "/key", ""}}, "certificate"},
         {{.tls = {"", "", "", x.home.path() + "/crl"}}, "certificate"},
         {{.allowed_origins = {"example.com"}}, "the origin 'example.com'"},
         {{.routes = {{.path = "total", .handle = answer}}}, "expected a path"},
         {{.routes = {{.path = "/members/x", .handle = answer}}},
          "an earlier route"},
         {{.routes = {{.path = "/total", .handle = {}}}}, "no function"},
         {{.console = {{"page.html", ""}}}, "expected .js"},
       }) {
    auto refused = admin::serve(*x.nodes[0], row.first);
    REQUIRE(!refused);
    CHECK_MESSAGE(contains(refused.error().text, row.second),
                  refused.error().text);
  }
}

TEST_CASE("kvctl shows a catalog, saves it, and restores a group") {
  application x;
  auto catalog = *x.nodes[0]->spawn_catalog<counter>({x.timing, x.timing});
  auto client = x.serve();
  auto count = [&] {
    return *raft::ask(*raft::ask(catalog, raft::in_catalog::open{"a b"}),
                      add{1});
  };
  REQUIRE(raft::ask(catalog, raft::in_catalog::create{"a b"}));
  CHECK(count() == 1);
  await("the plan", [&] { return json_at(client, "/catalog")["groups"] == 1; });
  CHECK(contains(x.kvctl({"catalog"}), "groups: 1;"));
  CHECK(contains(client.get("/metrics").body, "raft_catalog_groups 1"));
  for (auto* command : {"backup", "verify"})
    CHECK(contains(x.kvctl({"catalog", command, "saved"}), "groups: 1"));
  CHECK(count() == 2);
  CHECK(contains(x.kvctl({"catalog", "restore", "saved"}), "kept: 1"));
  CHECK(count() == 3);
  x.kvctl({"catalog", "restore", "saved", "a b", "--replace"});
  CHECK(count() == 2);
  x.kvctl({"catalog", "retire", "1"});
  CHECK(x.has_logged("audit: POST /_api/catalog/retire?node=1"));
  await("the finding", [&] {
    return contains(client.get("/explain").body, "group_without_place");
  });
  auto nodes = json::parse(client.get("/catalog").body).at("nodes");
  auto address = nodes.at(0).at("address").get<std::string>();
  // Python's libraries write `False`.
  CHECK(client.post("/catalog/retire?node=1&cancel=False", "").status == 200);
  CHECK(contains(client.post("/catalog/add?address=" + address, "").body,
                 "is being retired"));
  for (auto* route :
       {"add", "retire?node=x", "move?nodes=1,x", "mend?skip=1",
        "drop-versions", "restore", "recover?name=b&yes=undefined"})
    CHECK(client.post(std::string{"/catalog/"} + route, "").status == 400);
  for (auto* route :
       {"move?name=b", "mend?name=a%20b", "recover?name=a%20b&yes"})
    CHECK(client.post(std::string{"/catalog/"} + route, "").status == 409);
}

TEST_CASE("a restore may take longer than other requests") {
  std::atomic<uint16_t> port = 0;
  std::promise<void> gate;
  application x;
  // Waits until the server has given up a request that began later.
  auto make = [&](const raft::in_catalog::group_info&) {
    if (auto to = port.exchange(0)) {
      CHECK(http_client{to, 30s}.get("/wait").status >= 503);
      gate.set_value();
    }
    return counter{};
  };
  auto wait = [&](const admin::application_request&) {
    gate.get_future().wait();
    return admin::text_answer("late");
  };
  auto catalog = *x.nodes[0]->spawn_catalog<counter>({x.timing, x.timing},
                                                     make);
  auto client = x.serve({.routes = {{.path = "/wait", .handle = wait}}});
  REQUIRE(raft::ask(catalog, raft::in_catalog::create{"a"}));
  x.kvctl({"catalog", "backup", "saved"});
  port = client.port();
  CHECK(contains(x.kvctl({"catalog", "restore", "saved", "--replace"}),
                 "restored: 1"));
}

namespace {

struct unsaved : counter {
  static constexpr bool snapshots = false;
};

} // namespace

TEST_CASE("the audit log calls no backup done that has left out a group") {
  application x;
  x.start();
  auto other = x.nodes[0]->spawn_group<unsaved>(x.timing, raft::group_id{2});
  REQUIRE(raft::ask(other.value(), add{1}));
  auto client = x.serve({});
  client.get("/catalog/backup");
  await("the line", [&] { return x.has_logged("groups left out: 1"); });
}
