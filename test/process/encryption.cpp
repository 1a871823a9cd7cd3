// Clusters with TLS on both ports, and clients with tokens.

#include "process/support/testing.hpp"

#include "caf/raft/support/certificate_authority.hpp"
#include "caf/raft/support/tls_context.hpp"
#include "kvnode/commands/commands.hpp"

#include <array>
#include <fstream>
#include <functional>

using namespace harness;

namespace {

cluster_options secured(std::vector<std::string> args = quick_timing()) {
  return {.proxied = true, .secured = true, .args = std::move(args)};
}

/// The certificate that a member reports, as its last moment.
std::string expiry_of(const cluster& servers, size_t id) {
  auto answer = servers.client(id).get("/health?verbose");
  if (answer.status != 200)
    return {};
  return json::parse(answer.body).at("certificate").at("expires");
}

/// The codes of what a member explains.
std::string explained_by(const cluster& servers, size_t id) {
  auto answer = servers.client(id).get("/explain");
  std::string result;
  if (answer.status != 200)
    return result;
  auto body = json::parse(answer.body);
  for (auto& x : body.at("findings"))
    result += x.at("code").get<std::string>() + " ";
  return result;
}

/// A client with TLS of a cluster that is not `secured`.
http_client encrypted_client(const cluster& servers, size_t id) {
  auto directory = servers.certificates();
  auto found = caf::raft::tls_context::open({directory + "/client.crt",
                                             directory + "/client.key",
                                             directory + "/ca.crt"},
                                            caf::raft::tls_purpose::clients);
  REQUIRE(found);
  return http_client{servers.http_port(id), seconds(10), {*found, {}}};
}

} // namespace

TEST_CASE("members with TLS are killed, paused and cut off without any loss") {
  cluster servers{secured()};
  servers.start_all();
  servers.await_leader();
  workload clients{servers, {.clients = 4}};
  auto& net = servers.network();
  const std::vector<std::function<void(size_t)>> faults{
    [&](size_t id) { servers.kill(id); },
    [&](size_t id) { servers.pause(id); },
    [&](size_t id) {
      net.set_outgoing(id, path::stalled);
      net.set_incoming(id, path::stalled);
    },
    [&](size_t id) {
      net.set_outgoing(id, path::refused);
      net.set_incoming(id, path::refused);
    },
  };
  for (auto& hurt : faults) {
    auto leader = servers.await_leader();
    hurt(leader);
    clients.await_more(200, seconds(3));
    net.heal();
    servers.resume(leader);
    if (!servers.process(leader).running())
      servers.start(leader);
  }
  check_all(servers, clients);
}

TEST_CASE("a cluster changes from plain to TLS and back while clients write") {
  // The certificates are there, but nobody uses them yet.
  cluster servers{{.args = quick_timing()}};
  servers.renew_certificates();
  auto mode = [&](size_t id, const std::string& name) {
    auto own = servers.certificates() + "/member-" + std::to_string(id);
    // Most clients stay plain.
    std::string for_clients = name == "off" ? "off" : "optional";
    servers.give_arguments(
      id, {"--tls-cert", own + ".crt", "--tls-key", own + ".key", "--tls-ca",
           servers.certificates() + "/ca.crt", "--tls-clients", for_clients,
           "--tls-peers", name});
  };
  servers.start_all();
  servers.await_leader();
  workload clients{servers, {.clients = 4}};
  for (auto name : {"optional", "required", "optional", "off"}) {
    for (size_t id = 1; id <= servers.size(); ++id) {
      mode(id, name);
      CHECK(servers.stop(id).code == 0);
      servers.start(id);
      servers.await_leader();
      auto before = clients.acknowledged();
      await("more writes",
            [&] { return clients.acknowledged() > before + 20; });
    }
    CAPTURE(std::string{name});
    if (name == std::string{"off"})
      continue;
    for (size_t id = 1; id <= servers.size(); ++id) {
      await("encrypted connections", [&] {
        return explained_by(servers, id).find("not_encrypted")
               == std::string::npos;
      });
      auto client = encrypted_client(servers, id);
      await("an encrypted write",
            [&] { return client.put("/kv/a", name).status == 204; });
    }
  }
  check_all(servers, clients);
}

TEST_CASE("a new certificate is used without a restart") {
  cluster servers{secured()};
  servers.start_all();
  auto leader = servers.await_leader();
  auto before = expiry_of(servers, leader);
  CHECK(!before.empty());
  auto term = servers.status(leader)->at("term");
  // The date has seconds, so the next one differs.
  await("another certificate", [&] {
    servers.renew_certificates();
    return wait_until([&] { return expiry_of(servers, leader) != before; },
                      seconds(3));
  });
  write_until_done(servers, "a", "b", leader);
  CHECK(servers.status(leader)->at("term") == term);
  // New connections are made with it.
  auto other = leader % servers.size() + 1;
  servers.kill(other);
  servers.start(other);
  servers.await_equal();
}

TEST_CASE("a member that its certificate does not name does not start") {
  cluster servers{secured()};
  auto kvnode = servers.command_of(1);
  for (auto& x : kvnode.args)
    if (auto at = x.find("/member-1."); at != x.npos)
      x.replace(at, 10, "/member-2.");
  process child{kvnode};
  auto end = child.wait(seconds(10));
  REQUIRE(end);
  CHECK(end->code == 1);
  CHECK(
    servers.log_of(1).find("the certificate is for member 2, not for member "
                           "1")
    != std::string::npos);
}

TEST_CASE("a member that joins does not change to another one's certificate") {
  cluster servers{{.members = 2, .secured = true}};
  auto own = servers.certificates() + "/member-2";
  auto peer = "https://127.0.0.1:" + std::to_string(servers.raft_port(2));
  auto url = "http://127.0.0.1:" + std::to_string(servers.http_port(2));
  auto kvnode = servers.command_of(2);
  kvnode.args
    = {KVNODE_PATH,
       "etcd",
       "--name=new",
       "--initial-cluster-state=existing",
       "--initial-cluster=new=" + peer,
       "--initial-advertise-peer-urls=" + peer,
       "--listen-peer-urls=" + peer,
       "--listen-client-urls=" + url,
       "--advertise-client-urls=" + url,
       "--peer-cert-file=" + own + ".crt",
       "--peer-key-file=" + own + ".key",
       "--peer-trusted-ca-file=" + servers.certificates() + "/ca.crt"};
  process child{kvnode};
  auto says = [&](const std::string& text) {
    return servers.log_of(2).find(text) != std::string::npos;
  };
  await("the start", [&] { return says("serves HTTP"); });
  for (const auto* x : {".crt", ".key"})
    std::ofstream{own + x} << contents_of(servers.certificates() + "/member-1"
                                          + x);
  await("the refusal", [&] { return says("member 1, not for member 2"); });
}

TEST_CASE("tokens decide what clients may do, and follow their file") {
  cluster servers{{.members = 1, .secured = true}};
  servers.start(1);
  servers.await_leader();
  auto admin = servers.client(1);
  CHECK(admin.put("/kv/a", "b").status == 204);
  auto tokens = servers.certificates() + "/tokens";
  auto made = kvnode::make_token({"reader", "--add", tokens});
  http_request read{.target = "/kv/a"};
  read.headers
    = {{"Authorization", "Bearer " + made.substr(0, made.find('\n'))}};
  auto without = servers.client_without_token(1);
  CHECK(without.get("/kv/a").status == 401);
  CHECK(without.get("/health").status == 200);
  await("the new token", [&] { return without.send(read).status == 200; });
  auto write = read;
  write.method = "PUT";
  CHECK(without.send(write).status == 403);
  auto is_refused = [&] {
    return without.get("/health").body.find("tokens_refused")
           != std::string::npos;
  };
  std::ofstream{tokens} << "a typo\n";
  await("the finding", is_refused);
  auto other = kvnode::make_token({"other"});
  std::ofstream{tokens} << other.substr(other.find('\n') + 1);
  await("the end of the former tokens",
        [&] { return admin.get("/kv/a").status == 401 && !is_refused(); });
}

TEST_CASE("kvctl uses https and a token") {
  cluster servers{{.members = 1, .secured = true}};
  auto is_newest = true;
  SUBCASE("with TLS 1.3") {
  }
  SUBCASE("with TLS 1.2") {
    is_newest = false;
    servers.give_arguments(1, {"--tls-max-version", "1.2"});
  }
  servers.start(1);
  auto made = kvnode::make_token(
    {"kvctl", "--role", "write", "--add", servers.certificates() + "/tokens"});
  auto run = [&](const std::string& scheme, const std::string& token,
                 const std::string& certificate) {
    command kvctl;
    kvctl.args = {KVCTL_PATH,
                  "put",
                  "a",
                  "b",
                  "--endpoints",
                  scheme + "127.0.0.1:" + std::to_string(servers.http_port(1))};
    kvctl.environment = {"KVCTL_TOKEN=" + token,
                         "KVCTL_TLS_CA=" + servers.certificates() + "/ca.crt",
                         "KVCTL_TLS_CERT=" + certificate + ".crt",
                         "KVCTL_TLS_KEY=" + certificate + ".key"};
    process child{kvctl};
    auto end = child.wait(seconds(30));
    REQUIRE(end);
    return end->code.value_or(-1);
  };
  auto own = servers.certificates() + "/client";
  await("the token", [&] { return run("https://", made, own) == 0; });
  CHECK(run("https://", "kvnode_0", own) == 2);
  CHECK(run("http://", made, own) == 2);
  CHECK(run("https://", made, "/no/file") == 2);
  // The client of the tests has only TLS 1.3.
  if (is_newest)
    CHECK(servers.client(1).get("/kv/a").body == "b");
}

TEST_CASE("kvctl refuses a key of another kind than its certificate") {
  using caf::raft::key_algorithm;
  temporary_directory home;
  std::ofstream{home.path() + "/a.crt"}
    << make_authority(key_algorithm::p256, {}).certificate;
  std::ofstream{home.path() + "/a.key"}
    << make_authority(key_algorithm::ed25519, {}).key;
  process kvctl{{.args = {KVCTL_PATH, "get", "a", "--tls-cert=a.crt",
                          "--tls-key=a.key", "--endpoints=https://127.0.0.1:1"},
                 .environment = {},
                 .directory = home.path(),
                 .log = home.path() + "/log"}};
  REQUIRE(kvctl.wait(seconds(30)));
  CHECK(contents_of(home.path() + "/log").find("cannot use the key in a.key")
        != std::string::npos);
}

TEST_CASE("a lone member warns of a certificate that peers would refuse") {
  cluster servers{{.members = 1, .secured = true}};
  cluster other{{.members = 2, .secured = true}};
  auto kvnode = servers.command_of(1);
  auto name = other.certificates() + "/member-2";
  for (auto& x : kvnode.args)
    if (x.ends_with("/member-1.crt") || x.ends_with("/member-1.key"))
      x = name + x.substr(x.rfind('.'));
    else if (x.ends_with("/ca.crt"))
      x = other.certificates() + "/ca.crt";
  std::string outcome = "serves HTTP";
  SUBCASE("when it starts") {
    // nop
  }
  SUBCASE("also if its start fails later") {
    kvnode.args.insert(kvnode.args.end(),
                       {"--listen",
                        fmt::format("127.0.0.1:{}", servers.http_port(1))});
    outcome = "in use";
  }
  process child{kvnode};
  servers.await_in_log(1, outcome);
  servers.await_in_log(1, "would refuse");
}

TEST_CASE("each port serves only what its flag of etcd says") {
  temporary_directory home;
  auto url = [](uint16_t x) { return "http://127.0.0.1:" + std::to_string(x); };
  auto [clients, http, peers, more_peers]
    = std::array{free_port(), free_port(), free_port(), free_port()};
  auto has_gateway = true;
  SUBCASE("with the gateway") {
    // nop
  }
  SUBCASE("without it") {
    has_gateway = false;
  }
  process child{
    {.args = {KVNODE_PATH, "etcd", "--listen-client-urls", url(clients),
              "--listen-client-http-urls", url(http), "--listen-peer-urls",
              url(peers) + "," + url(more_peers),
              "--initial-advertise-peer-urls", url(peers),
              has_gateway ? "--name=a" : "--enable-grpc-gateway=false"},
     .environment = {},
     .directory = home.path(),
     .log = home.path() + "/log"}};
  http_client plain{http};
  await("health", [&] { return plain.get("/health").status == 200; });
  CHECK(connect_to(more_peers, deadline{seconds(10)}));
  for (auto port : {clients, http})
    CHECK(http_client{port}.post("/v3/kv/range", R"({"key":"YQ=="})").status
          == (has_gateway ? 200 : 404));
  CHECK(plain.put("/kv/a", "1").status == (has_gateway ? 204 : 404));
  auto serves_grpc = [&](uint16_t port) {
    auto log = home.path() + "/" + std::to_string(port);
    process curl{
      {.args = {"/bin/sh", "-c",
                "curl -si --noproxy '*' --http2-prior-knowledge -d '' "
                "-H 'content-type: application/grpc' "
                  + url(port) + "/etcdserverpb.KV/Range"},
       .environment = {},
       .directory = home.path(),
       .log = log}};
    REQUIRE(curl.wait(seconds(20)));
    REQUIRE(contents_of(log).find("grpc-status") != std::string::npos);
    return contents_of(log).find("grpc-status: 12") == std::string::npos;
  };
  CHECK(serves_grpc(clients));
  CHECK(!serves_grpc(http));
}

TEST_CASE("clients get no TLS above --tls-max-version") {
  cluster servers{
    {.members = 1, .secured = true, .args = {"--tls-max-version", "1.2"}}};
  servers.start_all();
  auto connects = [&](const std::string& version) {
    temporary_directory home;
    process curl{{.args = {"/bin/sh", "-c",
                           "curl -sk --noproxy '*' --tlsv" + version
                             + " https://127.0.0.1:"
                             + std::to_string(servers.http_port(1)) + "/livez"},
                  .environment = {},
                  .directory = home.path(),
                  .log = home.path() + "/log"}};
    auto end = curl.wait(seconds(20));
    return end && end->code == 0;
  };
  await("the member", [&] { return connects("1.2"); });
  CHECK(!connects("1.3"));
}
