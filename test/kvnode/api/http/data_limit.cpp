#include "kvnode/store/data_limit.hpp"

#include "kvnode/support/route_text.hpp"
#include "kvnode/support/store_fixture.hpp"

#include <chrono>
#include <string>
#include <vector>

using namespace kvnode;
using namespace kvnode::testing;
using namespace std::chrono_literals;

namespace {

constexpr uint64_t none = UINT64_MAX;

/// Is exactly full with the keys "a" and "b", whose values have 100 bytes.
struct full_store : store_fixture {
  static constexpr uint64_t size = 2 * (cost_of_key + 101);

  full_store() {
    set_limit(size);
    put("a", std::string(100, 'v'));
    put("b", std::string(100, 'v'));
  }

  void set_limit(uint64_t bytes) {
    ask(member_record{raft::server_id{1}, "one", "", {bytes, 1 << 30}});
  }

  answer::kind_t plain_put(std::string_view key, size_t size) {
    std::string value(size, 'w');
    return decode_answer(
             apply(encode(command{.key = key, .value = as_bytes(value)})))
      ->kind;
  }
};

unsigned status_of_get(store_fixture& kv, std::string_view key) {
  raft::outcome got;
  got.answer = kv.store.query(encode(query{.key = key}));
  return played_call{routed("GET /kv/a")}.reply(got).result().status;
}

} // namespace

TEST_CASE("the smallest memory limits a cluster, and the disks of a majority") {
  struct row {
    std::vector<member_limits> members;
    uint64_t limit;
  };
  for (auto& x : std::vector<row>{{{}, none},
                                  {{{0, 0}}, none},
                                  {{{5, 0}, {0, 0}, {7, 0}}, 5},
                                  {{{9, 4}}, 4},
                                  {{{9, 4}, {9, 20}}, 4},
                                  {{{9, 1}, {9, 20}, {9, 0}}, 9},
                                  {{{9, 1}, {9, 20}, {9, 3}}, 3},
                                  {{{9, 1}, {9, 2}, {9, 7}, {9, 8}}, 2}})
    CHECK(limits_of_cluster(x.members).data == x.limit);
  auto of_one
    = limits_of_cluster(std::vector<member_limits>{{800 << 20, 80 << 20}});
  CHECK(of_one.history == 10 << 20);
  CHECK(of_one.result == 100 << 20);
}

TEST_CASE("values stop if the members with space are no majority") {
  auto stops = [](const std::vector<member_limits>& xs) {
    return limits_of_cluster(xs).shortage.stops_values;
  };
  member_limits full{.lacks_space = true};
  CHECK(stops({full, full, {}}));
  CHECK_FALSE(stops({full, {}, {}}));
  CHECK(stops({full, {}}));
  CHECK_FALSE(stops({}));
  CHECK_FALSE(stops({full}));
  CHECK(limits_of_cluster(std::vector{full}).shortage.of_lone_member);
}

TEST_CASE("a member tells a new limit, but not each change of its disk") {
  CHECK(is_up_to_date({5, 800}, {5, 900}));
  CHECK(is_up_to_date({5, 0}, {5, 0}));
  CHECK_FALSE(is_up_to_date({5, 800}, {5, 901}));
  CHECK_FALSE(is_up_to_date({5, 800}, {5, 700}));
  CHECK_FALSE(is_up_to_date({5, 800}, {6, 800}));
}

TEST_CASE_FIXTURE(full_store, "a full store refuses all that adds data") {
  auto before = bytes_of(store);
  CHECK_FALSE(shared->usage().is_refusing);
  CHECK(plain_put("c", 0) == answer::kind_t::no_space);
  CHECK(plain_put("a", 101) == answer::kind_t::no_space);
  CHECK(run(put_key{"c", ""}).error == store_error::no_space);
  CHECK(run(put_key{"a", "", 0, 10}).error == store_error::no_space);
  CHECK(ask(grant_lease{0, 10}).error == store_error::no_space);
  std::string large(102, 'v');
  CHECK(
    ask(transaction{.success = {delete_keys{{"a"}}, put_key{"c", large}}}).error
    == store_error::no_space);
  CHECK(bytes_of(store) == before);
  CHECK(shared->usage().refusals == 6);
  CHECK(shared->usage().is_refusing);
  set_limit(size + 1);
  CHECK_FALSE(shared->usage().is_refusing);
  set_limit(size);
  CHECK_FALSE(shared->usage().is_refusing);
  set_limit(size + 1);
  CHECK(plain_put("a", 101) == answer::kind_t::done);
}

TEST_CASE_FIXTURE(full_store,
                  "a store above its limit takes all that adds nothing") {
  set_limit(10'000);
  one(put_key{"own", "v", 0, 10});
  ask(grant_lease{7, 10});
  put("leased", "v", 7);
  set_limit(1);
  CHECK(plain_put("a", 100) == answer::kind_t::done);
  CHECK(plain_put("a", 50) == answer::kind_t::done);
  CHECK(run(put_key{"own", "w", 0, 10}).error == store_error::none);
  CHECK(
    ask(transaction{.success = {put_key{"c", "v"}, delete_keys{{"b"}}}}).error
    == store_error::none);
  CHECK(ask(renew_lease{7}).error == store_error::none);
  CHECK(ask(revoke_lease{7}).error == store_error::none);
  CHECK(ask(compact_history{version_t{3}}).error == store_error::none);
  CHECK(one(delete_keys{all_keys}).count == 3);
  CHECK(shared->usage().data_bytes == 0);
}

TEST_CASE_FIXTURE(full_store, "a snapshot keeps the size and the limit") {
  set_limit(1000);
  one(put_key{"own", "v", 0, 10});
  store_fixture other;
  load(other.store, bytes_of(store), 7);
  CHECK(other.shared->usage().limit == 1000);
  CHECK(other.shared->usage().data_bytes
        == size + cost_of_key + 4 + cost_of_attachment + cost_of_lease);
  CHECK(bytes_of(other.store) == bytes_of(store));
}

TEST_CASE_FIXTURE(full_store, "a snapshot keeps all that members have told") {
  for (uint64_t id : {1, 2})
    ask(member_record{
      raft::server_id{id}, "name", "urls", {5000, 6000, 7000, true}});
  store_fixture other;
  load(other.store, bytes_of(store), 7);
  CHECK(other.shared->usage().shortage.members == 2);
  CHECK(bytes_of(other.store) == bytes_of(store));
}

TEST_CASE("a snapshot of format 2 is loaded, and has no limit") {
  bytes old;
  auto add = [&](std::initializer_list<uint8_t> numbers,
                 std::string_view text) {
    for (auto x : numbers) {
      old.push_back(std::byte{x});
      old.resize(old.size() + 7);
    }
    old.insert(old.end(), as_bytes(text).begin(), as_bytes(text).end());
  };
  add({2, 0, 5, 0, 1}, "");
  add({1, 3, 4}, "nurl");
  add({1, 1, 5, 5, 1, 0}, "kv");
  add({0, 0, 0, 0, 0, 0}, "");
  full_store kv;
  load(kv.store, old);
  CHECK(kv.dump() == "k=v(5,5,1) ");
  CHECK(kv.shared->usage().limit == none);
  CHECK(bytes_of(kv.store) == old);
}

TEST_CASE("one result takes at most an eighth of the limit") {
  store_fixture kv;
  kv.ask(member_record{raft::server_id{1}, "one", "", {136 << 20}});
  for (int i = 0; i < 18; ++i)
    kv.put(std::to_string(i), std::string(1 << 20, 'v'));
  CHECK(kv.run(read_keys{all_keys}).error == store_error::too_much);
  CHECK(kv.one(read_keys{.keys = all_keys, .limit = 16}).records.size() == 16);
}

TEST_CASE("lists of leases and of their keys have the limit of a result") {
  store_fixture kv;
  kv.ask(member_record{raft::server_id{1}, "one", "", {100 << 20}});
  kv.ask(grant_lease{1, 10});
  for (int i = 0; i < 700; ++i)
    kv.put(std::to_string(i) + std::string(4000, '\1'), "", 1);
  CHECK(kv.ask(describe_lease{.id = 1, .wants_keys = true}).error
        == store_error::too_much);
  CHECK(kv.ask(describe_lease{.id = 1}).error == store_error::none);
  for (lease_id id = 2; id <= 65'536; ++id)
    kv.ask(grant_lease{id, 10});
  CHECK(kv.ask(list_leases{}).leases.size() == 65'536);
  kv.ask(grant_lease{0, 10});
  CHECK(kv.ask(list_leases{}).error == store_error::too_much);
}

TEST_CASE("a page is no larger than the budget of all answers") {
  store_fixture kv;
  kv.store.limit_answers(std::make_shared<answer_budget>(25'000, 5s));
  for (auto* key : {"a", "b", "c"})
    kv.put(key, std::string(10'000, 'v'));
  auto page = kv.one(read_keys{.keys = all_keys, .limit = 3});
  CHECK(page.records.size() == 2);
  CHECK(page.more);
}

TEST_CASE("large answers share one budget") {
  store_fixture kv;
  auto budget = std::make_shared<answer_budget>(25'000, 5s);
  kv.store.limit_answers(budget);
  std::string value(20'000, 'v');
  kv.put("large", value);
  kv.put("small");
  CHECK(kv.run(read_keys{all_keys}).error == store_error::none);
  auto size = kv.answers.back().size();
  CHECK(status_of_get(kv, "large") == 200);
  CHECK(kv.run(read_keys{all_keys}).error == store_error::busy);
  CHECK(status_of_get(kv, "large") == 429);
  CHECK(status_of_get(kv, "small") == 200);
  SUBCASE("an answer that has arrived makes room, once it is read") {
    budget->give_back(size);
    budget->count_unread([&] { return size; });
    CHECK(status_of_get(kv, "large") == 429);
    budget->count_unread(nullptr);
    CHECK(status_of_get(kv, "large") == 200);
  }
  SUBCASE("an answer that never arrives makes room after its time") {
    kv.now += 5s;
    CHECK(status_of_get(kv, "large") == 200);
  }
  SUBCASE("commands have more room, and take effect without it") {
    auto run_own = [&](const transaction_part& x) {
      budget->begin_command(encode_request(transaction{.success = {x}}));
      return kv.run(x).error;
    };
    CHECK(
      run_own(put_key{.key = "large", .value = value, .wants_previous = true})
      == store_error::none);
    CHECK(run_own(delete_keys{{"large"}, true}) == store_error::result_dropped);
    CHECK(status_of_get(kv, "large") == 404);
  }
}

TEST_CASE("results for the clients of other members take none of the budget") {
  store_fixture kv;
  auto budget = std::make_shared<answer_budget>(25'000, 5s);
  kv.store.limit_answers(budget);
  std::string value(20'000, 'v');
  const transaction swap{
    .success
    = {put_key{.key = "large", .value = value, .wants_previous = true}}};
  budget->end_command(budget->begin_command(encode_request(swap)));
  for (auto i = 0; i < 10; ++i)
    kv.ask(swap);
  CHECK(status_of_get(kv, "large") == 200);
  budget->begin_command(encode_request(swap));
  CHECK(kv.ask(swap).error == store_error::none);
}
