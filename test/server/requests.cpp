// Requests that a server forwards, and requests that others forward to it.

#include "fixtures/server_fixture.hpp"

#include <set>

using namespace net;

namespace {

propose proposal_of(uint64_t term, uint64_t id) {
  return {member_of(2), term_t{term}, {{request_id{id}, 1s, to_bytes("x")}}};
}

/// A leader that has committed the first entry of its leadership.
struct leading_server : server_fixture {
  term_t term;
  tenure_id tenure;

  explicit leading_server(const settings& cfg = {}) : server_fixture(cfg) {
    begin();
    term = lead();
    store_all();
    run_for(settings{}.heartbeat_interval);
    auto beats = sent<heartbeat>(2);
    REQUIRE(!beats.empty());
    tenure = beats.back().tenure;
    acknowledge(1);
  }

  /// Member 2 has stored all entries up to this one.
  void acknowledge(uint64_t index) {
    arrive(append_result{member_of(2), term, tenure, true, index_t{index}, {}});
  }
};

} // namespace

TEST_CASE("a member that has not started refuses forwarded requests at once") {
  server_fixture it;
  it.arrive(proposal_of(3, 7));
  auto results = it.sent<propose_result>(2);
  REQUIRE(results.size() == 1);
  CHECK(results[0].term == term_t{});
  REQUIRE(results[0].results.size() == 1);
  CHECK(results[0].results[0].id == request_id{7});
  CHECK(results[0].results[0].code == errc::no_leader);
  it.arrive(read_index{member_of(2), term_t{3}, request_id{8}});
  auto reads = it.sent<read_index_result>(2);
  REQUIRE(reads.size() == 1);
  CHECK(reads[0].code == errc::no_leader);
  it.arrive(request_transfer{member_of(2), term_t{3}, request_id{9}, {}});
  auto transfers = it.sent<transfer_result>(2);
  REQUIRE(transfers.size() == 1);
  CHECK(transfers[0].code == errc::no_leader);
  // Messages between roles are dropped: they are repeated.
  it.arrive(request_vote{.from = member_of(2), .term = term_t{3}});
  CHECK(it.sent(2).empty());
}

TEST_CASE("messages to a role that has just ended go to the next one") {
  // Either may run first: the role that ends, or the server that has more
  // messages for it.
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    server_fixture it;
    it.rng = testing::random_source{seed};
    it.begin();
    it.follow(2, 1);
    append_entries msg{
      .from = member_of(2), .term = term_t{1}, .tenure = tenure_id{99}};
    msg.entries.push_back(
      entry::make(index_t{1}, term_t{1}, entry_kind::command, {}));
    // The election timeout expires. At the same moment a message of the leader
    // arrives, and a command from a member that takes us for the leader.
    while (it.sys.next_timer())
      it.sys.fire_next_timer();
    post_from_outside(it.server, received{msg});
    post_from_outside(it.server, received{proposal_of(1, 7)});
    it.run();
    auto stored = it.log.take<store>();
    auto is_append = [](const store& x) { return !x.write.append.empty(); };
    CHECK(std::count_if(stored.begin(), stored.end(), is_append) == 1);
    auto refused = it.sent<propose_result>(2);
    REQUIRE(refused.size() == 1);
    CHECK(refused[0].results.size() == 1);
  }
}

TEST_CASE("a role knows what the log has reported to the one before it") {
  server_fixture it;
  collector<group_event> subscriber{it.sys.system()};
  it.begin();
  append_entries msg{
    .from = member_of(2), .term = term_t{1}, .tenure = tenure_id{99}};
  msg.entries.push_back(
    entry::make(index_t{1}, term_t{1}, entry_kind::noop, {}));
  it.arrive(msg);
  auto report = stored_up_to(it, it.log.take<store>().back().write.number);
  auto role = it.log.take<report_stored>().back().to;
  // The tenure ends right before the report arrives. Then the disk gets stuck.
  post_from_outside(caf::actor_cast<role_actor>(role),
                    timeout_now{member_of(2), term_t{1}, tenure_id{99}});
  post_from_outside(role, report);
  it.run();
  it.tell(it.server, subscribe{subscriber.as<subscriber_actor>()});
  it.arrive(append_entries{
    member_of(3), term_t{2}, tenure_id{98}, msg.entries[0].id(), {}, {}});
  it.arrive(
    heartbeat{member_of(3), term_t{2}, tenure_id{98}, round_t{1}, index_t{1}});
  // Only durable entries are applied.
  auto events = subscriber.take<group_event>();
  REQUIRE(!events.empty());
  CHECK(events.back().commit_index == index_t{1});
}

TEST_CASE("runs with the same seed give their requests and tenures other ids") {
  std::set<request_id> requests;
  std::set<tenure_id> tenures;
  for (uint64_t run : {0x1234'5678U, 0x8765'4321U}) {
    server_fixture it{
      {}, [] { return std::make_unique<testing::sample_store>(); }, run};
    it.begin();
    it.follow(2, 1);
    it.submit(request_kind::query, "get a");
    requests.insert(it.sent<read_index>(2).at(0).id);
    it.run_for(3 * settings{}.election_timeout);
    tenures.insert(it.sent<request_vote>(3).at(0).tenure);
  }
  CHECK(requests.size() == 2);
  CHECK(tenures.size() == 2);
}

TEST_CASE("a read that the leader refused is not repeated at once") {
  server_fixture it;
  it.begin();
  it.follow(2, 1);
  it.submit(request_kind::query, "get a");
  auto asked = it.sent<read_index>(2);
  REQUIRE(asked.size() == 1);
  auto refuse = [&] {
    it.arrive(read_index_result{.from = member_of(2),
                                .term = term_t{1},
                                .id = asked[0].id,
                                .code = errc::no_leader});
  };
  refuse();
  CHECK(it.sent<read_index>(2).empty());
  it.run_for(settings{}.heartbeat_interval / 2);
  asked = it.sent<read_index>(2);
  REQUIRE(asked.size() == 1);
  // A new leader is asked at once.
  refuse();
  it.arrive(heartbeat{member_of(3), term_t{2}, tenure_id{98}, round_t{1}, {}});
  CHECK(it.sent<read_index>(3).size() == 1);
}

TEST_CASE("a transfer succeeds even if its answer comes after the new leader's "
          "heartbeat") {
  server_fixture it;
  it.begin();
  it.follow(2, 1);
  it.transfer();
  auto asked = it.sent<request_transfer>(2);
  REQUIRE(asked.size() == 1);
  it.follow(3, 2);
  CHECK(it.client.take<outcome>().empty());
  it.arrive(transfer_result{member_of(2), term_t{1}, asked[0].id, errc::none,
                            server_id{3}});
  auto answers = it.client.take<outcome>();
  REQUIRE(answers.size() == 1);
  CHECK(answers[0].code == errc::none);
}

TEST_CASE("a transfer waits for a leader") {
  server_fixture it;
  it.begin();
  it.transfer();
  CHECK(it.client.take<outcome>().empty());
  SUBCASE("that is elected") {
    for (uint64_t id : {2, 3}) {
      it.arrive(
        heartbeat{member_of(id), term_t{id}, tenure_id{99}, round_t{1}, {}});
      // Only the first leader is asked: the transfer may have begun.
      CHECK(it.sent<request_transfer>(id).size() == (id == 2 ? 1 : 0));
    }
  }
  SUBCASE("in vain") {
    it.run_for(60s);
    auto answers = it.client.take<outcome>();
    REQUIRE(answers.size() == 1);
    CHECK(answers[0].code == errc::no_leader);
  }
}

TEST_CASE("the outcome of a transfer without an answer is unknown") {
  server_fixture it;
  it.begin();
  it.follow(2, 1);
  it.transfer();
  REQUIRE(it.sent<request_transfer>(2).size() == 1);
  it.run_for(60s);
  auto answers = it.client.take<outcome>();
  REQUIRE(answers.size() == 1);
  CHECK(answers[0].code == errc::outcome_unknown);
}

TEST_CASE("a status waits until the log is read") {
  server_fixture it;
  collector<status_report> client{it.sys.system()};
  it.tell(it.server, formed{cluster_id{7}, initial_of_three()});
  it.tell(it.server, get_status{request_id{5}, client.as<status_receiver>()});
  CHECK(client.take<status_report>().empty());
  storage::recovered_log log;
  log.state = {term_t{8}, server_id{2}};
  it.tell(it.server, recovered{log});
  auto answers = client.take<status_report>();
  REQUIRE(answers.size() == 1);
  CHECK(answers[0].id == request_id{5});
  CHECK(answers[0].value.term == term_t{8});
}

TEST_CASE("a member that knows a leader, but has nothing from it, waits") {
  server_fixture it;
  collector<status_report> client{it.sys.system()};
  auto waits_for = [&] {
    it.tell(it.server, get_status{request_id{5}, client.as<status_receiver>()});
    auto answers = client.take<status_report>();
    REQUIRE(answers.size() == 1);
    return answers[0].value.waiting_for;
  };
  it.begin();
  CHECK(waits_for().empty());
  it.follow(2, 1);
  it.store_all();
  CHECK(waits_for() == "the state of the group has not arrived yet");
  it.arrive(append_entries{
    .from = member_of(2),
    .term = term_t{1},
    .tenure = tenure_id{99},
    .entries = {entry::make(index_t{1}, term_t{1}, entry_kind::noop, {})}});
  CHECK(waits_for().empty());
}

TEST_CASE("a follower that is far behind says so until it has caught up") {
  server_fixture it;
  collector<status_report> client{it.sys.system()};
  it.begin();
  it.follow(2, 1);
  it.store_all();
  // The leader has committed ten entries, and sends one in each half of a second.
  for (index_t next{1}; next <= index_t{10}; ++next) {
    it.run_for(500ms);
    it.arrive(append_entries{
      .from = member_of(2),
      .term = term_t{1},
      .tenure = tenure_id{99},
      .prev = {term_t{next.value > 1 ? 1u : 0u}, next - 1},
      .commit = index_t{10},
      .entries = {entry::make(next, term_t{1}, entry_kind::noop, {})}});
    it.store_all();
    it.tell(it.server, get_status{request_id{5}, client.as<status_receiver>()});
    auto text = client.take<status_report>().at(0).value.waiting_for;
    CAPTURE(next.value);
    CHECK(text.starts_with("it is far behind")
          == (next.value >= 7 && next.value <= 9));
  }
}

TEST_CASE("a removed member answers a status that its last role has ignored") {
  server_fixture it;
  collector<status_report> client{it.sys.system()};
  it.begin();
  it.follow(2, 1);
  it.know_removed(1);
  // A newer term ends the role. Before the server knows that it has ended,
  // somebody asks for the status, and the member stops.
  post_from_outside(it.server,
                    received{heartbeat{member_of(3), term_t{2}, tenure_id{98},
                                       round_t{1}, index_t{}}});
  post_from_outside(it.server,
                    get_status{request_id{5}, client.as<status_receiver>()});
  while (it.sys.next_timer())
    it.sys.fire_next_timer();
  it.run();
  CHECK(client.take<status_report>().size() == 1);
}

TEST_CASE("commands that a leader has not answered before its shutdown notice "
          "wait for the next leader") {
  server_fixture it;
  it.forward_to_2();
  it.arrive(shutdown_notice{member_of(2), term_t{1}});
  CHECK(it.sent<shutdown_notice_result>(2).size() == 1);
  it.tell(it.server, peer_changed{server_id{2}, false});
  CHECK(it.client.take<outcome>().empty());
  // It does not lead this term any more, so nothing is forwarded to it.
  it.tell(it.server, peer_changed{server_id{2}, true});
  it.arrive(heartbeat{member_of(2), term_t{1}, tenure_id{99}, round_t{2}, {}});
  CHECK(it.sent<propose>(2).empty());
  it.arrive(heartbeat{member_of(3), term_t{2}, tenure_id{99}, round_t{1}, {}});
  CHECK(it.sent<propose>(3).size() == 1);
  // In a newer term it may lead again.
  it.arrive(heartbeat{member_of(2), term_t{3}, tenure_id{98}, round_t{1}, {}});
  it.submit(request_kind::command, "put a c");
  CHECK(it.sent<propose>(2).size() == 1);
}

TEST_CASE("a new connection from the leader makes forwarded commands unknown") {
  server_fixture it;
  it.begin();
  heartbeat leads{member_of(2), term_t{1}, tenure_id{99}, round_t{1}, {}};
  it.arrive_by(1, leads);
  it.submit(request_kind::command, "put a b");
  REQUIRE(it.sent<propose>(2).size() == 1);
  // Messages on the same connection, and chunks, have no such effect.
  it.arrive_by(1, leads);
  it.arrive(leads);
  CHECK(it.client.take<outcome>().empty());
  SUBCASE("with any message") {
    it.arrive_by(2, leads);
  }
  SUBCASE("also with a shutdown notice") {
    it.arrive_by(2, shutdown_notice{member_of(2), term_t{1}});
  }
  auto answers = it.client.take<outcome>();
  REQUIRE(answers.size() == 1);
  CHECK(answers[0].code == errc::outcome_unknown);
  it.arrive(heartbeat{member_of(3), term_t{2}, tenure_id{98}, round_t{1}, {}});
  CHECK(it.sent<propose>(3).empty());
}

TEST_CASE("messages on a replaced connection are ignored") {
  server_fixture it;
  it.begin();
  it.arrive_by(
    7, heartbeat{member_of(2), term_t{1}, tenure_id{99}, round_t{1}, {}});
  it.submit(request_kind::command, "put a b");
  REQUIRE(it.sent<propose>(2).size() == 1);
  it.arrive_by(6, shutdown_notice{member_of(2), term_t{1}});
  CHECK(it.sent<shutdown_notice_result>(2).empty());
  // The numbers of connections are compared only within one incarnation of one
  // member.
  it.arrive_by(
    3, heartbeat{member_of(3), term_t{2}, tenure_id{98}, round_t{1}, {}});
  auto to_3 = it.sent(3);
  REQUIRE(to_3.size() == 1);
  CHECK(std::holds_alternative<heartbeat_result>(to_3[0]));
  it.arrive_by(5,
               shutdown_notice{{server_id{2}, incarnation_t{123}}, term_t{1}});
  CHECK(it.sent<shutdown_notice_result>(2).size() == 1);
}

TEST_CASE(
  "a shutdown notice does not cover what was forwarded in a later term") {
  server_fixture it;
  it.forward_to_2(3);
  it.arrive(shutdown_notice{member_of(2), term_t{2}});
  CHECK(it.sent<propose>(2).empty());
  it.arrive(heartbeat{member_of(3), term_t{4}, tenure_id{98}, round_t{1}, {}});
  CHECK(it.sent<propose>(3).empty());
}

TEST_CASE(
  "a write enters the server of the leader three times, once of them as "
  "the answer of a follower") {
  leading_server it;
  auto& entered = it.handled[server_state::name];
  entered = 0;
  it.submit(request_kind::command, "put a b");
  it.store_all();
  it.acknowledge(2);
  REQUIRE(it.client.take<outcome>().size() == 1);
  CHECK(entered == 3);
}

TEST_CASE("a command is executed once although the leadership ends while its "
          "entry is applied") {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    leading_server it;
    it.rng = testing::random_source{seed};
    it.submit(request_kind::command, "put a b");
    it.store_all();
    post_from_outside(
      it.server, received{append_result{
                   member_of(2), it.term, it.tenure, true, index_t{2}, {}}});
    post_from_outside(
      it.server, received{heartbeat{
                   member_of(2), it.term + 1, tenure_id{98}, round_t{1}, {}}});
    it.run();
    CHECK(it.sent<propose>(2).empty());
    auto answers = it.client.take<outcome>();
    REQUIRE(answers.size() == 1);
    CHECK(answers[0].code == errc::none);
  }
}

TEST_CASE("a leader's own command counts as appended from the moment of the "
          "append, although the server is told later") {
  leading_server it;
  it.submit(request_kind::command, "put a b");
  it.run_for(20ms);
  it.store_all();
  it.acknowledge(2);
  auto answers = it.client.take<outcome>();
  REQUIRE(answers.size() == 1);
  CHECK(answers[0].times.forward == timespan::zero());
  CHECK(answers[0].times.quorum == 20ms);
}

TEST_CASE("requests that are sent together are answered together, each once") {
  leading_server it;
  collector<outcome_batch> front{it.sys.system()};
  submit_batch all;
  all.reply_to = front.as<batch_client_actor>();
  for (uint64_t id : {11, 12, 13})
    all.requests.push_back(
      {request_id{id}, request_kind::command, to_bytes("put a b"), {}, id});
  it.tell(it.server, all);
  it.store_all();
  it.acknowledge(4);
  auto answers = front.take<outcome_batch>();
  REQUIRE(answers.size() == 1);
  auto& outcomes = answers[0].outcomes;
  REQUIRE(outcomes.size() == 3);
  for (uint64_t i = 0; i < 3; ++i) {
    CHECK(outcomes[i].id == request_id{11 + i});
    CHECK(outcomes[i].code == errc::none);
    CHECK(outcomes[i].entry.index == index_t{2 + i});
  }
}

TEST_CASE("requests that are refused at once are answered together, too") {
  settings cfg;
  cfg.max_command_bytes = 100;
  leading_server it{cfg};
  collector<outcome_batch> front{it.sys.system()};
  submit_batch all;
  all.reply_to = front.as<batch_client_actor>();
  for (uint64_t id : {1, 2})
    all.requests.push_back({request_id{id},
                            request_kind::command,
                            to_bytes(std::string(101, 'x')),
                            {},
                            0});
  it.tell(it.server, all);
  auto answers = front.take<outcome_batch>();
  REQUIRE(answers.size() == 1);
  REQUIRE(answers[0].outcomes.size() == 2);
  CHECK(answers[0].outcomes[1].code == errc::too_large);
}

TEST_CASE("payloads that the leader has appended do not count as open") {
  constexpr size_t size = 100 << 10;
  settings cfg;
  cfg.max_command_bytes = size;
  cfg.max_open_bytes = size + size / 2;
  leading_server it{cfg};
  // None of them is committed.
  for (int i = 0; i < 2; ++i)
    it.submit(request_kind::command, std::string(size, 'x'));
  CHECK(it.client.take<outcome>().empty());
  // The second one waits for the first, so its payload is still needed.
  it.submit(request_kind::command, std::string(size, 'x'));
  auto answers = it.client.take<outcome>();
  REQUIRE(answers.size() == 1);
  CHECK(answers[0].code == errc::overloaded);
}

TEST_CASE("commands of other members wait at the leader until there is room") {
  leading_server it;
  // As from a member without a window: three of them fit into the first one.
  propose burst{member_of(2), it.term, {}};
  for (uint64_t id = 1; id <= 5; ++id)
    burst.proposals.push_back({request_id{id}, 1s, bytes(20'000)});
  it.arrive(burst);
  auto answered = [&] {
    std::vector<errc> result;
    for (auto& x : it.sent<propose_result>(2))
      for (auto& y : x.results)
        result.push_back(y.code);
    return result;
  };
  CHECK(answered() == std::vector(3, errc::none));
  SUBCASE("which a commit makes, even if nothing is applied here") {
    for (uint64_t id : {2, 3})
      it.arrive(
        append_result{member_of(id), it.term, it.tenure, true, index_t{4}, {}});
    CHECK(answered() == std::vector(2, errc::none));
  }
  SUBCASE("for half of their time") {
    it.run_for(499ms);
    CHECK(answered().empty());
    it.run_for(1ms);
    CHECK(answered() == std::vector(2, errc::overloaded));
  }
  SUBCASE("or until the leadership ends") {
    it.arrive(
      heartbeat{member_of(3), it.term + 1, tenure_id{98}, round_t{1}, {}});
    CHECK(answered() == std::vector(2, errc::no_leader));
  }
}

TEST_CASE("a read that times out at a member with a full disk says so") {
  for (std::string problem : {"", "full"}) {
    server_fixture it;
    it.forward_to_2();
    it.tell(it.server, disk_space{0, problem});
    collector<outcome> reader{it.sys.system()};
    it.tell(it.server, submit{request_id{1},
                              request_kind::barrier,
                              {},
                              100ms,
                              reader.as<client_actor>()});
    it.run_for(200ms);
    auto got = reader.take<outcome>();
    REQUIRE(got.size() == 1);
    CHECK((got[0].text.find("disk") != std::string::npos) == !problem.empty());
  }
}

TEST_CASE("a large command is forwarded when the previous one has ended") {
  server_fixture it;
  it.forward_to_2();
  collector<outcome> writer{it.sys.system()};
  for (uint64_t id : {1, 2})
    it.tell(it.server, submit{request_id{id},
                              request_kind::command,
                              to_bytes("put a " + std::string(1 << 20, 'v')),
                              {},
                              writer.as<client_actor>()});
  // Another client has just written a small value.
  auto first = it.sent<propose>(2);
  REQUIRE(first.size() == 1);
  REQUIRE(first[0].proposals.size() == 1);
  it.run_for(100ms);
  it.arrive(propose_result{
    member_of(2), term_t{1}, {{first[0].proposals[0].id, errc::no_space, {}}}});
  it.run_for(100ms);
  CHECK(it.sent<propose>(2).size() == 1);
}

TEST_CASE("a leader that was removed still settles forwarded requests") {
  server_fixture it;
  auto asked = it.forward_to_2();
  it.know_removed(2);
  // Its newer term has no effect here.
  it.arrive(propose_result{
    member_of(2), term_t{9}, {{asked.proposals[0].id, errc::no_space, {}}}});
  auto answers = it.client.take<outcome>();
  REQUIRE(answers.size() == 1);
  CHECK(answers[0].code == errc::no_space);
  it.arrive(shutdown_notice{member_of(2), term_t{9}});
  CHECK(it.sent<shutdown_notice_result>(2)
        == std::vector{shutdown_notice_result{member_of(1), term_t{1}}});
}

TEST_CASE(
  "a shutdown notice does not overtake earlier answers between two roles") {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    server_fixture it;
    it.rng = testing::random_source{seed};
    auto asked = it.forward_to_2();
    it.know_removed(2);
    // The first message ends the role; the second one names the entry.
    message all[]
      = {heartbeat{member_of(3), term_t{2}, tenure_id{98}, round_t{1}, {}},
         propose_result{
           member_of(2),
           term_t{1},
           {{asked.proposals[0].id, errc::none, {term_t{1}, index_t{7}}}}},
         shutdown_notice{member_of(2), term_t{2}}};
    for (auto& x : all)
      post_from_outside(it.server, received{x});
    it.run();
    CHECK(it.sent<propose>(3).empty());
    CHECK(it.client.take<outcome>().empty());
  }
}

TEST_CASE("nothing is forwarded to a leader that was disconnected until it "
          "leads again") {
  server_fixture it;
  it.begin();
  it.follow(2, 1);
  it.tell(it.server, peer_changed{server_id{2}, false});
  it.submit(request_kind::command, "put a b");
  // It sent this before the connection ended; the process may have been
  // replaced since.
  it.arrive(heartbeat{member_of(2), term_t{1}, tenure_id{99}, round_t{1}, {}});
  it.tell(it.server, peer_changed{server_id{2}, true});
  CHECK(it.sent<propose>(2).empty());
  SUBCASE("the same leader does") {
    it.arrive(
      heartbeat{member_of(2), term_t{1}, tenure_id{99}, round_t{2}, {}});
    CHECK(it.sent<propose>(2).size() == 1);
  }
  SUBCASE("another leader does") {
    it.arrive(
      heartbeat{member_of(3), term_t{2}, tenure_id{98}, round_t{1}, {}});
    CHECK(it.sent<propose>(3).size() == 1);
  }
}

TEST_CASE("a membership change is forwarded like a command") {
  server_fixture it;
  it.begin();
  heartbeat next{member_of(3), term_t{3}, tenure_id{98}, round_t{1}, {}};
  it.arrive_by(
    1, heartbeat{member_of(2), term_t{2}, tenure_id{99}, round_t{1}, {}});
  it.add_learner();
  REQUIRE(it.sent<request_change>(2).size() == 1);
  SUBCASE("again after a shutdown notice") {
    it.arrive_by(1, shutdown_notice{member_of(2), term_t{2}});
    it.arrive(next);
    CHECK(it.sent<request_change>(3).size() == 1);
    CHECK(it.admin.take<members_changed>().empty());
  }
  SUBCASE("not after a shutdown notice of an earlier term") {
    it.arrive_by(1, shutdown_notice{member_of(2), term_t{1}});
    CHECK(it.sent<request_change>(2).empty());
    it.arrive(next);
    CHECK(it.sent<request_change>(3).empty());
  }
  SUBCASE("not after a shutdown notice on a new connection") {
    it.arrive_by(2, shutdown_notice{member_of(2), term_t{2}});
    auto answers = it.admin.take<members_changed>();
    REQUIRE(answers.size() == 1);
    CHECK(answers[0].code == errc::outcome_unknown);
    it.arrive(next);
    CHECK(it.sent<request_change>(3).empty());
  }
}

TEST_CASE("results reach the next role, however many messages wait") {
  server_fixture it;
  auto asked = it.forward_to_2();
  // All of this arrives before the role has ended.
  auto next = heartbeat{member_of(3), term_t{2}, tenure_id{98}, round_t{1}, {}};
  for (int i = 0; i < 5000; ++i)
    post_from_outside(it.server, received{next});
  post_from_outside(
    it.server,
    received{propose_result{
      member_of(2), term_t{1}, {{asked.proposals[0].id, errc::no_space, {}}}}});
  it.run();
  auto answers = it.client.take<outcome>();
  REQUIRE(answers.size() == 1);
  CHECK(answers[0].code == errc::no_space);
}

TEST_CASE(
  "a member that stops waits until its shutdown notice is acknowledged") {
  server_fixture it;
  collector<stopped> end{it.sys.system()};
  it.begin();
  it.follow(2, 1);
  it.tell(it.server, stop_group{6s, end.as<stop_listener>()});
  // Term 1 is not on disk yet.
  CHECK(it.sent<shutdown_notice>(2)
        == std::vector{shutdown_notice{member_of(1), term_t{}}});
  CHECK(it.sent<shutdown_notice>(3).size() == 1);
  // Later requests are refused.
  it.arrive(proposal_of(1, 7));
  CHECK(it.sent<propose_result>(2).size() == 1);
  it.arrive(shutdown_notice_result{member_of(2), term_t{1}});
  CHECK(end.take<stopped>().empty());
  SUBCASE("by all others") {
    it.arrive(shutdown_notice_result{member_of(3), term_t{1}});
    CHECK(end.take<stopped>().size() == 1);
  }
  SUBCASE("or the others have disconnected") {
    it.tell(it.server, peer_changed{server_id{3}, false});
    CHECK(end.take<stopped>().size() == 1);
  }
  SUBCASE("or an election timeout has passed") {
    it.run_for(settings{}.election_timeout);
    CHECK(end.take<stopped>().size() == 1);
  }
}

TEST_CASE("a shutdown notice is acknowledged before the first role starts") {
  server_fixture it;
  it.arrive(shutdown_notice{member_of(2), term_t{3}});
  CHECK(it.sent<shutdown_notice_result>(2)
        == std::vector{shutdown_notice_result{member_of(1), term_t{}}});
}
