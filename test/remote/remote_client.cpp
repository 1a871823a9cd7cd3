#include "caf/raft/remote/remote_client.hpp"

#include "caf/raft/data/remote_protocol.hpp"
#include "caf/raft/remote/end_watch.hpp"
#include "caf/raft/wire/configuration_codec.hpp"
#include "fixtures/net_fakes.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <memory>
#include <string>
#include <vector>

using namespace caf::raft;
using namespace net;
using namespace std::chrono_literals;

namespace {

/// A remote client that is connected to two members. The test stands in for
/// these.
struct remote_client_fixture : virtual_process {
  size_t dials = 0;
  bool are_too_old = false;
  bytes members;
  collector<routed_requests> first{sys.system()};
  collector<routed_requests> second{sys.system()};
  collector<group_event> subscriber{sys.system()};
  remote_client_actor client;

  remote_client_fixture() {
    auto dial = [this](const dial_remote&) { ++dials; };
    client = spawn_remote_client(sys.system(), placement::scheduled, dial,
                                 {"a:1", "b:1"});
    run();
    tell(client, remote_found{"a:1", first.as<caf::actor>(), {}});
    tell(client, remote_found{"b:1", second.as<caf::actor>(), {}});
    tell(client, subscribe{subscriber.as<subscriber_actor>()});
    leaders();
  }

  /// A member tells what it knows of its group.
  void answer(collector<routed_requests>& member, uint64_t term,
              uint64_t leader, uint64_t cluster = 7, uint64_t group = 1) {
    auto& questions = member.all<routed_requests>();
    REQUIRE(!questions.empty());
    remote_answer view;
    view.id = questions.back().all.at(0).id;
    view.term = term;
    view.leader = leader;
    view.takes_operations = !are_too_old;
    view.cluster = cluster_id{cluster};
    view.index = group;
    view.content = members;
    tell(client, routed_answers{{view}});
  }

  static size_t commands_at(collector<routed_requests>& member) {
    size_t result = 0;
    for (auto& batch : member.all<routed_requests>())
      for (auto& x : batch.all)
        result += x.kind == remote_kind::command ? 1 : 0;
    return result;
  }

  /// Returns the leaders that the subscriber has heard of since the last call.
  std::vector<uint64_t> leaders() {
    std::vector<uint64_t> result;
    for (auto& x : subscriber.take<group_event>())
      result.push_back(x.leader.value);
    return result;
  }
};

} // namespace

TEST_CASE("a remote client knows the leader although a member that is cut off "
          "does not") {
  remote_client_fixture it;
  for (auto i = 0; i < 3; ++i) {
    it.answer(it.first, 2, 1);
    it.answer(it.second, 2, 0);
  }
  CHECK(it.leaders() == std::vector<uint64_t>{1});
  // The others have none, either.
  it.answer(it.first, 2, 0);
  CHECK(it.leaders() == std::vector<uint64_t>{0});
}

TEST_CASE("a remote client stays with the cluster that has answered first") {
  remote_client_fixture it;
  it.answer(it.first, 2, 1);
  it.answer(it.second, 9, 5, 8);
  CHECK(it.leaders() == std::vector<uint64_t>{1});
  collector<outcome> asker{it.sys.system()};
  submit command{.payload = to_bytes("x"),
                 .reply_to = asker.as<client_actor>()};
  it.tell(it.client, command);
  CHECK(it.commands_at(it.first) == 1);
  // It waits for its own cluster, and then says what it has found instead.
  it.tell(it.client, remote_lost{"a:1"});
  asker.take<outcome>();
  it.tell(it.client, command);
  it.answer(it.second, 9, 5, 8);
  CHECK(asker.all<outcome>().empty());
  it.run_for(6s);
  CHECK(it.commands_at(it.second) == 0);
  auto got = asker.take<outcome>();
  REQUIRE(got.size() == 1);
  CHECK(got[0].code == errc::no_leader);
  CHECK(got[0].text.find("b:1: belongs to another cluster")
        != std::string::npos);
}

TEST_CASE("no stranger at an old address makes a remote client give up") {
  remote_client_fixture it;
  it.answer(it.first, 2, 1);
  SUBCASE("it has another group, and no cluster yet") {
    it.answer(it.second, 0, 0, 0, 2);
  }
  SUBCASE("its cluster forms") {
    it.answer(it.second, 0, 0, 0, 2);
    it.answer(it.second, 1, 1, 8, 2);
  }
  SUBCASE("it has another program") {
    it.are_too_old = true;
    it.answer(it.second, 0, 0, 0);
    it.are_too_old = false;
  }
  SUBCASE("it has other tokens") {
    it.tell(it.client, remote_lost{"b:1"});
    it.tell(it.client, remote_found{"b:1", {}, "refuses", errc::rejected});
  }
  it.tell(it.client, remote_lost{"a:1"});
  collector<outcome> asker{it.sys.system()};
  it.tell(it.client, submit{.payload = to_bytes("x"),
                            .reply_to = asker.as<client_actor>()});
  it.tell(it.client, remote_found{"a:1", it.first.as<caf::actor>(), {}});
  it.answer(it.first, 2, 1);
  CHECK(asker.all<outcome>().empty());
  CHECK(it.commands_at(it.first) == 1);
}

TEST_CASE("a remote client fails at once if all ports refuse it") {
  remote_client_fixture it;
  it.answer(it.first, 2, 1);
  auto command_after_refusal = [&](const std::string& address) {
    it.tell(it.client, remote_found{address, {}, "refuses", errc::rejected});
    collector<outcome> asker{it.sys.system()};
    it.tell(it.client, submit{.payload = to_bytes("x"),
                              .reply_to = asker.as<client_actor>()});
    it.run_for(6s);
    return asker.take<outcome>().at(0);
  };
  it.tell(it.client, remote_lost{"a:1"});
  it.tell(it.client, remote_lost{"b:1"});
  auto late = command_after_refusal("b:1");
  CHECK(late.code == errc::no_leader);
  CHECK(late.text.ends_with("(b:1: refuses)"));
  CHECK(command_after_refusal("a:1").code == errc::rejected);
}

TEST_CASE("a remote client whose members refuse it waits for no former one") {
  remote_client_fixture it;
  configuration only_b;
  only_b.members = {{server_id{2}, "b:9", incarnation_t{1}}};
  only_b.voters = {server_id{2}};
  it.members = wire::encode_configuration(only_b);
  it.answer(it.second, 2, 2);
  it.tell(it.client, remote_lost{"a:1"});
  it.tell(it.client, remote_lost{"b:1"});
  it.tell(it.client, remote_found{"b:1", {}, "refuses", errc::rejected});
  collector<outcome> asker{it.sys.system()};
  it.tell(it.client, submit{.payload = to_bytes("x"),
                            .reply_to = asker.as<client_actor>()});
  CHECK(asker.take<outcome>().at(0).code == errc::rejected);
}

TEST_CASE("a remote client blames the addresses that it was given first") {
  remote_client_fixture it;
  it.tell(it.client, group_located{.addresses = {"a:0"}});
  it.tell(it.client, remote_found{"a:0", {}, "it does not use TLS"});
  it.tell(it.client, remote_found{"b:1", {}, "unknown authority"});
  collector<outcome> asker{it.sys.system()};
  it.tell(it.client, submit{.payload = to_bytes("x"),
                            .reply_to = asker.as<client_actor>()});
  it.run_for(6s);
  CHECK(asker.take<outcome>().at(0).text.ends_with("unknown authority)"));
}

TEST_CASE("a remote client uses members with 0.3.0, which name no cluster") {
  remote_client_fixture it;
  it.answer(it.first, 2, 1);
  it.answer(it.second, 3, 2, 0);
  collector<outcome> asker{it.sys.system()};
  it.tell(it.client, submit{.payload = to_bytes("x"),
                            .reply_to = asker.as<client_actor>()});
  CHECK(it.commands_at(it.second) == 1);
}

TEST_CASE("an actor keeps nothing of those that have stopped watching it") {
  remote_client_fixture it;
  auto calls = std::make_shared<int>(0);
  auto watched = caf::actor_cast<caf::actor>(it.client);
  auto kept = watch_end(watched, [calls] { ++*calls; });
  for (auto i = 0; i < 3; ++i)
    watch_end(watched, [calls] { ++*calls; });
  CHECK(calls.use_count() == 2);
  it.tell(it.client, close_client{});
  CHECK(*calls == 1);
  // It is too late for this one.
  kept = watch_end(watched, [calls] { ++*calls; });
  CHECK(*calls == 2);
}

TEST_CASE("a remote client says what to do about members with 0.1.0") {
  remote_client_fixture it;
  it.are_too_old = true;
  it.answer(it.first, 2, 1);
  it.answer(it.second, 2, 1);
  collector<outcome> asker{it.sys.system()};
  it.tell(it.client, submit{.payload = to_bytes("x"),
                            .reply_to = asker.as<client_actor>()});
  auto got = asker.take<outcome>();
  REQUIRE(got.size() == 1);
  CHECK(got[0].code == errc::invalid_argument);
  CHECK(got[0].text.ends_with("update it to version 0.3.0 first"));
}

TEST_CASE("a remote client waits if the groups end just as it connects") {
  remote_client_fixture it;
  for (auto* member : {&it.first, &it.second}) {
    auto question = member->all<routed_requests>().at(0).all.at(0);
    it.tell(it.client, routed_answers{{refusal_of(question, errc::no_leader,
                                                  "it has ended")}});
  }
  collector<outcome> asker{it.sys.system()};
  it.tell(it.client, submit{.payload = to_bytes("x"),
                            .reply_to = asker.as<client_actor>()});
  CHECK(asker.take<outcome>().empty());
}

TEST_CASE("a remote client refuses a barrier, since it has no state to read") {
  remote_client_fixture it;
  collector<outcome> asker{it.sys.system()};
  it.tell(
    it.client,
    submit{
      request_id{7}, request_kind::barrier, {}, 1s, asker.as<client_actor>()});
  auto got = asker.take<outcome>();
  REQUIRE(got.size() == 1);
  CHECK(got[0].code == errc::rejected);
}

TEST_CASE("a subscriber of a remote group is told when no leader is known any "
          "more") {
  remote_client_fixture it;
  it.answer(it.first, 2, 1);
  CHECK(it.leaders() == std::vector<uint64_t>{1});
  SUBCASE("all members are gone") {
    it.tell(it.client, remote_lost{"a:1"});
    it.tell(it.client, remote_lost{"b:1"});
    // They may be back soon.
    it.run_for(1s);
    CHECK(it.leaders().empty());
    it.run_for(2s);
  }
  SUBCASE("the members do not answer") {
    it.run_for(3s);
  }
  SUBCASE("this process leaves") {
    collector<stopped> end{it.sys.system()};
    it.tell(it.client, stop_group{1s, end.as<stop_listener>()});
    CHECK(end.take<stopped>().size() == 1);
  }
  CHECK(it.leaders() == std::vector<uint64_t>{0});
}

TEST_CASE("a remote client without a leader connects again within a second") {
  remote_client_fixture it;
  it.tell(it.client, remote_lost{"a:1"});
  for (auto i = 0; i < 6; ++i) {
    it.dials = 0;
    it.tell(it.client, remote_found{"a:1", {}, "refused"});
    it.run_for(900ms);
    CHECK(it.dials == 1);
  }
}

TEST_CASE("requests that arrive together are sent together, in order") {
  remote_client_fixture it;
  it.answer(it.first, 2, 1);
  it.first.take<routed_requests>();
  for (auto* x : {"a", "b", "c"})
    post_from_outside(it.client, submit{.payload = to_bytes(x)});
  it.run();
  auto got = it.first.take<routed_requests>();
  REQUIRE(got.size() == 1);
  std::string order;
  for (auto& x : got[0].all)
    order += as_text(x.payload);
  CHECK(order == "abc");
}

TEST_CASE(
  "a local member that does not serve gets only the local reads of a batch") {
  for (auto serves : {true, false}) {
    remote_client_fixture it;
    collector<submit_batch> member{it.sys.system()};
    it.answer(it.first, 2, 1);
    it.tell(it.client, local_member_changed{member.as<group_actor>(), serves});
    it.tell(it.client,
            submit_batch{{{request_id{1}, request_kind::command, {}},
                          {request_id{2}, request_kind::local_query, {}}},
                         {}});
    CHECK(member.take<submit_batch>().at(0).requests.size()
          == (serves ? 2 : 1));
    CHECK(it.commands_at(it.first) == (serves ? 0 : 1));
  }
}

TEST_CASE(
  "commands that are committed in the term of the leader replace most probes") {
  auto probes_with_entries_of = [](uint64_t term) {
    remote_client_fixture it;
    size_t result = 0;
    for (auto i = 0; i < 80; ++i) {
      it.tell(it.client, submit{.payload = to_bytes("x")});
      for (auto& batch : it.first.take<routed_requests>())
        for (auto& x : batch.all) {
          auto is_probe = x.kind == remote_kind::probe;
          result += is_probe ? 1 : 0;
          it.tell(it.client, routed_answers{{{.id = x.id,
                                              .kind = x.kind,
                                              .term = is_probe ? 2 : term,
                                              .leader = 1,
                                              .leads = true,
                                              .takes_operations = true}}});
        }
      it.run_for(100ms);
    }
    CHECK(it.leaders() == std::vector<uint64_t>{1});
    return result;
  };
  CHECK(probes_with_entries_of(2) == 2);
  CHECK(probes_with_entries_of(3) == 16);
}
