#include "kvnode/offline/replayed_store.hpp"

#include "kvnode/offline/new_cluster.hpp"
#include "kvnode/support/store_fixture.hpp"

#include <caf/raft/data/operation.hpp>

using namespace kvnode;
using namespace kvnode::testing;

namespace {

raft::entry entry_at(uint64_t index, raft::entry_kind kind,
                     const bytes& payload) {
  return raft::entry::make(index_t{index}, raft::term_t{1}, kind, payload);
}

raft::entry put_at(uint64_t index, std::string_view key) {
  return entry_at(index, raft::entry_kind::command,
                  encode(command{.key = key, .value = as_bytes("v")}));
}

raft::entry switch_at(uint64_t index, uint64_t version) {
  return entry_at(
    index, raft::entry_kind::operation,
    raft::encode_operation({raft::op::switch_version{version, version - 1}}));
}

} // namespace

TEST_CASE("a replay switches versions once, and skips the named entries") {
  replayed_store replay{{{raft::term_t{1}, index_t{5}}}};
  for (auto& x : {put_at(1, "a"), switch_at(2, 2), put_at(3, "a"),
                  switch_at(4, 2), put_at(5, "b")})
    REQUIRE(replay.apply(x));
  store_fixture copy;
  load(copy.store, bytes_of(replay.store()));
  CHECK(copy.dump() == "a=v(1,3,2) ");
  CHECK(copy.shared->present().compacted == version_t{2});
}

TEST_CASE("a replay stops where a member would") {
  replayed_store replay;
  CHECK(!replay.apply(switch_at(1, 5)));
  auto result = replay.apply(
    entry_at(7, raft::entry_kind::command, raft::to_bytes("nonsense")));
  REQUIRE(!result);
  CHECK(result.error().text.starts_with("cannot apply entry 7@1"));
}

TEST_CASE("a new beginning keeps the users, but ends their sessions") {
  using enum user_change::op_t;
  replayed_store replay;
  auto& users = replay.state().users;
  for (auto& x : std::vector<user_change>{{add_user, "root"},
                                          {grant_role, "root", "root"},
                                          {enable},
                                          {log_in, "root", "hash", {}, 100}})
    REQUIRE(users.apply(x, index_t{1}) == store_error::none);
  REQUIRE(users.find_session("hash", 1, {}));
  replay.begin_anew(version_t{1000});
  CHECK(users.find_user("root"));
  CHECK(!users.find_session("hash", 1, {}));
}

TEST_CASE("a new beginning keeps keys and leases, but no revision") {
  store_fixture old;
  old.ask(grant_lease{7, 60});
  old.put("a", "1");
  old.put("a", "2", 7);
  old.put("b");
  old.put("gone");
  old.one(delete_keys{{"gone"}});
  old.ask(member_record{raft::server_id{1}, "one", "http://one:1"});
  replayed_store replay;
  load(replay.store(), bytes_of(old.store));
  replay.begin_anew(version_t{1000});
  store_fixture next;
  load(next.store, bytes_of(replay.store()));
  next.last = index_t{1000};
  CHECK(next.dump() == "a=2(3,999,2)@7 b=v(5,999,1) ");
  CHECK(next.run(read_keys{all_keys, version_t{5}}).error
        == store_error::compacted);
  CHECK(next.changes_from(1000).empty());
  CHECK(next.ask(describe_store{}).members.empty());
  CHECK(next.ask(describe_lease{7}).leases.at(0).seconds_left == 60);
  next.ask(revoke_lease{7});
  CHECK(next.dump() == "b=v(5,999,1) ");
}

TEST_CASE("a store of version 1, also an empty one, begins anew in version 2") {
  for (auto has_key : {false, true}) {
    replayed_store replay;
    if (has_key)
      REQUIRE(replay.apply(put_at(4, "a")));
    replay.begin_anew(version_t{1000});
    store_fixture next{false};
    load(next.store, bytes_of(replay.store()));
    CHECK(next.dump() == (has_key ? "a=v(4,999,1) " : ""));
    CHECK(next.shared->present().compacted == version_t{1000});
  }
}

TEST_CASE(
  "a new cluster has owners of leases before all its members have joined") {
  auto replay = std::make_shared<replayed_store>();
  REQUIRE(replay->apply(put_at(4, "a")));
  replay->begin_anew(version_t{1000});
  CHECK(first_state_of(replay).version == 3);
}

TEST_CASE("a comparison in the log pins no history during a replay") {
  replayed_store replay;
  for (auto& x : {switch_at(1, 2), put_at(2, "a"),
                  entry_at(3, raft::entry_kind::command,
                           encode_request(compare_states{})),
                  put_at(4, "a")})
    REQUIRE(replay.apply(x));
  auto& history = replay.state().history;
  history.compact(version_t{3});
  auto garbage = history.take_garbage();
  REQUIRE(garbage);
  replay.state().release(*garbage);
}
