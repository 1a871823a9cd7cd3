#include "caf/raft/core/follower.hpp"

#include "core/death.hpp"
#include "core/fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

constexpr tenure_id leading{70};

/// Member 1 in term 5, with entries of these terms and the minimum timeout.
follower make_follower(std::initializer_list<uint64_t> terms) {
  return become_follower(state_of(1, 5, log_of(terms)), t0, settings{}, 0);
}

/// From member 2, the leader of term 5.
append_entries from_leader(entry_id prev, std::initializer_list<uint64_t> terms,
                           uint64_t commit = 0) {
  return {member_sender(2), term_t{5},
          leading,          prev,
          index_t{commit},  entries_from(prev.index.value + 1, terms)};
}

append_outcome take(follower& self, const append_entries& msg) {
  return on_append(self, msg, t0, plenty);
}

append_result success(uint64_t index) {
  return {member_sender(1), term_t{5}, leading, true, index_t{index}, {}};
}

append_result refused(uint64_t index, entry_id hint) {
  return {member_sender(1), term_t{5}, leading, false, index_t{index}, hint};
}

heartbeat beat(uint64_t commit) {
  return {member_sender(2), term_t{5}, leading, round_t{3}, index_t{commit}};
}

} // namespace

// -- the leader's messages ----------------------------------------------------

TEST_CASE("new entries are acknowledged once they are durable") {
  auto self = make_follower({1, 1});
  auto outcome = take(self, from_leader(at(2, 1), {5, 5}));
  CHECK_FALSE(outcome.answer);
  REQUIRE(outcome.write);
  CHECK(outcome.write->group == group_id{1});
  CHECK(outcome.write->number == write_id{1});
  CHECK_FALSE(outcome.write->state);
  CHECK_FALSE(outcome.write->truncate_from);
  CHECK(outcome.write->append.size() == 2);
  CHECK(self.state.log.last() == at(4, 5));
  CHECK(self.state.leader == server_id{2});
  CHECK(acknowledge(self, stored(1)) == success(4));
  // It is acknowledged only once.
  CHECK_FALSE(acknowledge(self, stored(1)));
}

TEST_CASE("one acknowledgement covers all entries that became durable") {
  auto self = make_follower({});
  take(self, from_leader(at(0, 0), {5}));
  take(self, from_leader(at(1, 5), {5, 5}));
  take(self, from_leader(at(3, 5), {5}));
  CHECK_FALSE(acknowledge(self, stored(0)));
  CHECK(acknowledge(self, stored(2)) == success(3));
  CHECK(acknowledge(self, stored(3)) == success(4));
}

TEST_CASE(
  "a success names the last entry of the message, not the last of the log") {
  // Entries 3 and 4 are of an older leader and may conflict with this one's.
  auto self = make_follower({1, 1, 3, 3});
  auto outcome = take(self, from_leader(at(1, 1), {1}));
  CHECK_FALSE(outcome.write);
  CHECK(outcome.answer == success(2));
  CHECK(self.state.log.last() == at(4, 3));
  // Nothing more is acknowledged when another write is stored.
  auto number = self.state.log.next_write();
  CHECK_FALSE(acknowledge(self, stored(number)));
}

TEST_CASE("a repeated message is acknowledged at once and changes nothing") {
  auto self = make_follower({1, 1});
  auto first = from_leader(at(2, 1), {5, 5});
  take(self, first);
  take(self, from_leader(at(4, 5), {5}));
  acknowledge(self, stored(2));
  auto outcome = take(self, first);
  CHECK_FALSE(outcome.write);
  CHECK(outcome.answer == success(4));
  CHECK(self.state.log.last() == at(5, 5));
}

TEST_CASE(
  "a repeated message whose entries are not durable is not answered twice") {
  auto self = make_follower({1, 1});
  auto msg = from_leader(at(2, 1), {5, 5});
  take(self, msg);
  auto outcome = take(self, msg);
  CHECK_FALSE(outcome.write);
  CHECK_FALSE(outcome.answer);
  CHECK(acknowledge(self, stored(1)) == success(4));
  CHECK_FALSE(acknowledge(self, stored(1)));
}

TEST_CASE("only the new entries of a message are stored") {
  auto self = make_follower({1, 1});
  take(self, from_leader(at(2, 1), {5, 5}));
  auto outcome = take(self, from_leader(at(3, 5), {5, 5, 5}));
  REQUIRE(outcome.write);
  CHECK(outcome.write->append.front().index() == index_t{5});
  CHECK(outcome.write->append.size() == 2);
}

TEST_CASE(
  "a message that leaves a gap or conflicts at prev is refused with a hint") {
  auto self = make_follower({1, 1, 4});
  CHECK(take(self, from_leader(at(9, 5), {5})).answer == refused(9, at(3, 4)));
  auto outcome = take(self, from_leader(at(3, 2), {5}));
  CHECK(outcome.answer == refused(3, at(2, 1)));
  CHECK_FALSE(outcome.write);
  CHECK(self.state.log.last() == at(3, 4));
}

TEST_CASE("a conflicting suffix is replaced in one write") {
  auto self = make_follower({1, 1, 4, 4});
  auto outcome = take(self, from_leader(at(1, 1), {1, 5}));
  REQUIRE(outcome.write);
  CHECK(outcome.write->truncate_from == index_t{3});
  CHECK(outcome.write->append.size() == 1);
  CHECK(self.state.log.last() == at(3, 5));
  CHECK_FALSE(outcome.answer);
  CHECK(acknowledge(self, stored(1)) == success(3));
}

TEST_CASE("a probe is answered with the durable part of the log before it") {
  auto self = make_follower({1, 1});
  CHECK(take(self, from_leader(at(2, 1), {})).answer == success(2));
  CHECK(take(self, from_leader(at(0, 0), {})).answer == success(0));
  take(self, from_leader(at(2, 1), {5, 5}));
  CHECK(take(self, from_leader(at(4, 5), {})).answer == success(2));
  CHECK(acknowledge(self, stored(1)) == success(4));
}

TEST_CASE("nothing is acknowledged before the term is durable") {
  auto state = state_of(1, 5, log_of({1, 1}));
  auto term = state.log.next_write();
  auto self = become_follower(std::move(state), t0, settings{}, 0);
  // Both entries are durable, but the promise to refuse older leaders is not.
  CHECK_FALSE(take(self, from_leader(at(0, 0), {1, 1})).answer);
  CHECK_FALSE(take(self, from_leader(at(2, 1), {})).answer);
  CHECK_FALSE(acknowledge(self, stored(0)));
  CHECK(acknowledge(self, stored(term)) == success(2));
  CHECK(take(self, from_leader(at(2, 1), {})).answer == success(2));
}

TEST_CASE("a probe of an empty log is answered once the term is durable") {
  auto state = state_of(1, 5, log_of({}));
  auto term = state.log.next_write();
  auto self = become_follower(std::move(state), t0, settings{}, 0);
  CHECK_FALSE(take(self, from_leader(at(0, 0), {})).answer);
  CHECK(acknowledge(self, stored(term)) == success(0));
  CHECK_FALSE(acknowledge(self, stored(term)));
}

TEST_CASE(
  "a refusal promises nothing and does not wait for the term to be durable") {
  auto state = state_of(1, 5, log_of({1}));
  state.log.next_write();
  auto self = become_follower(std::move(state), t0, settings{}, 0);
  CHECK(take(self, from_leader(at(3, 5), {})).answer == refused(3, at(1, 1)));
}

TEST_CASE("with a full disk nothing is appended, truncated or acknowledged") {
  auto self = make_follower({1, 1, 4});
  auto outcome = on_append(self, from_leader(at(1, 1), {1, 5}, 2), t0 + 1ms, 0);
  CHECK_FALSE(outcome.write);
  CHECK_FALSE(outcome.answer);
  CHECK(self.state.log.last() == at(3, 4));
  CHECK(self.state.commit_index == index_t{0});
  // But the leader counts as alive, and messages without new entries are
  // answered.
  CHECK(self.election_deadline == t0 + 1ms + self.timeout);
  CHECK(on_append(self, from_leader(at(1, 1), {1}), t0, 0).answer
        == success(2));
  CHECK(on_append(self, from_leader(at(2, 1), {}), t0, 0).answer == success(2));
  // Later entries are not refused, since that would bring all of them again.
  CHECK_FALSE(on_append(self, from_leader(at(7, 5), {5}), t0, 0).answer);
}

TEST_CASE(
  "the leader is asked once to repeat entries that did not fit on the disk") {
  auto self = make_follower({1, 1, 4});
  CHECK_FALSE(ask_again(self));
  auto msg = from_leader(at(1, 1), {1, 5}, 2);
  on_append(self, msg, t0, 0);
  REQUIRE(self.untaken);
  CHECK(self.untaken->bytes == msg.entries.back().record().size());
  CHECK(ask_again(self) == refused(2, at(2, 1)));
  CHECK_FALSE(ask_again(self));
  SUBCASE("unless they have arrived since") {
    on_append(self, msg, t0, 0);
    take(self, msg);
    CHECK_FALSE(ask_again(self));
  }
  SUBCASE("also if later ones have arrived, which are not refused") {
    on_append(self, msg, t0, 0);
    CHECK_FALSE(on_append(self, from_leader(at(7, 5), {5}), t0, 0).answer);
    CHECK(ask_again(self) == refused(2, at(2, 1)));
  }
  SUBCASE("also if it asked meanwhile which entries the member has") {
    on_append(self, msg, t0, 0);
    CHECK(on_append(self, from_leader(at(3, 5), {}), t0, 0).answer
          == success(2));
    CHECK(ask_again(self) == refused(2, at(2, 1)));
    CHECK(on_append(self, from_leader(at(3, 5), {}), t0, 0).answer
          == refused(3, at(3, 4)));
  }
  SUBCASE("unless there is another leader") {
    on_append(self, msg, t0, 0);
    on_leader_message(self, msg.from, tenure_id{1234}, t0);
    CHECK_FALSE(ask_again(self));
  }
}

TEST_CASE("a follower takes as many entries as fit on its disk") {
  auto self = make_follower({1});
  auto msg = from_leader(at(1, 1), {5, 5, 5}, 4);
  auto size = msg.entries.front().record().size();
  auto outcome = on_append(self, msg, t0, 3 * size - 1);
  REQUIRE(outcome.write);
  CHECK(outcome.write->append.size() == 2);
  CHECK(self.state.log.last() == at(3, 5));
  CHECK(self.state.commit_index == index_t{3});
  CHECK(self.accepted == index_t{3});
  CHECK(ask_again(self) == refused(3, at(3, 5)));
}

TEST_CASE("a log must grow only if no compaction will make room") {
  constexpr size_t small = 8;
  constexpr size_t large = 2 << 20;
  struct row {
    std::string_view name;
    /// Of the second entry, which the log has.
    uint64_t term;
    size_t size;
    uint64_t commit;
    size_t size_of_next;
    bool must_grow;
  };
  for (auto& x : std::initializer_list<row>{
         {"an old entry waits for the leader's", 4, large, 1, small, true},
         {"the old entry is committed", 4, large, 2, small, false},
         {"the same, before a large one", 4, large, 2, large, false},
         {"the leader can commit its own entry", 5, large, 1, large, false},
         {"a large entry and an empty log", 5, small, 2, large, true},
         {"other groups have the space", 5, small, 2, small, false}}) {
    CAPTURE(x.name);
    auto self = make_follower({1});
    auto msg = from_leader(at(1, 1), {}, x.commit);
    msg.entries = entries_from(2, {x.term}, x.size);
    on_append(self, msg, t0, 2 * large);
    CHECK_FALSE(log_must_grow(self));
    msg.prev = at(2, x.term);
    msg.entries = entries_from(3, {5}, x.size_of_next);
    on_append(self, msg, t0, 0);
    CHECK(log_must_grow(self) == x.must_grow);
  }
}

TEST_CASE("the commit index moves at most to the last entry of the message") {
  auto self = make_follower({1, 1, 4, 4});
  // Entries 3 and 4 may not be the leader's.
  take(self, from_leader(at(1, 1), {1}, 4));
  CHECK(self.state.commit_index == index_t{2});
  take(self, from_leader(at(1, 1), {}, 4));
  CHECK(self.state.commit_index == index_t{2});
  take(self, from_leader(at(2, 1), {5, 5, 5}, 4));
  CHECK(self.state.commit_index == index_t{4});
  // An older message does not move it back.
  take(self, from_leader(at(2, 1), {5}, 3));
  CHECK(self.state.commit_index == index_t{4});
  // Committed entries are applied only once they are durable here.
  CHECK(applicable_index(self.state) == index_t{2});
}

TEST_CASE("committed entries are never truncated") {
  auto self = make_follower({1, 1, 4, 4});
  take(self, from_leader(at(3, 4), {}, 3));
  CHECK(self.state.commit_index == index_t{3});
  CHECK(dies([&] { take(self, from_leader(at(2, 1), {5})); }));
  CHECK_FALSE(dies([&] { take(self, from_leader(at(3, 4), {5})); }));
}

TEST_CASE("a leader that contradicts its own entries stops the process") {
  auto self = make_follower({1});
  take(self, from_leader(at(1, 1), {4, 5}));
  CHECK(dies([&] { take(self, from_leader(at(1, 1), {5})); }));
}

TEST_CASE("there is one leader in a term, §3.4") {
  auto self = make_follower({1});
  take(self, from_leader(at(1, 1), {}));
  auto other = from_leader(at(1, 1), {});
  other.from = member_sender(3);
  CHECK(dies([&] { take(self, other); }));
  auto other_beat = beat(0);
  other_beat.from = member_sender(3);
  CHECK(dies([&] { on_heartbeat(self, other_beat, t0); }));
  auto mirrored = from_leader(at(1, 1), {});
  mirrored.from = member_sender(1);
  CHECK(dies([&] { take(self, mirrored); }));
}

TEST_CASE(
  "a message of another term that reaches a follower stops the process") {
  auto self = make_follower({1});
  auto msg = from_leader(at(1, 1), {});
  msg.term = term_t{4};
  CHECK(dies([&] { take(self, msg); }));
  msg.term = term_t{6};
  CHECK(dies([&] { take(self, msg); }));
}

TEST_CASE("a new tenure of a leader gets its own acknowledgements") {
  auto self = make_follower({1});
  take(self, from_leader(at(1, 1), {5, 5}));
  acknowledge(self, stored(1));
  auto msg = from_leader(at(3, 5), {5});
  msg.tenure = tenure_id{71};
  take(self, msg);
  CHECK(self.acknowledged == index_t{0});
  auto answer = acknowledge(self, stored(2));
  REQUIRE(answer);
  CHECK(answer->tenure == tenure_id{71});
  CHECK(answer->index == index_t{4});
}

TEST_CASE("a heartbeat is answered without waiting for the disk") {
  auto state = state_of(1, 5, log_of({1}));
  state.log.next_write();
  auto self = become_follower(std::move(state), t0, settings{}, 0);
  take(self, from_leader(at(1, 1), {5}));
  CHECK(on_heartbeat(self, beat(0), t0)
        == heartbeat_result{member_sender(1), term_t{5}, leading, round_t{3}});
}

TEST_CASE("a heartbeat moves the commit index, but not beyond the log") {
  auto self = make_follower({1, 1, 5});
  on_heartbeat(self, beat(2), t0);
  CHECK(self.state.commit_index == index_t{2});
  // The leader counts on more entries than the log has, so the last ones may
  // not be the leader's either.
  on_heartbeat(self, beat(4), t0);
  CHECK(self.state.commit_index == index_t{2});
  on_heartbeat(self, beat(1), t0);
  CHECK(self.state.commit_index == index_t{2});
  on_commit_notice(self, {member_sender(2), term_t{5}, leading, index_t{9}});
  CHECK(self.state.commit_index == index_t{2});
  on_commit_notice(self, {member_sender(2), term_t{5}, leading, index_t{3}});
  CHECK(self.state.commit_index == index_t{3});
}

TEST_CASE("a follower commits only entries that it knows to be the leader's") {
  auto self = make_follower({1, 1, 1});
  on_heartbeat(self, beat(2), t0);
  on_commit_notice(self, {member_sender(2), term_t{5}, leading, index_t{2}});
  CHECK(self.state.commit_index == index_t{});
  take(self, from_leader(at(1, 1), {1}));
  on_heartbeat(self, beat(2), t0);
  on_heartbeat(self, beat(3), t0);
  CHECK(self.state.commit_index == index_t{2});
}

TEST_CASE(
  "a write that stored a replaced entry does not acknowledge the new one") {
  // The old leader's entries were being written when the new leader replaced
  // them.
  auto state = state_of(1, 5, log_of({1}));
  auto old = state.log.next_write();
  state.log.append(entries_from(2, {4, 4}), old);
  auto term = state.log.next_write();
  auto self = become_follower(std::move(state), t0, settings{}, 0);
  auto outcome = take(self, from_leader(at(1, 1), {5, 5}));
  REQUIRE(outcome.write);
  CHECK(outcome.write->truncate_from == index_t{2});
  CHECK_FALSE(acknowledge(self, stored(old)));
  // Entry 1 is the leader's and durable.
  CHECK(acknowledge(self, stored(term)) == success(1));
  CHECK(acknowledge(self, stored(outcome.write->number)) == success(3));
}

TEST_CASE("an entry that was replaced and sent again is durable after its "
          "second write") {
  // Member 2 sent entry 2 in term 4; member 3 replaced it in term 5; member 4
  // won term 6 with the log of member 2 and sends it again.
  auto state = state_of(1, 6, log_of({1}));
  auto& log = state.log;
  auto first = log.next_write();
  log.append(entries_from(2, {4}), first);
  log.truncate(index_t{2});
  auto second = log.next_write();
  log.append(entries_from(2, {5}), second);
  auto term = log.next_write();
  auto self = become_follower(std::move(state), t0, settings{}, 0);
  auto msg = from_leader(at(1, 1), {4});
  msg.term = term_t{6};
  auto outcome = take(self, msg);
  CHECK_FALSE(acknowledge(self, stored(first)));
  CHECK_FALSE(acknowledge(self, stored(second)));
  CHECK(acknowledge(self, stored(term))->index == index_t{1});
  auto answer = acknowledge(self, stored(outcome.write->number));
  REQUIRE(answer);
  CHECK(answer->index == index_t{2});
}
