#include "caf/raft/explain.hpp"

#include "caf/raft/core/lag_watch.hpp"
#include "caf/raft/data/release.hpp"
#include "core/fixture.hpp"

#include <functional>

using namespace caf::raft;
using namespace caf::raft::core::test;

namespace {

/// Member 1 of three follows member 2, and nothing waits.
status healthy() {
  status result;
  result.id = server_id{1};
  result.cluster = cluster_id{7};
  result.term = term_t{5};
  result.leader = server_id{2};
  result.commit_index = result.applied_index = result.last_index
    = index_t{5000};
  result.members = {index_t{3}, conf_ptr(conf({1, 2, 3}))};
  result.symptoms.election_timeout = 1s;
  result.symptoms.connections = {{server_id{2}, "b:2", true, {}},
                                 {server_id{3}, "c:3", true, {}}};
  return result;
}

/// The same, but member 1 leads.
status leading() {
  auto result = healthy();
  result.role = role_name::leader;
  result.leader = server_id{1};
  for (uint64_t id : {2, 3})
    result.peers.push_back(
      {server_id{id}, index_t{5000}, index_t{5001}, "replicate", 50ms});
  return result;
}

/// No leader is known.
status electing(role_name role = role_name::candidate) {
  auto result = healthy();
  result.role = role;
  result.leader = server_id{};
  return result;
}

void lose(status& x, uint64_t id) {
  auto& link = x.symptoms.connections[id - 2];
  link.connected = false;
  link.problem = "Connection refused";
}

void refuse(status& x, uint64_t from, vote_refusal reason) {
  x.symptoms.votes.push_back({server_id{from}, false, reason, 1s});
}

/// The codes of all findings, each with its members: "unreachable 3; applying".
std::string codes_of(const status& x) {
  std::string result;
  for (auto& found : explain(x)) {
    result += (result.empty() ? "" : "; ") + std::string{found.code};
    for (auto id : found.members)
      result += " " + to_string(id);
  }
  return result;
}

struct row {
  status from;
  std::function<void(status&)> change;
  std::string expected;
};

void check(const std::vector<row>& rows) {
  for (auto& x : rows) {
    auto now = x.from;
    x.change(now);
    CHECK(codes_of(now) == x.expected);
  }
}

} // namespace

TEST_CASE("a healthy member has nothing to explain") {
  CHECK(codes_of(healthy()) == "");
  CHECK(codes_of(leading()) == "");
}

TEST_CASE("a member that cannot take part says what it waits for") {
  check({
    {healthy(),
     [](status& x) {
       x = status{};
       x.waiting_for = "waiting for member 2 at b:2 to come up";
     },
     "no_cluster"},
    {healthy(),
     [](status& x) {
       x.waiting_for = "the snapshot is being loaded";
       x.symptoms.is_loading = true;
     },
     "loading_snapshot"},
    {healthy(), [](status& x) { x.waiting_for = "the log is being read"; },
     "starting"},
    {healthy(),
     [](status& x) {
       x.waiting_for = "this member was removed";
       x.symptoms.is_removed = true;
     },
     "removed"},
  });
  status x;
  x.waiting_for = "waiting for member 2 at b:2 to come up";
  auto found = explain(x);
  REQUIRE(found.size() == 1);
  CHECK(found[0].level == log_level::error);
  CHECK(found[0].text.find(x.waiting_for) != std::string::npos);
}

TEST_CASE("a member that is far behind names the likely causes") {
  auto x = healthy();
  x.waiting_for = core::far_behind_text;
  CHECK(explain(x).at(0).advice.find("network") != std::string::npos);
}

TEST_CASE("a member without a cluster names the nodes that it cannot reach") {
  auto x = healthy();
  lose(x, 3);
  x.cluster = cluster_id{};
  x.leader = server_id{};
  x.members = {};
  x.waiting_for = "waiting for member 3 at c:3 to come up";
  CHECK(codes_of(x) == "no_cluster; unreachable 3");
}

TEST_CASE("a process that is not a member says which addresses it cannot "
          "reach") {
  status x;
  x.waiting_for = "this process is no member of the group";
  x.symptoms.is_remote = true;
  x.symptoms.connections = {{server_id{}, "a:1", true, {}}};
  CHECK(codes_of(x) == "not_a_member");
  x.symptoms.connections.push_back(
    {server_id{}, "b:1", false, "Connection refused"});
  auto found = explain(x);
  REQUIRE(found.size() == 2);
  CHECK(found[0].code == "unreachable");
  CHECK(found[0].level == log_level::warning);
  CHECK(found[0].text.find("b:1 (Connection refused)") != std::string::npos);
  x.symptoms.connections[0].connected = false;
  CHECK(explain(x)[0].level == log_level::error);
}

TEST_CASE("a full disk is told from one that hangs") {
  check({
    {leading(), [](status& x) { x.trouble = "the disk is full"; }, "disk_full"},
    {leading(), [](status& x) { x.symptoms.log_waits = 900ms; }, ""},
    {leading(), [](status& x) { x.symptoms.log_waits = 1s; }, "disk_stuck"},
    {leading(),
     [](status& x) {
       x.trouble = "the disk is full";
       x.symptoms.log_waits = 9s;
     },
     "disk_full"},
  });
}

TEST_CASE("free space does not help with a snapshot above the limit") {
  auto x = leading();
  x.trouble = snapshot_too_large_text;
  CHECK(explain(x).at(0).advice.starts_with("Raise that setting"));
}

TEST_CASE("a certificate is renewed in time, and connections are encrypted") {
  auto x = healthy();
  auto with = [&](std::chrono::hours left) {
    x.certificate = certificate_status{{}, left, 365 * 24h};
    return codes_of(x);
  };
  CHECK(with(31 * 24h).empty());
  CHECK(with(29 * 24h) == "certificate_expires");
  CHECK(explain(x)[0].text.find("in 29 days") != std::string::npos);
  CHECK(with(-1h) == "certificate_expired");
  CHECK(explain(x)[0].advice.find("clock") != std::string::npos);
  CHECK(with(365 * 24h).empty());
  CHECK(with(366 * 24h) == "certificate_not_yet_valid");
  CHECK(explain(x)[0].advice.find("Check the clock") != std::string::npos);
  x = healthy();
  x.symptoms.connections[1].tls_problem = "it does not use TLS";
  CHECK(codes_of(x) == "not_encrypted 3");
}

TEST_CASE("certificates are not blamed on the network") {
  for (auto x : {healthy(), leading(), electing()}) {
    lose(x, 2), lose(x, 3);
    auto advises = [&](std::string_view word) {
      return explain(x).at(0).advice.find(word) != std::string::npos;
    };
    CHECK(!advises("authority"));
    for (auto& link : x.symptoms.connections) {
      CHECK(advises("network"));
      link.problem = "cannot be reached with TLS: it has refused us";
      CHECK(advises("authority"));
    }
    CHECK(!advises("network"));
  }
}

TEST_CASE("a release that is too old is not blamed on the network") {
  auto x = leading();
  lose(x, 2);
  x.symptoms.connections[0].problem = release_problem(library_release{});
  auto found = explain(x).at(0);
  CHECK(found.text.find(to_string(previous_release)) != std::string::npos);
  CHECK(
    found.advice.starts_with("Update the members by one release at a time"));
}

TEST_CASE("no election is promised without a majority") {
  auto x = electing(role_name::follower);
  lose(x, 2);
  CHECK(explain(x).back().advice.starts_with("An election usually ends"));
  lose(x, 3);
  CHECK(explain(x).back().advice.empty());
}

TEST_CASE("there is no leader because too few voters can be reached") {
  check({
    {electing(), [](status& x) { lose(x, 2), lose(x, 3); },
     "no_majority 2 3; no_leader"},
    // The other one should answer.
    {electing(), [](status& x) { lose(x, 3); },
     "unreachable 3; no_leader; vote_missing 2"},
    // A learner makes no majority, and is not missed for one.
    {electing(),
     [](status& x) {
       x.members.value = conf_ptr(conf({1, 2}, {}, {3}));
       lose(x, 2), lose(x, 3);
     },
     "no_majority 2; no_leader"},
    // The first attempt to connect is still under way.
    {electing(),
     [](status& x) {
       for (auto& link : x.symptoms.connections)
         link.connected = false;
     },
     "no_leader"},
  });
  auto x = electing();
  lose(x, 2), lose(x, 3);
  CHECK(explain(x)[0].text.find("member 3 at c:3 (Connection refused)")
        != std::string::npos);
}

TEST_CASE("a node that is not in its group is promised no election") {
  auto x = electing(role_name::follower);
  x.id = server_id{4};
  CHECK(explain(x).at(0).advice.find("member add") != std::string::npos);
}

TEST_CASE("a member that has lost its directory does not count on its vote") {
  auto x = electing(role_name::follower);
  x.incarnation = incarnation_t{4711};
  CHECK(explain(x).at(0).level == log_level::warning);
  CHECK(explain(x).at(0).advice.find("without it") != std::string::npos);
  lose(x, 3);
  CHECK(codes_of(x) == "no_majority 3; no_leader");
  x.members.value = conf_ptr(conf({1}, {}, {3}));
  CHECK(codes_of(x) == "unreachable 3; no_leader");
}

TEST_CASE("there is no leader because votes were refused") {
  auto by_2 = [](vote_refusal reason) {
    return [=](status& x) { refuse(x, 2, reason), lose(x, 3); };
  };
  check({
    {electing(), by_2(vote_refusal::newer_log),
     "unreachable 3; no_leader; vote_refused_newer_log 2"},
    {electing(), by_2(vote_refusal::has_voted),
     "unreachable 3; no_leader; vote_refused_has_voted 2"},
    {electing(), by_2(vote_refusal::newer_term),
     "unreachable 3; no_leader; vote_refused_newer_term 2"},
    {electing(), by_2(vote_refusal::has_leader),
     "unreachable 3; no_leader; vote_refused_has_leader 2"},
    {electing(), by_2(vote_refusal::unstated),
     "unreachable 3; no_leader; vote_refused 2"},
    // It was asked several times since.
    {electing(),
     [](status& x) {
       refuse(x, 2, vote_refusal::has_voted);
       refuse(x, 3, vote_refusal::has_voted);
       x.symptoms.votes[0].age = 3s;
     },
     "no_leader; vote_refused_has_voted 3; vote_missing 2"},
    {electing(),
     [](status& x) {
       for (uint64_t id : {2, 3})
         x.symptoms.votes.push_back(
           {server_id{id}, true, vote_refusal::unstated, 1s});
     },
     "no_leader"},
    // A follower has not asked this time.
    {electing(role_name::follower), [](status&) {}, "no_leader"},
    {electing(role_name::learner), [](status&) {}, "no_leader"},
  });
}

TEST_CASE("requests wait for the leader") {
  auto wait = [](status& x) {
    x.open_requests = 4;
    x.symptoms.oldest_request = 2s;
  };
  check({
    {healthy(), [](status& x) { x.symptoms.oldest_request = 900ms; }, ""},
    {healthy(), wait, "requests_wait 2"},
    {healthy(), [](status& x) { lose(x, 2); }, "leader_unreachable 2"},
    {healthy(), [](status& x) { x.symptoms.is_leader_unreachable = true; },
     "leader_unreachable 2"},
    {healthy(),
     [](status& x) {
       lose(x, 2);
       x.symptoms.is_leader_unreachable = true;
     },
     "leader_unreachable 2"},
    {leading(), wait, "requests_wait"},
    {leading(),
     [=](status& x) {
       wait(x);
       x.last_index = index_t{5010};
       x.peers[0].match_index = index_t{5010};
     },
     "commit_waits 3"},
    {leading(), [](status& x) { x.symptoms.transfer_to = server_id{3}; },
     "transfer 3"},
  });
}

TEST_CASE("requests wait for the state machine") {
  check({
    {leading(), [](status& x) { x.symptoms.query_runs = 900ms; }, ""},
    {leading(), [](status& x) { x.symptoms.query_runs = 1s; }, "machine_slow"},
    {leading(), [](status& x) { x.symptoms.is_machine_stuck = true; },
     "machine_stuck"},
    {leading(),
     [](status& x) {
       x.symptoms.oldest_request = 2s;
       x.applied_index = x.commit_index - 1;
     },
     "machine_slow; requests_wait"},
  });
}

TEST_CASE("the leader tells which members are down, slow or behind") {
  check({
    {leading(), [](status& x) { lose(x, 3), x.peers[1].last_ack = 9s; },
     "unreachable 3"},
    {leading(), [](status& x) { x.peers[1].last_ack = 1s; }, "member_silent 3"},
    {leading(),
     [](status& x) {
       auto rest = conf({1, 2});
       rest.removed = {server_id{3}};
       x.members.value = std::make_shared<configuration>(rest);
       x.peers[1].last_ack = 1s;
     },
     ""},
    {leading(), [](status& x) { x.peers[1].match_index = index_t{4000}; },
     "member_behind 3"},
    {leading(), [](status& x) { x.peers[1].match_index = index_t{4001}; }, ""},
    // It has not answered this leader yet.
    {leading(), [](status& x) { x.peers[1].match_index = index_t{}; }, ""},
    {leading(),
     [](status& x) {
       x.peers[1].state = "snapshot";
       x.peers[1].match_index = index_t{1};
       x.symptoms.snapshots_sent = {{server_id{3}, 2, 9}};
     },
     "member_gets_snapshot 3"},
    // The leader has yet to take it.
    {leading(),
     [](status& x) {
       x.peers[1].state = "snapshot";
       x.symptoms.snapshot_bytes = 0;
     },
     "member_gets_snapshot 3"},
    {leading(), [](status& x) { x.symptoms.snapshot_bytes = 7; }, ""},
    // It hangs or is down meanwhile.
    {leading(),
     [](status& x) {
       x.peers[1].state = "snapshot";
       x.peers[1].last_ack = 9s;
       x.symptoms.snapshots_sent = {{server_id{3}, 2, 9}};
     },
     "member_silent 3; member_gets_snapshot 3"},
    {leading(),
     [](status& x) {
       lose(x, 3);
       x.peers[1].state = "snapshot";
       x.symptoms.snapshots_sent = {{server_id{3}, 2, 9}};
     },
     "unreachable 3"},
  });
}

TEST_CASE("a change of the members takes several steps") {
  auto learner = [](status& x) {
    auto next = conf({1, 2}, {}, {3});
    next.members[2].promote = true;
    x.members.value = conf_ptr(std::move(next));
  };
  check({
    {leading(), [](status& x) { x.members.index = index_t{5001}; },
     "change_uncommitted"},
    // A follower may only not know yet that it is committed.
    {healthy(), [](status& x) { x.members.index = index_t{5001}; }, ""},
    {healthy(),
     [](status& x) {
       x.members.value = conf_ptr(conf({1, 2, 3}, {1, 2}));
     },
     "change_in_progress"},
    {healthy(), learner, "learner_catches_up 3"},
    {leading(),
     [=](status& x) {
       learner(x);
       x.symptoms.slow_learners = {server_id{3}};
     },
     "learner_too_slow 3"},
  });
}

TEST_CASE("the state machine may be behind, and a snapshot may wait") {
  check({
    {healthy(), [](status& x) { x.applied_index = index_t{4001}; }, ""},
    {healthy(), [](status& x) { x.applied_index = index_t{4000}; }, "applying"},
    {healthy(), [](status& x) { x.symptoms.takes_snapshot = true; },
     "snapshot_in_progress"},
    {healthy(),
     [](status& x) {
       x.symptoms.takes_snapshot = true;
       x.symptoms.snapshot_problem = "no space";
     },
     "snapshot_failed"},
  });
}
