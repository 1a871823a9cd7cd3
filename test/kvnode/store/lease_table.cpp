#include "kvnode/support/store_fixture.hpp"

#include <chrono>
#include <set>
#include <string>

using namespace kvnode;
using namespace kvnode::testing;
using namespace std::chrono_literals;

namespace {

std::string due_in(store_fixture& kv, uint64_t term, size_t limit = 10) {
  std::string result;
  for (auto& x : kv.ask(due_leases{raft::term_t{term}, limit}).due)
    result += std::to_string(x.id);
  return result;
}

std::string keys_of(store_fixture& kv, lease_id id) {
  auto got = kv.ask(describe_lease{id, true});
  if (got.error != store_error::none)
    return "none";
  std::string result;
  for (auto key : got.leases.at(0).keys)
    result += key;
  return result;
}

} // namespace

TEST_CASE("a grant checks its id and its time, and makes no revision") {
  store_fixture kv;
  auto got = kv.ask(grant_lease{-5, -1});
  CHECK(got.leases.at(0).id == -5);
  CHECK(got.leases.at(0).granted_seconds == 2);
  CHECK(got.revision == version_t{1});
  CHECK(kv.ask(grant_lease{-5, 9}).error == store_error::lease_exists);
  CHECK(kv.ask(grant_lease{1, max_lease_seconds + 1}).error
        == store_error::lease_too_long);
  kv.now += 24h * 365 * 50;
  kv.ask(grant_lease{1, max_lease_seconds});
  CHECK(kv.ask(list_leases{}).leases.at(1).seconds_left == max_lease_seconds);
  CHECK(kv.ask(renew_lease{2}).error == store_error::lease_not_found);
  CHECK(kv.ask(revoke_lease{2}).error == store_error::lease_not_found);
}

TEST_CASE("all members choose the same ids, positive and below 2^53") {
  store_fixture one;
  store_fixture two;
  two.now += 1h;
  std::set<lease_id> ids;
  for (int i = 0; i < 100; ++i) {
    auto id = one.ask(grant_lease{}).leases.at(0).id;
    REQUIRE(id == two.ask(grant_lease{}).leases.at(0).id);
    ids.insert(id);
  }
  CHECK(ids.size() == 100);
  CHECK(*ids.begin() > 0);
  CHECK(*ids.rbegin() < int64_t{1} << 53);
}

TEST_CASE("a key leaves its lease with any write, also an old command") {
  store_fixture kv;
  kv.ask(grant_lease{1, 10});
  kv.ask(grant_lease{2, 10});
  for (auto* key : {"a", "b", "c", "d", "e", "f"})
    kv.put(key, "v", 1);
  kv.put("a", "v", 2);
  kv.put("b");
  kv.one(delete_keys{{"c"}});
  kv.apply(encode(command{.op = command::op_t::put, .key = "d"}));
  kv.apply(encode(command{.op = command::op_t::del, .key = "e"}));
  CHECK(keys_of(kv, 1) == "f");
  CHECK(keys_of(kv, 2) == "a");
}

TEST_CASE(
  "a revoke deletes all keys in one revision, if they have the prefix") {
  store_fixture kv;
  kv.ask(grant_lease{1, 10});
  kv.put("ab", "v", 1);
  kv.put("aa", "v", 1);
  CHECK(kv.ask(revoke_lease{1, "aa"}).error == store_error::denied);
  CHECK(kv.ask(revoke_lease{1, "ab"}).error == store_error::denied);
  CHECK(kv.ask(revoke_lease{1, "a"}).revision == version_t{7});
  CHECK(kv.changes_from(5)
        == "aa=v(4,4,1)@1>aa=(0,7,0) ab=v(3,3,1)@1>ab=(0,7,0) ");
  CHECK(keys_of(kv, 1) == "none");
}

TEST_CASE("the lease of a put ends when its last key leaves it") {
  store_fixture kv;
  auto own = [&] {
    return kv.run(put_key{.key = "a", .own_lease_seconds = 5}).leases.at(0).id;
  };
  auto first = own();
  auto second = own();
  CHECK(keys_of(kv, first) == "none");
  kv.one(put_key{.key = "a", .keeps_lease = true});
  CHECK(keys_of(kv, second) == "a");
  kv.ask(transaction{.success = {put_key{"a"}, put_key{"b", "", second}}});
  CHECK(keys_of(kv, second) == "b");
  CHECK(kv.ask(revoke_lease{second}).error == store_error::none);
  CHECK(kv.ask(list_leases{}).leases.empty());
}

TEST_CASE("a lease is due when its time since the last renewal is over") {
  store_fixture kv;
  kv.ask(grant_lease{1, 10});
  kv.ask(grant_lease{2, 12});
  kv.now += 4s;
  CHECK(kv.ask(renew_lease{1}).leases.at(0).granted_seconds == 10);
  kv.now += 8s - 1ns;
  CHECK(kv.ask(describe_lease{1}).leases.at(0).seconds_left == 2);
  CHECK(due_in(kv, 1).empty());
  kv.now += 1ns;
  CHECK(due_in(kv, 1) == "2");
  kv.now += 2s;
  CHECK(due_in(kv, 1) == "21");
  CHECK(due_in(kv, 1, 1) == "2");
}

TEST_CASE("a new term and a snapshot give leases their full time") {
  store_fixture kv;
  kv.ask(grant_lease{1, 10});
  kv.now += 1h;
  SUBCASE("the first query of the term") {
    CHECK(due_in(kv, 2).empty());
  }
  SUBCASE("the first command of the term") {
    kv.term = raft::term_t{2};
    kv.put("a");
  }
  SUBCASE("a snapshot") {
    due_in(kv, 2);
    kv.now += 1h;
    load(kv.store, bytes_of(kv.store));
  }
  kv.now += 9s;
  CHECK(due_in(kv, 2).empty());
  kv.now += 1s;
  CHECK(due_in(kv, 2) == "1");
  CHECK(due_in(kv, 1).empty());
}

TEST_CASE("an expiry ends no lease after a renewal or in another term") {
  store_fixture kv;
  kv.ask(grant_lease{1, 10});
  kv.put("a", "v", 1);
  kv.now += 10s;
  auto expiry = kv.ask(due_leases{kv.term}).due.at(0);
  auto ends = false;
  SUBCASE("nothing came between") {
    ends = true;
  }
  SUBCASE("a renewal") {
    kv.ask(renew_lease{1});
  }
  SUBCASE("a new lease with this id") {
    kv.ask(revoke_lease{1});
    kv.ask(grant_lease{1, 10});
    kv.put("a", "v", 1);
  }
  SUBCASE("another term") {
    ++kv.term;
  }
  CHECK(kv.ask(expiry).error
        == (ends ? store_error::none : store_error::denied));
  CHECK(kv.dump().empty() == ends);
}

TEST_CASE("the owner of a lease needs version 3, and is kept in snapshots") {
  store_fixture kv;
  auto grant = encode_request(grant_lease{1, 10}, {"a/"});
  CHECK(version_of_command(grant) == 3);
  CHECK(version_of_command(encode_request(grant_lease{1, 10})) == 2);
  kv.apply(grant);
  kv.ask(grant_lease{2, 10});
  kv.put("a/key", "v", 1);
  raft::bytes saved;
  for (auto view = kv.store.view(); view->read(saved, 100);)
    ; // nop
  store_fixture copy;
  auto loader = copy.store.loader();
  for (auto& x : saved)
    loader->write({&x, 1});
  loader->finish();
  auto& leases = copy.shared->state()->leases;
  CHECK(leases.find(1)->owner == "a/");
  CHECK(leases.find(2)->owner.empty());
  CHECK(keys_of(copy, 1) == "a/key");
}

TEST_CASE("leases are listed by their end") {
  store_fixture kv;
  for (auto [id, seconds] : {std::pair{3, 100}, {1, 300}, {4, 200}, {2, 200}}) {
    kv.now += 1ms;
    kv.ask(grant_lease{id, seconds});
  }
  std::string order;
  for (auto& x : kv.ask(list_leases{}).leases)
    order += std::to_string(x.id);
  CHECK(order == "3421");
}

TEST_CASE("leases end although clients have used up the memory for answers") {
  store_fixture kv;
  kv.store.limit_answers(std::make_shared<answer_budget>(0, 5s));
  for (lease_id id = 1; id <= 2000; ++id) {
    kv.ask(grant_lease{id, 3600});
    kv.now += 1s;
  }
  kv.ask(grant_lease{9999, 10});
  kv.ask(member_record{.id = raft::server_id{2}, .wants_lease_ages = true});
  kv.now += 11s;
  CHECK(due_in(kv, kv.term.value) == "9999");
  CHECK(kv.answers.back().size() >= answer_budget::large);
}

TEST_CASE("a member that has replayed its log takes the leader's times") {
  store_fixture leader;
  store_fixture late;
  auto both = [&](const store_request& x) {
    leader.ask(x);
    late.ask(x);
  };
  for (lease_id id : {1, 2, 3}) {
    both(grant_lease{id, 60});
    leader.now += 10s;
  }
  CHECK(leader.ask(due_leases{leader.term}).lease_ages.empty());
  both(member_record{.id = raft::server_id{2}, .wants_lease_ages = true});
  member_record answer{.id = raft::server_id{1},
                       .lease_ages
                       = leader.ask(due_leases{leader.term}).lease_ages,
                       .timed_in = leader.term};
  both(renew_lease{2});
  std::vector<int64_t> expected{30, 60, 50};
  SUBCASE("in the same term") {
  }
  SUBCASE("but not those of an earlier term") {
    late.term = ++leader.term;
    expected = {60, 60, 60};
  }
  both(answer);
  for (auto* kv : {&leader, &late})
    for (lease_id id : {1, 2, 3})
      CHECK(kv->ask(describe_lease{id}).leases.at(0).seconds_left
            == expected.at(id - 1));
}
