// Membership changes while the cluster serves.

#include "process/support/testing.hpp"
#include "process/support/workload.hpp"

#include <atomic>
#include <csignal>
#include <filesystem>
#include <fstream>

using namespace harness;

namespace {

std::string address_of(const cluster& servers, size_t id) {
  return "127.0.0.1:" + std::to_string(servers.announced_port(id));
}

json member_json(const cluster& servers, size_t id) {
  return {{"id", id}, {"address", address_of(servers, id)}};
}

/// Repeats a request until it succeeds: another change may be in progress.
http_answer insist(const cluster& servers, size_t at,
                   const http_request& request) {
  http_answer result;
  await(request.method + " " + request.target, [&] {
    result = servers.client(at).send(request);
    return result.status == 200 || result.status == 204;
  });
  return result;
}

/// Whether a member reports exactly these members, all of them voters.
bool has_voters(const cluster& servers, size_t at, std::vector<size_t> ids) {
  auto answer = servers.client(at).get("/members");
  if (answer.status != 200)
    return false;
  auto members = json::parse(answer.body)["members"];
  std::vector<size_t> found;
  for (auto& x : members) {
    if (!x["voter"].get<bool>() || x.contains("outgoing_voter"))
      return false;
    found.push_back(x["id"].get<size_t>());
  }
  return found == ids;
}

void await_voters(const cluster& servers, size_t at, std::vector<size_t> ids) {
  await("the new members", [&] { return has_voters(servers, at, ids); });
}

/// Waits for a removed member, which shuts itself down as in raftexample.
void await_end(cluster& servers, size_t id) {
  auto end = servers.process(id).wait(seconds(20));
  REQUIRE(end);
  CHECK(end->code == 0);
  CHECK(servers.log_of(id).find("was removed") != std::string::npos);
}

/// A client that writes without pause. After an error it goes on at the next
/// member.
class patient_client {
public:
  explicit patient_client(const cluster& servers)
    : servers_(servers),
      thread_([this] { run(); }) {
    // nop
  }

  ~patient_client() {
    stop_ = true;
    if (thread_.joinable())
      thread_.join();
  }

  size_t done() const {
    return done_;
  }

  /// Stops the client.
  /// @returns The answers other than 204 and 503.
  std::vector<std::string> stop() {
    stop_ = true;
    thread_.join();
    return surprises_;
  }

private:
  void run() {
    size_t at = 1;
    while (!stop_) {
      auto value = std::to_string(done_);
      auto answer = servers_.client(at).put("/kv/counter", value);
      if (answer.status == 204)
        ++done_;
      else if (answer.end == harness::outcome::answered && answer.status != 503)
        surprises_.push_back(to_string(answer) + " " + answer.body);
      if (answer.status != 204)
        at = at % servers_.size() + 1;
    }
  }

  const cluster& servers_;
  std::atomic<bool> stop_ = false;
  std::atomic<size_t> done_ = 0;
  std::vector<std::string> surprises_;
  std::thread thread_;
};

} // namespace

TEST_CASE("a member can be started before or after it is added") {
  cluster servers{{.members = 5, .joining = 2, .args = quick_timing()}};
  for (size_t id = 1; id <= 3; ++id)
    servers.start(id);
  await("a leader", [&] { return servers.leader().has_value(); });
  // Added first: it is a learner until it is started.
  auto added = insist(servers, 1,
                      {"POST", "/members", member_json(servers, 4).dump()});
  CHECK(added.status == 200);
  auto listed = json::parse(added.body)["members"];
  REQUIRE(listed.size() == 4);
  CHECK(listed[3]["voter"] == false);
  CHECK(listed[3]["promote"] == true);
  servers.start(4);
  await_voters(servers, 1, {1, 2, 3, 4});
  // Started first.
  servers.start(5);
  await("the member to wait", [&] {
    auto status = servers.status(5);
    return status && (*status)["waiting_for"].is_string();
  });
  insist(servers, 4, {"POST", "/members", member_json(servers, 5).dump()});
  await_voters(servers, 5, {1, 2, 3, 4, 5});
  CHECK(servers.client(5).put("/kv/a", "1").status == 204);
  // A removed member exits. It may handle the request for its own removal.
  insist(servers, 3, {"DELETE", "/members/3"});
  await_end(servers, 3);
  await_voters(servers, 1, {1, 2, 4, 5});
  // Its id can never be used again.
  auto back = servers.client(1).send(
    {"POST", "/members", member_json(servers, 3).dump()});
  CHECK(back.status == 409);
}

TEST_CASE("a member that was removed while it was down exits when it starts") {
  cluster servers{{.members = 3, .args = quick_timing()}};
  servers.start_all();
  servers.await_leader();
  servers.kill(3);
  await("a leader", [&] {
    auto leader = servers.leader();
    return leader && *leader != 3;
  });
  auto at = *servers.leader();
  insist(servers, at, {"DELETE", "/members/3"});
  auto term = (*servers.status(at))["term"].get<uint64_t>();
  servers.start(3);
  await_end(servers, 3);
  // It has not disturbed the others.
  CHECK((*servers.status(at))["term"].get<uint64_t>() == term);
}

TEST_CASE("a cluster that grew from one member readmits it after a loss") {
  cluster servers{{.members = 3,
                   .joining = 2,
                   .listens_first = true,
                   .args = quick_timing()}};
  servers.start_all();
  for (size_t id = 2; id <= 3; ++id)
    insist(servers, 1, {"POST", "/members", member_json(servers, id).dump()});
  await_voters(servers, 2, {1, 2, 3});
  CHECK(servers.client(1).put("/kv/a", "1").status == 204);
  servers.kill(1);
  servers.wipe(1);
  // Its command line is still the original one, which lists only itself.
  servers.start(1);
  await_voters(servers, 1, {1, 2, 3});
  CHECK(servers.client(1).get("/kv/a").body == "1");
}

TEST_CASE("with the id of its cluster, member 1 founds no second one") {
  cluster servers{{.members = 3, .joining = 2, .args = quick_timing()}};
  servers.start_all();
  for (size_t id = 2; id <= 3; ++id)
    insist(servers, 1, {"POST", "/members", member_json(servers, id).dump()});
  await_voters(servers, 2, {1, 2, 3});
  CHECK(servers.client(1).put("/kv/a", "1").status == 204);
  auto id = servers.status(1)->at("cluster_id").get<std::string>();
  servers.give_arguments(1, {"--cluster-id", id});
  servers.kill_all();
  servers.wipe(1);
  // It is alone in its list, does not listen first, and nobody else is up.
  servers.start(1);
  servers.await_in_log(1, "waiting for a member of cluster " + id);
  servers.start(2);
  servers.start(3);
  await_voters(servers, 1, {1, 2, 3});
  CHECK(servers.client(1).get("/kv/a").body == "1");
}

TEST_CASE("members say so while another one announces a wrong address") {
  cluster servers{{.members = 4, .joining = 1, .args = quick_timing()}};
  for (auto id : {1, 2, 3})
    servers.start(id);
  await_voters(servers, 3, {1, 2, 3});
  auto warns = [&] {
    return servers.client(1).get("/explain").body.find("wrong_address")
           != std::string::npos;
  };
  CHECK(!warns());
  servers.kill(3);
  auto kvnode = servers.command_of(3);
  auto nowhere = address_of(servers, 4);
  kvnode.args[4] = address_of(servers, 1) + "," + address_of(servers, 2) + ","
                   + nowhere;
  kvnode.args.insert(kvnode.args.end(), {"--listen", address_of(servers, 3)});
  auto start_wrongly = [&] {
    process child{kvnode};
    await("a finding", warns);
    servers.await_in_log(1, "announces, " + nowhere);
  };
  start_wrongly();
  start_wrongly();
  // The advice helps.
  servers.start(3);
  await("the right address", [&] {
    auto members = insist(servers, 1, {"GET", "/members", ""}).body;
    return members.find(nowhere) == std::string::npos && !warns();
  });
  // Now the others know that address already.
  servers.kill(3);
  start_wrongly();
}

TEST_CASE(
  "a member says so while its list has members that its cluster lacks") {
  cluster servers{{.members = 2, .joining = 1, .args = quick_timing()}};
  servers.start(1);
  servers.await_leader();
  auto health = [&] {
    return json::parse(insist(servers, 1, {"GET", "/health", ""}).body);
  };
  CHECK(!health().contains("warning"));
  servers.kill(1);
  auto kvnode = servers.command_of(1);
  auto start_and_expect = [&](const std::string& list,
                              const std::string& text) {
    kvnode.args[4] = list;
    process child{kvnode};
    CHECK(health().value("warning", "").find(text) != std::string::npos);
    CHECK(servers.client(1).get("/explain").body.find("wrong_member_list")
          != std::string::npos);
    servers.await_in_log(1, text);
    return child;
  };
  kvnode.args.insert(kvnode.args.end(), {"--listen", address_of(servers, 1)});
  start_and_expect("0.0.0.0:" + std::to_string(servers.raft_port(1)),
                   "stands for all interfaces");
  auto first = start_and_expect(servers.list(2), "runs without member 2");
  // The advice helps.
  servers.start(2);
  insist(servers, 1, {"POST", "/members", member_json(servers, 2).dump()});
  await_voters(servers, 1, {1, 2});
  CHECK(!health().contains("warning"));
  // The list may also name members that have left.
  insist(servers, 1, {"DELETE", "/members/2", ""});
  await_voters(servers, 1, {1});
  first.kill();
  first = process{kvnode};
  CHECK(!health().contains("warning"));
}

TEST_CASE("a member that lost its directory becomes a voter again") {
  cluster servers{{.members = 3, .args = quick_timing()}};
  servers.start_all();
  auto leader = servers.await_leader();
  auto lost = leader % 3 + 1;
  CHECK(servers.client(leader).put("/kv/a", "1").status == 204);
  servers.kill(lost);
  servers.wipe(lost);
  servers.start(lost);
  await("the member to be a voter", [&] {
    auto status = servers.status(lost);
    return status
           && ((*status)["role"] == "follower" || (*status)["role"] == "leader")
           && (*status)["waiting_for"].is_null()
           && has_voters(servers, lost, {1, 2, 3});
  });
  CHECK(servers.await_equal().size() == 1);
}

TEST_CASE("a cluster grows to five members and shrinks to three under load") {
  cluster servers{{.members = 5, .joining = 2, .args = quick_timing()}};
  servers.start_all();
  await("a leader", [&] { return servers.leader().has_value(); });
  patient_client client{servers};
  for (size_t id = 4; id <= 5; ++id)
    insist(servers, 1,
           {"POST", "/members?wait=voter", member_json(servers, id).dump()});
  await_voters(servers, 2, {1, 2, 3, 4, 5});
  for (int round = 0; round < 2; ++round) {
    await("a leader", [&] { return servers.leader().has_value(); });
    auto leader = *servers.leader();
    size_t other = leader == 1 ? 2 : 1;
    while (!servers.process(other).running() || other == leader)
      ++other;
    insist(servers, other, {"DELETE", "/members/" + std::to_string(leader)});
    await_end(servers, leader);
  }
  auto before = client.done();
  await("more writes", [&] { return client.done() > before + 10; });
  CHECK(client.stop() == std::vector<std::string>{});
}

namespace {

/// Changes the members of a cluster of five, with one fault at a time.
class disturbed_changes {
public:
  disturbed_changes(cluster& servers, workload& clients, uint64_t seed)
    : servers_(servers),
      clients_(clients),
      random_(seed) {
    // nop
  }

  void add(size_t id) {
    auto faulty = hurt();
    servers_.start(id);
    auto body = member_json(servers_, id).dump();
    insist(servers_, any_but(faulty), {"POST", "/members", body});
    mend();
    voters_.push_back(id);
    settle();
  }

  /// Demotes a member and promotes it again.
  void demote_and_promote() {
    auto faulty = hurt();
    auto target = "/members/" + std::to_string(faulty);
    insist(servers_, any_but(faulty), {"POST", target, R"({"voter":false})"});
    mend();
    faulty = hurt();
    insist(servers_, any_but(faulty), {"POST", target, R"({"voter":true})"});
    mend();
    settle();
  }

  /// Removes a member's directory; another member is faulty while it is
  /// readmitted.
  void lose_directory() {
    auto id = 1 + random_() % servers_.size();
    servers_.kill(id);
    servers_.wipe(id);
    servers_.start(id);
    hurt(id);
    clients_.await_more(random_() % 500, milliseconds(1000));
    mend();
    settle();
  }

private:
  /// Injects a fault into a random voter.
  /// @param except A member to leave alone; zero: none.
  /// @returns The faulty member.
  size_t hurt(size_t except = 0) {
    auto id = 1 + random_() % voters_.size();
    if (id == except)
      id = id % voters_.size() + 1;
    switch (random_() % 5) {
      case 0:
        servers_.kill(id);
        break;
      case 1:
        servers_.lose_power(id, random_());
        break;
      case 2:
        servers_.pause(id);
        break;
      case 3:
        servers_.network().set_outgoing(id, path::stalled);
        break;
      default:
        servers_.network().set_outgoing(id, path::refused);
        servers_.network().set_incoming(id, path::refused);
    }
    return id;
  }

  size_t any_but(size_t id) const {
    return id == 1 ? 2 : 1;
  }

  void mend() {
    servers_.network().heal();
    for (auto id : voters_) {
      servers_.resume(id);
      if (!servers_.process(id).running())
        servers_.start(id);
    }
  }

  /// Waits until all members are voters and no change is in progress.
  void settle() {
    for (auto id : voters_)
      await_voters(servers_, id, voters_);
  }

  cluster& servers_;
  workload& clients_;
  std::mt19937_64 random_;
  std::vector<size_t> voters_{1, 2, 3};
};

} // namespace

TEST_CASE("members change while others fail, and no write is lost") {
  auto seed = number_from("CAF_RAFT_SEED", std::random_device{}());
  auto rounds = number_from("CAF_RAFT_FAULTS", short_run() ? 2 : 6);
  MESSAGE("CAF_RAFT_SEED=" << seed << " CAF_RAFT_FAULTS=" << rounds);
  cluster servers{
    {.members = 5,
     .joining = 2,
     .proxied = true,
     .faulty_disks = true,
     .args = {"--election-timeout", "300", "--heartbeat", "50",
              "--request-timeout", "2000", "--snapshot-entries", "150"}}};
  for (size_t id = 1; id <= 3; ++id)
    servers.start(id);
  await("a leader", [&] { return servers.leader().has_value(); });
  workload clients{servers, {.clients = 6, .seed = seed}};
  disturbed_changes changes{servers, clients, seed};
  changes.add(4);
  changes.add(5);
  for (uint64_t i = 0; i < rounds; ++i) {
    changes.demote_and_promote();
    changes.lose_directory();
  }
  check_all(servers, clients);
}

TEST_CASE("a replaced directory is refused, even if it was no founder") {
  cluster servers{{.args = quick_timing()}};
  servers.start_all();
  write_until_done(servers, "a", "1");
  auto replace = [&] {
    servers.wipe(3);
    servers.start(3);
    await("its vote",
          [&] { return servers.client(3).get("/health").status == 200; });
    write_until_done(servers, "a", "2");
    servers.await_equal();
    servers.kill(3);
  };
  servers.kill(3);
  replace();
  temporary_directory aside;
  constexpr auto all = std::filesystem::copy_options::recursive;
  std::filesystem::copy(servers.data_dir(3), aside.path(), all);
  replace();
  servers.wipe(3);
  std::filesystem::copy(aside.path(), servers.data_dir(3), all);
  servers.start(3);
  servers.await_in_log(3, "or an old copy was restored");
  await("its port for clients", [&] { return servers.status(3).has_value(); });
  CHECK(servers.client(3).get("/health").status == 503);
}
