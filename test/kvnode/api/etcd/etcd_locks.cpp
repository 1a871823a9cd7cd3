#include "kvnode/api/etcd/waiting_methods.hpp"
#include "kvnode/support/waiting_fixture.hpp"

#include <doctest/doctest.h>

#include <string>
#include <string_view>

using namespace kvnode;
using namespace kvnode::etcd;

namespace {

struct lock_fixture : testing::waiting_fixture {
  using opener = std::unique_ptr<call> (*)(rpc_start);

  lock_fixture() {
    facts.changes = store.content;
    for (lease_id id : {10, 11, 12})
      run(grant_lease{.id = id, .seconds = 60});
  }

  client& start(opener open, const google::protobuf::Message& request,
                std::string prefix = {}) {
    auto& x = connect();
    x.served = open({.channel = x.channel,
                     .facts = facts,
                     .is_stream = open == open_observe || open == open_watch,
                     .prefix = std::move(prefix),
                     .needs_store = true});
    x.served->on_message(request.SerializeAsString());
    return x;
  }

  client& ask(opener open, const google::protobuf::Message& request) {
    auto& x = start(open, request);
    settle();
    return x;
  }

  static pb::NameRequest name(lease_id lease = 0, const char* value = "") {
    pb::NameRequest result;
    result.set_name("n");
    result.set_lease(lease);
    result.set_value(value);
    return result;
  }

  template <class Response>
  static Response answer(const client& x, size_t number = 0) {
    Response result;
    REQUIRE(x.channel.sent.size() > number);
    REQUIRE(result.ParseFromString(x.channel.sent[number]));
    return result;
  }

  std::string keys() {
    transaction all{.success = {read_keys{.keys = {"n/", "n0"}}}};
    auto bytes = store.run(kind_of(all), encode_request(all));
    auto found = decode_result(bytes);
    std::string result;
    for (auto& x : found->transaction.parts[0].records)
      result.append(x.key) += ' ';
    return result;
  }

  void hang_up(client& x) {
    x.channel.finish(grpc_code::canceled, {});
    x.served.reset();
    settle();
  }

  server_facts facts;
};

} // namespace

TEST_CASE_FIXTURE(lock_fixture, "a lock goes to its waiters in their order") {
  auto& first = ask(open_lock, name(12));
  auto& second = ask(open_lock, name(11));
  auto& third = ask(open_lock, name());
  CHECK(answer<pb::LockResponse>(first).key() == "n/c");
  hang_up(first);
  CHECK(!second.channel.end);
  pb::UnlockRequest unlock;
  unlock.set_key("n/c");
  CHECK(ask(open_unlock, unlock).channel.end == grpc_code::ok);
  CHECK(answer<pb::LockResponse>(second).key() == "n/b");
  CHECK(!third.channel.end);
  run(revoke_lease{.id = 11});
  settle();
  CHECK(answer<pb::LockResponse>(third).key() + ' ' == keys());
}

TEST_CASE_FIXTURE(lock_fixture, "a waiter that goes away removes its key") {
  ask(open_lock, name(10));
  auto& second = ask(open_lock, name(11));
  auto& third = ask(open_lock, name(12));
  hang_up(second);
  CHECK(keys() == "n/a n/c ");
  CHECK(!third.channel.end);
  hang_up(third);
  CHECK(keys() == "n/a ");
}

TEST_CASE_FIXTURE(lock_fixture, "a holder that asks again keeps its lock") {
  ask(open_lock, name(10));
  CHECK(ask(open_lock, name(10)).channel.end == grpc_code::ok);
  hang_up(start(open_lock, name(10)));
  CHECK(keys() == "n/a ");
}

TEST_CASE_FIXTURE(lock_fixture,
                  "a call that ends leaves the key to its retry") {
  ask(open_lock, name(10));
  auto& given_up = ask(open_lock, name(11));
  auto& retry = ask(open_lock, name(11));
  hang_up(given_up);
  remove("n/a");
  settle();
  CHECK(retry.channel.end == grpc_code::ok);
  CHECK(keys() == "n/b ");
}

TEST_CASE_FIXTURE(lock_fixture,
                  "a late clean-up leaves the key of a retry that has won") {
  auto clean_up_late = [this](client& failed, client& retry) {
    REQUIRE(retry.channel.end == grpc_code::ok);
    failed.channel.failure = raft::errc::none;
    hang_up(failed);
    CHECK(keys() == "n/b ");
  };
  SUBCASE("the first call has written nothing") {
    auto& failed = start(open_lock, name(11));
    failed.channel.failure = raft::errc::outcome_unknown;
    settle();
    clean_up_late(failed, ask(open_lock, name(11)));
  }
  SUBCASE("it has written the key after the retry") {
    ask(open_lock, name(10));
    auto& retry = ask(open_lock, name(11));
    auto& failed = ask(open_lock, name(11));
    failed.channel.failure = raft::errc::outcome_unknown;
    remove("n/a");
    settle();
    clean_up_late(failed, retry);
  }
}

TEST_CASE_FIXTURE(lock_fixture,
                  "a waiter that leaves at its turn frees the lock") {
  ask(open_lock, name(10));
  auto& second = ask(open_lock, name(11));
  remove("n/a");
  hang_up(second);
  CHECK(keys() == "");
}

TEST_CASE_FIXTURE(lock_fixture, "a waiter whose lease ends gets no lock") {
  ask(open_lock, name(10));
  auto& second = ask(open_lock, name(11));
  run(revoke_lease{.id = 11});
  SUBCASE("while the lock is held") {
    // nop
  }
  SUBCASE("as the lock is released") {
    remove("n/a");
  }
  settle();
  CHECK(second.channel.end_text == "mutex: session is expired");
}

TEST_CASE_FIXTURE(lock_fixture, "a lock needs a lease and rights") {
  auto& unknown = ask(open_lock, name(99));
  CHECK(unknown.channel.end == grpc_code::unknown);
  CHECK(unknown.channel.end_text == "etcdserver: requested lease not found");
  CHECK(start(open_lock, name(10), "n/a").channel.end
        == grpc_code::permission_denied);
}

TEST_CASE_FIXTURE(lock_fixture,
                  "calls that wait end when their member has diverged") {
  facts.comparisons = {store.content, &store.content->comparisons()};
  ask(open_campaign, name(10));
  auto all = {&ask(open_observe, name()), &ask(open_campaign, name(11)),
              &ask(open_lock, name(12))};
  store.content->comparisons().set_in_doubt(true);
  for (auto* x : all) {
    REQUIRE(x->channel.alarm);
    x->served->on_alarm();
    CHECK(x->channel.end_text == diverged_text);
  }
}

TEST_CASE_FIXTURE(lock_fixture, "observers see each leader and each value") {
  auto& observer = ask(open_observe, name());
  CHECK(ask(open_leader, name()).channel.end_text == "election: no leader");
  ask(open_campaign, name(11, "1"));
  auto& first = ask(open_campaign, name(11, "2"));
  auto& second = ask(open_campaign, name(10, "4"));
  CHECK(!second.channel.end);
  pb::ProclaimRequest act;
  CHECK(ask(open_resign, act).channel.end_text
        == R"("leader" field must be provided)");
  *act.mutable_leader() = answer<pb::CampaignResponse>(first).leader();
  act.set_value("3");
  observer.channel.is_full = true;
  ask(open_proclaim, act);
  CHECK(answer<pb::LeaderResponse>(ask(open_leader, name())).kv().value()
        == "3");
  ask(open_resign, act);
  CHECK(answer<pb::CampaignResponse>(second).leader().key() == "n/a");
  CHECK(ask(open_proclaim, act).channel.end_text == "election: not leader");
  run(revoke_lease{.id = 10});
  observer.channel.is_full = false;
  observer.served->on_room();
  settle();
  std::string values;
  for (size_t i = 0; i < observer.channel.sent.size(); ++i)
    values += answer<pb::LeaderResponse>(observer, i).kv().value();
  CHECK(values == "1234");
}

TEST_CASE_FIXTURE(lock_fixture,
                  "calls that wait end at a member that stands still") {
  facts.has_leader = true;
  ask(open_lock, name(10));
  pb::WatchRequest watch;
  watch.mutable_create_request()->set_key("a");
  std::vector all{&ask(open_lock, name(11)), &ask(open_campaign, name(12)),
                  &ask(open_observe, name()), &ask(open_watch, watch)};
  for (auto* x : all) {
    facts.has_clients = facts.stands_still = false;
    x->served->on_alarm();
    CHECK(facts.has_clients);
    CHECK_FALSE(x->channel.end);
    facts.stands_still = true;
    x->served->on_alarm();
    CHECK(x->channel.end_text == member_is_behind().text);
    CHECK(x->channel.is_sent_away);
  }
}
