// The command-line client with a real cluster.

#include "process/support/testing.hpp"

#include "caf/raft/support/certificate_authority.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>
#include <thread>

using namespace harness;

namespace {

struct run_result {
  int status = -1;
  std::string out;
  std::string err;
};

/// Runs kvctl until it ends.
run_result run(const std::string& endpoints, std::vector<std::string> args,
               const std::string& input = {}) {
  temporary_directory home;
  std::ofstream{home.path() + "/in", std::ios::binary} << input;
  command kvctl;
  kvctl.args = {"/bin/sh", "-c", R"(exec "$0" "$@" <in >out 2>err)",
                KVCTL_PATH};
  kvctl.args.insert(kvctl.args.end(), args.begin(), args.end());
  kvctl.environment = {"KVCTL_ENDPOINTS=" + endpoints};
  kvctl.directory = home.path();
  process child{kvctl};
  auto end = child.wait(seconds(60));
  if (!end)
    throw failure{"still running: kvctl " + args.front()};
  return {end->code.value_or(-1), contents_of(home.path() + "/out"),
          contents_of(home.path() + "/err")};
}

/// Repeats a command that was not done: a new leader refuses some changes until
/// it has heard from the others.
run_result insist(const std::string& endpoints,
                  const std::vector<std::string>& args) {
  run_result result;
  await("kvctl " + args.front(), [&] {
    result = run(endpoints, args);
    return result.status != 3;
  });
  return result;
}

std::string address_of(uint16_t port) {
  return "127.0.0.1:" + std::to_string(port);
}

/// All members, beginning with one of them.
std::string endpoints_from(const cluster& servers, size_t first) {
  std::string result;
  for (size_t i = 0; i < servers.size(); ++i)
    result
      += (i == 0 ? "" : ",")
         + address_of(servers.http_port((first + i - 1) % servers.size() + 1));
  return result;
}

void check_failed(const run_result& x, int status) {
  CAPTURE(x.err);
  CHECK(x.status == status);
  CHECK(x.out.empty());
  CHECK(x.err.starts_with("kvctl: "));
  CHECK(std::count(x.err.begin(), x.err.end(), '\n') == 1);
}

/// Checks that reading a key fails with a message that has this text.
void check_cause(const std::string& endpoint, std::vector<std::string> options,
                 const std::string& cause) {
  options.insert(options.end(), {"get", "a"});
  auto end = run(endpoint, options);
  CAPTURE(end.err);
  CAPTURE(cause);
  CHECK(end.status > 1);
  CHECK(end.err.find(cause) != end.err.npos);
  CHECK(end.err.find("running members") == end.err.npos);
}

/// Runs a script of the shell in a directory; it must succeed.
void prepare(const std::string& directory, const std::string& script) {
  process shell{{.args = {"/bin/sh", "-ec", script},
                 .environment = {},
                 .directory = directory}};
  auto end = shell.wait(seconds(60));
  REQUIRE(end);
  REQUIRE(end->code == 0);
}

/// Starts the only member, with TLS for its clients.
/// @param name Its certificate and key, without `.crt` and `.key`.
/// @returns Its endpoint.
std::string serve_with(cluster& servers, const std::string& name,
                       std::vector<std::string> args = {}) {
  args.insert(args.end(),
              {"--tls-cert", name + ".crt", "--tls-key", name + ".key"});
  servers.kill_all();
  servers.give_arguments(1, args);
  servers.start(1);
  await("the port", [&] {
    return http_client{servers.http_port(1)}.get("/livez").status == 400;
  });
  return "https://" + address_of(servers.http_port(1));
}

/// Answers probes. Reads the beginning of any other request and closes the
/// connection.
class silent_server {
public:
  silent_server() : listener_(listen_on(0)), thread_([this] { run(); }) {
    // nop
  }

  ~silent_server() {
    shutdown(listener_.get(), SHUT_RDWR);
    thread_.join();
  }

  uint16_t port() const {
    return local_port(listener_.get());
  }

private:
  void run() {
    while (true) {
      file_descriptor client{
        accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC)};
      if (!client)
        return;
      std::string request;
      receive_some(client.get(), request, deadline{seconds(30)});
      if (request.starts_with("GET /health"))
        send_all(client.get(),
                 "HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n",
                 deadline{seconds(30)});
    }
  }

  file_descriptor listener_;
  std::thread thread_;
};

} // namespace

TEST_CASE("kvctl reads and writes while the leader is down") {
  cluster servers;
  servers.start_all();
  auto leader = servers.await_leader();
  auto all = endpoints_from(servers, leader);
  // More than fits into the buffers of a socket, with bytes of all kinds.
  std::string value(1 << 20, '\0');
  for (size_t i = 0; i < value.size(); ++i)
    value[i] = static_cast<char>(i * i >> 8);
  const std::string key = "a b/\n%\xff";
  CHECK(run(all, {"put", key, "-"}, value).status == 0);
  check_failed(run(all, {"put", key}, "not meant for kvctl"), 2);
  CHECK(run(all, {"get", key}).out == value);
  CHECK(run(all, {"put", "empty", ""}).status == 0);
  auto shown = run(all, {"leader", "--json"});
  CHECK(json::parse(shown.out)["id"] == json(leader));

  servers.kill(leader);
  CHECK(run(all, {"get", key}).out == value);
  auto created = run(all, {"put", "new", "1", "--create", "--json"});
  CHECK(created.status == 0);
  auto version = json::parse(created.out)["version"].dump();
  check_failed(run(all, {"put", "new", "2", "--create"}), 1);
  CHECK(run(all, {"put", "new", "3", "--if-version", version}).status == 0);
  check_failed(run(all, {"del", "new", "--if-version", version}), 1);
  CHECK(run(all, {"get", "new"}).out == "3");
  CHECK(run(all, {"del", "new"}).status == 0);
  check_failed(run(all, {"get", "new"}), 1);
  auto empty = run(all, {"get", "empty"});
  CHECK(empty.status == 0);
  CHECK(empty.out.empty());
  auto keys = run(all, {"list"});
  CHECK(keys.out.find(R"(a b/\n%\xff)") != std::string::npos);
  CHECK(keys.out.find("  empty\n") != std::string::npos);
  shown = run(all, {"leader", "--json"});
  CHECK(json::parse(shown.out)["id"] != json(leader));
  auto status = run(all, {"status"});
  CHECK(status.status == 0);
  CHECK(status.out.find("refused") != std::string::npos);
  CHECK(run(all, {"endpoint", "health"}).status == 3);
  auto explained = run(all, {"explain"});
  CHECK(explained.status == 0);
  CHECK(explained.out.find("EXPLANATION") != std::string::npos);

  servers.kill_all();
  check_failed(run(all, {"put", "a", "1"}), 3);
  check_failed(run(all, {"get", "a"}), 3);
}

TEST_CASE("kvctl repeats a write with an unknown outcome only if it is safe") {
  cluster servers{{.members = 1}};
  servers.start(1);
  servers.await_leader();
  silent_server silent;
  auto member = address_of(servers.http_port(1));
  auto both = address_of(silent.port()) + "," + member;
  // Twice the same: a busy machine may make kvctl pass over the first endpoint.
  auto twice = address_of(silent.port()) + "," + address_of(silent.port());
  check_failed(run(twice, {"put", "a", "1"}), 4);
  check_failed(run(member, {"get", "a"}), 1);
  CHECK(run(both, {"put", "a", "2", "--create"}).status == 0);
  CHECK(run(both, {"get", "a"}).out == "2");
  // 4 if there was a first attempt, which may have created it.
  auto again = run(both, {"put", "a", "3", "--create"});
  check_failed(again, again.err.find("was closed") == again.err.npos ? 1 : 4);
  CHECK(run(member, {"get", "a"}).out == "2");
}

TEST_CASE("kvctl passes over an endpoint that hangs") {
  cluster servers{{.members = 1}};
  servers.start(1);
  servers.await_leader();
  // The kernel accepts connections, but nobody reads them.
  auto hanging = listen_on(0);
  auto both = address_of(local_port(hanging.get())) + ","
              + address_of(servers.http_port(1));
  // Waiting for a share of this time would be too long for `run`.
  CHECK(run(both, {"put", "a", "1", "--timeout", "600000"}).status == 0);
  CHECK(run(both, {"get", "a", "--timeout", "600000"}).out == "1");
  CHECK(run(address_of(servers.http_port(1)), {"health"}).status == 0);
  auto status = run(both, {"status"});
  CHECK(status.status == 0);
  CHECK(status.out.find("no answer in time") != status.out.npos);
}

TEST_CASE("kvctl shows and changes the members") {
  cluster servers;
  servers.start_all();
  auto leader = servers.await_leader();
  auto all = endpoints_from(servers, leader % 3 + 1);
  auto next = std::to_string(leader % 3 + 1);
  CHECK(insist(all, {"leader", "move", next}).status == 0);
  CHECK(json::parse(run(all, {"leader", "--json"}).out)["id"].dump() == next);
  auto third = std::to_string((leader + 1) % 3 + 1);
  auto tried = insist(all, {"member", "remove", third, "--dry-run", "--json"});
  REQUIRE(tried.status == 0);
  CHECK(json::parse(tried.out)["members"].size() == 2);
  auto listed = run(all, {"member", "list", "--json"});
  CHECK(json::parse(listed.out)["members"].size() == 3);
  auto index = json::parse(listed.out)["index"].dump();
  check_failed(run(all, {"member", "remove", third, "--if-index", "999"}), 1);
  CHECK(insist(all, {"member", "remove", third, "--if-index", index}).status
        == 0);
  auto end = servers.process(std::stoull(third)).wait(seconds(20));
  REQUIRE(end);
  CHECK(end->code == 0);
  CHECK(
    json::parse(run(all, {"member", "list", "--json"}).out)["members"].size()
    == 2);
}

TEST_CASE("a value that is too large is refused") {
  cluster servers{{.members = 1}};
  servers.start(1);
  servers.await_leader();
  // Larger than the buffers of the sockets: the answer comes before its end.
  check_failed(run(address_of(servers.http_port(1)), {"put", "a", "-"},
                   std::string(32 << 20, 'x')),
               2);
}

TEST_CASE("kvctl names a wrong scheme, and a missing authority or token") {
  cluster servers{{.members = 1, .secured = true}};
  cluster plain{{.members = 1}};
  servers.start(1);
  plain.start(1);
  servers.await_leader();
  plain.await_leader();
  auto member = address_of(servers.http_port(1));
  check_cause(member, {}, "write https://");
  check_cause("https://" + address_of(plain.http_port(1)), {}, "write http://");
  check_cause("https://" + member, {}, "--tls-ca");
  check_cause("https://" + member,
              {"--tls-ca", servers.certificates() + "/ca.crt"}, "--token-file");
}

TEST_CASE("kvctl names the clock if a certificate is not valid at this time") {
  const caf::raft::wall_time now{std::chrono::system_clock::now()};
  const std::chrono::hours day{24};
  temporary_directory home;
  auto file = [&](const std::string& name) { return home.path() + "/" + name; };
  auto authority = caf::raft::make_authority(caf::raft::key_algorithm::p256,
                                             {now - day, now + day});
  std::ofstream{file("ca.crt")} << authority.certificate;
  auto issue = [&](const std::string& name, caf::raft::wall_time from) {
    auto made = caf::raft::issue_certificate(
      authority,
      {name, {"127.0.0.1"}, caf::raft::server_id{1}, {from, from + 2 * day}});
    REQUIRE(made);
    std::ofstream{file(name + ".crt")} << made->certificate;
    std::ofstream{file(name + ".key")} << made->key;
    return file(name);
  };
  auto invalid = {issue("past", now - 3 * day), issue("future", now + day)};
  cluster servers{{.members = 1}};
  for (auto& name : invalid)
    check_cause(serve_with(servers, name), {"--tls-ca", file("ca.crt")},
                "The clock of this machine");
  auto member = serve_with(servers, issue("present", now - day),
                           {"--tls-client-ca", file("ca.crt")});
  check_cause(member, {"--tls-ca", file("ca.crt")}, "wants a certificate");
  for (auto& name : invalid)
    check_cause(member,
                {"--tls-ca", file("ca.crt"), "--tls-cert", name + ".crt",
                 "--tls-key", name + ".key"},
                "clock of the member");
  // Other clients say only that their time has run out.
  for (const auto* why : {"peer did not return a certificate",
                          "certificate has expired", "is not yet valid"})
    servers.await_in_log(1, why);
}

TEST_CASE("kvctl trusts an intermediate authority, and names a wrong host") {
  if (!installed("/usr/bin/openssl"))
    return;
  temporary_directory home;
  prepare(home.path(), R"(
    issue() {
      name=$1
      shift
      openssl req -x509 -newkey ed25519 -nodes -subj /CN=$name \
        -keyout $name.key -out $name.crt "$@"
    }
    member() {
      issue $1 -CA middle.crt -CAkey middle.key -addext subjectAltName=$2 \
        -addext basicConstraints=CA:false
    }
    issue root
    issue middle -CA root.crt -CAkey root.key
    member right IP:127.0.0.1
    member as_name DNS:127.0.0.1
    member moved DNS:db1,IP:127.0.0.2)");
  const std::vector<std::string> trust{"--tls-ca", home.path() + "/middle.crt"};
  cluster servers{{.members = 1}};
  CHECK(run(serve_with(servers, home.path() + "/right"),
            {trust[0], trust[1], "put", "a", "1"})
          .status
        == 0);
  check_cause(serve_with(servers, home.path() + "/as_name"), trust,
              "127.0.0.1 as a DNS name");
  check_cause(serve_with(servers, home.path() + "/moved"), trust,
              "it has DNS:db1, IP Address:127.0.0.2");
}

TEST_CASE("kvctl support collects all members, with the audit log and without "
          "keys or secrets") {
  cluster servers{{.secured = true, .args = {"--log-level", "error"}}};
  servers.start_all();
  auto leader = servers.await_leader();
  await_member_records(servers);
  temporary_directory home;
  std::ofstream{home.path() + "/token"} << servers.access().token;
  auto next = leader % 3 + 1;
  auto as_admin = [&](std::vector<std::string> args) {
    args.insert(args.end(), {"--tls-ca", servers.certificates() + "/ca.crt",
                             "--token-file", home.path() + "/token"});
    return insist("https://" + address_of(servers.http_port(leader)), args);
  };
  REQUIRE(as_admin({"leader", "move", std::to_string(next)}).status == 0);
  auto down = next % 3 + 1;
  servers.kill(down);
  write_until_done(servers, "private-key", "private-value", leader);
  CHECK(servers.client_without_token(leader).get("/kv/private-key").status
        == 401);
  REQUIRE(as_admin({"backup", home.path() + "/backup"}).status == 0);
  auto file = home.path() + "/support.json";
  auto done = as_admin({"support", file});
  CAPTURE(done.out);
  REQUIRE(done.status == 0);
  namespace fs = std::filesystem;
  CHECK(fs::status(file).permissions()
        == (fs::perms::owner_read | fs::perms::owner_write));
  auto text = contents_of(file);
  CHECK(text.find("private-") == text.npos);
  CHECK(text.find(servers.access().token) == text.npos);
  auto members = json::parse(text)["members"];
  REQUIRE(members.size() == 3);
  CHECK(members[2]["id"] == down);
  for (auto& x : {members[0], members[1]}) {
    CHECK(x.at("problems").empty());
    CHECK(x.at("options").at("--log-level") == "error");
    CHECK(x.at("metrics").get<std::string>().find("raft_term") != text.npos);
  }
  std::set<std::string> audited;
  for (auto& line : members[leader < next ? 0 : 1]["log"])
    if (line.contains("audit")) {
      auto& x = line["audit"];
      CHECK(x["client"].get<std::string>().starts_with("127.0.0.1:"));
      audited.insert(json{x["action"], x["token"], x["outcome"]}.dump());
    }
  CHECK(audited.contains(R"(["take a backup","test","done"])"));
  CHECK(audited.contains(R"(["GET /kv/*",null,"refused"])"));
  // Actions are written whatever the level.
  await("the line in the log", [&] {
    return servers.log_of(leader).find("audit: move the leadership to member "
                                       + std::to_string(next)
                                       + ", token 'test', from 127.0.0.1:")
           != text.npos;
  });
}
