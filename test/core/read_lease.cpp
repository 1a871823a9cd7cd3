#include "caf/raft/core/leader_membership.hpp"

#include "core/leader_fixture.hpp"
#include "core/open_requests_fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

constexpr auto no_lease = time_point::min();

/// A member answers the newest round.
void pledge(leader& self, uint64_t id, timespan duration, time_point now = t0) {
  auto answer = beat_of(self, member_sender(id), self.round);
  answer.pledge = duration;
  on_heartbeat_result(self, answer, now);
}

/// Has committed an entry of its term, and has begun a round at `t0`.
leader asking(const configuration& members = conf({1, 2, 3})) {
  auto result = lead(2, log_of({1}, members));
  store_all(result);
  for (auto& [id, unused] : result.peers)
    acknowledge_at(result, id.value, result.first_own.value);
  REQUIRE(update_commit(result));
  ask_all(result, t0);
  return result;
}

struct reads_fixture : requests_fixture {
  /// @returns Whether it has gone to the state machine at once.
  bool read(const read_as::mode& mode) {
    open.add({.kind = open_kind::query,
              .deadline = deadline,
              .payload = to_bytes("get"),
              .mode = mode});
    ready = open.take_ready_queries();
    return !ready.empty();
  }

  /// The state machine answers the first query that it has got.
  std::optional<read_as::stamp> answer() {
    REQUIRE(!ready.empty());
    CHECK(as_text(ready[0].payload) == "get");
    open.answered(ready[0].id, errc::none, {}, {}, index_t{4});
    auto end = only_end();
    return end ? std::optional{end->stamp} : std::nullopt;
  }

  /// The leader is asked at `t0`, and confirms entry 4 after 9 ms.
  read_as::stamp read_linearizably() {
    apply({at(4, 2)});
    read(read_as::linearizable{});
    auto attempt = open.request_read_index();
    open.time_is(t0 + 9ms);
    ready = confirm(attempt, index_t{4});
    return answer().value();
  }
};

} // namespace

// -- the leader ---------------------------------------------------------------

TEST_CASE(
  "a lease lasts for nine tenths of what a quorum has pledged, §6.4.1") {
  struct row {
    configuration members;
    /// Of members 2, 3, and so on.
    std::vector<timespan> pledges;
    timespan lease;
  };
  for (auto& x : std::vector<row>{
         {conf({1, 2, 3}), {1s}, 900ms},
         {conf({1, 2, 3}), {100ms, 1s}, 900ms},
         {conf({1, 2, 3}), {0s, 0s}, 0s},
         {conf({1, 2, 3, 4, 5}), {1s, 0s, 100ms, 0s}, 90ms},
         {conf({1, 2}, {}, {3}), {100ms, 1s}, 90ms},
         {conf({1, 2}, {1, 3}), {1s, 100ms}, 90ms},
       }) {
    auto self = asking(x.members);
    CHECK(lease_end(self) == no_lease);
    for (size_t i = 0; i < x.pledges.size(); ++i)
      pledge(self, i + 2, x.pledges[i]);
    CHECK(lease_end(self) == t0 + x.lease);
  }
}

TEST_CASE("a lease begins when the round was sent, however late its answers") {
  auto self = asking();
  pledge(self, 2, 1s, t0 + 500ms);
  pledge(self, 2, 1s, t0 + 800ms);
  CHECK(lease_end(self) == t0 + 900ms);
}

TEST_CASE("a single voter has a lease for ever, until the members change") {
  auto self = asking(conf({1}));
  CHECK(lease_end(self) == time_point::max());
  append_configuration(self, conf_ptr(conf({1, 2})), as_bytes("encoded"), t0);
  CHECK(lease_end(self) == no_lease);
}

TEST_CASE("a leader has no lease before it has committed in its term") {
  auto self = lead(2, log_of({1}));
  ask_all(self, t0);
  pledge(self, 2, 1s);
  CHECK(lease_end(self) == no_lease);
  commit_first(self, 2);
  CHECK(lease_end(self) == t0 + 900ms);
}

TEST_CASE("a leader without a vote has no lease") {
  auto self = asking(conf({2}, {}, {1}));
  pledge(self, 2, 1s);
  CHECK(lease_end(self) == no_lease);
}

TEST_CASE("a timeout_now ends all leases, even if the transfer is abandoned") {
  auto self = asking();
  pledge(self, 2, 1s);
  REQUIRE(begin_transfer(self, server_id{2}, t0, settings{}));
  REQUIRE(ready_to_transfer(self));
  CHECK(lease_end(self) == no_lease);
  REQUIRE(abandon_transfer(self, t0 + 1s));
  ask_all(self, t0 + 1s);
  pledge(self, 2, 1s, t0 + 1s);
  CHECK(lease_end(self) == no_lease);
}

// -- the requests -------------------------------------------------------------

TEST_CASE("a linearizable read is as old as its question to the leader") {
  reads_fixture x;
  auto stamp = x.read_linearizably();
  CHECK(stamp.kind == read_as::kind::linearizable);
  CHECK(stamp.index == index_t{4});
  CHECK(stamp.age == 10ms);
}

TEST_CASE("a lease read waits only for the commit index") {
  reads_fixture x;
  x.open.lease_is({t0 + 1s, index_t{4}});
  CHECK_FALSE(x.read(read_as::lease{}));
  CHECK_FALSE(x.open.has_waiting());
  x.apply({at(4, 2)});
  CHECK(x.answer().value().kind == read_as::kind::lease);
}

TEST_CASE("a read whose proof runs out before its answer asks the leader") {
  reads_fixture x;
  x.apply({at(4, 2)});
  x.open.lease_is({t0 + 50ms, index_t{4}});
  SUBCASE("lease") {
    REQUIRE(x.read(read_as::lease{}));
  }
  SUBCASE("at_most") {
    REQUIRE(x.read(read_as::at_most{50ms}));
  }
  x.open.time_is(t0 + 50ms);
  CHECK_FALSE(x.answer());
  auto attempt = x.open.request_read_index();
  CHECK_FALSE(x.open.accepts_lease());
  x.ready = x.confirm(attempt, index_t{4});
  // It is not repeated again, however slow the state machine is.
  x.open.time_is(t0 + 1s);
  CHECK(x.answer().value().kind == read_as::kind::linearizable);
  CHECK(x.open.size_in_bytes() == 0);
}

TEST_CASE(
  "the leader may rely on its lease only if all asked reads accept that") {
  reads_fixture x;
  x.apply({at(4, 2)});
  x.read(read_as::linearizable{});
  auto first = x.open.request_read_index();
  x.read(read_as::lease{});
  x.open.request_read_index();
  CHECK_FALSE(x.open.accepts_lease());
  x.confirm(first, index_t{4});
  x.read(read_as::lease{});
  x.open.request_read_index();
  CHECK(x.open.accepts_lease());
}

TEST_CASE("a member answers alone while it can prove the age of its state") {
  reads_fixture x;
  x.read_linearizably();
  x.open.time_is(t0 + 45ms);
  REQUIRE(x.read(read_as::at_most{50ms}));
  auto stamp = x.answer().value();
  CHECK(stamp.kind == read_as::kind::at_most);
  CHECK(stamp.age == 50ms);
  CHECK_FALSE(x.read(read_as::at_most{49ms}));
  CHECK(x.open.has_waiting_queries());
}

TEST_CASE("a read index proves no age before it is applied") {
  reads_fixture x;
  x.read(read_as::linearizable{});
  x.confirm(x.open.request_read_index(), index_t{4});
  x.open.lease_is({t0 + 1s, index_t{4}});
  CHECK_FALSE(x.read(read_as::at_most{1h}));
  REQUIRE(x.read(read_as::local{}));
  CHECK_FALSE(x.answer().value().age);
}

TEST_CASE("a read waits for the index that it names, and for nothing else") {
  reads_fixture x;
  x.apply({at(3, 2)});
  CHECK(x.read(read_as::at_least{3}));
  CHECK_FALSE(x.open.has_waiting());
  CHECK_FALSE(x.read(read_as::at_least{4}));
  // The leader is asked once, since its answer carries the commit index.
  CHECK(x.open.request_read_index());
  CHECK_FALSE(x.open.has_waiting());
  x.apply({at(4, 2)});
  CHECK(x.answer().value().kind == read_as::kind::at_least);
}

TEST_CASE("a read of an entry that the leader has not committed is refused") {
  reads_fixture x;
  x.read(read_as::at_least{4});
  auto earlier = x.open.request_read_index();
  x.read(read_as::at_least{5});
  auto later = x.open.request_read_index();
  // Entry 5 may have been committed since the earlier answer was made.
  x.confirm(earlier, index_t{4});
  CHECK(x.open.take_ended().empty());
  x.confirm(later, index_t{4});
  CHECK(x.only_end().value().code == errc::invalid_argument);
  CHECK(x.open.size() == 1);
}

TEST_CASE(
  "a read from index zero on needs a state that a leader has confirmed") {
  reads_fixture x;
  REQUIRE(x.read(read_as::at_least{0}));
  CHECK(x.ready[0].local);
  x.open.add({.kind = open_kind::barrier,
              .deadline = x.deadline,
              .mode = read_as::at_least{0}});
  CHECK(x.open.has_waiting_queries());
}
