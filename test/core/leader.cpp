#include "core/death.hpp"
#include "core/leader_fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

constexpr auto replicate = progress::state_t::replicate;
constexpr auto probe = progress::state_t::probe;
constexpr auto snapshot = progress::state_t::snapshot;

/// A log of which only the newest entries are in memory.
log_tail mostly_on_disk(uint64_t last, uint64_t in_memory, uint64_t base = 0) {
  log_tail::contents xs;
  xs.base = at(base, base > 0 ? 1 : 0);
  xs.base_configuration = conf_ptr(conf({1, 2, 3}));
  xs.term_starts = {at(base + 1, 1)};
  xs.last_index = index_t{last};
  for (auto i = last - in_memory + 1; i <= last; ++i)
    xs.recent.push_back(entries_from(i, {1}).front());
  return log_tail{std::move(xs)};
}

} // namespace

// -- the first entry, proposals -----------------------------------------------

TEST_CASE("a new leader appends a no-op of its own term") {
  auto x = lead(3, log_of({1, 1, 2}));
  CHECK(x.first_own == index_t{4});
  CHECK(x.state.log.last() == at(4, 3));
  CHECK(x.state.leader == server_id{1});
  auto write = take_write(x);
  REQUIRE(write.has_value());
  CHECK(write->group == group_id{1});
  CHECK(write->number == x.state.log.newest_write());
  CHECK(!write->state);
  CHECK(!write->truncate_from);
  REQUIRE(write->append.size() == 1);
  CHECK(write->append[0].kind() == entry_kind::noop);
  CHECK(write->append[0].id() == at(4, 3));
}

TEST_CASE("a leader can put the time in front of a command") {
  auto x = lead(3, log_of({1}));
  core::append_time(x, wall_time{timespan{5}});
  CHECK(core::propose(x, as_bytes("a")) == at(4, 3));
  auto write = take_write(x);
  REQUIRE(write.has_value());
  REQUIRE(write->append.size() == 3);
  CHECK(write->append[1].id() == at(3, 3));
  CHECK((write->append[1].time() == wall_time{timespan{5}}));
}

TEST_CASE("commands proposed in one turn share one write") {
  auto x = lead(3, log_of({1}));
  CHECK(core::propose(x, as_bytes("a")) == at(3, 3));
  CHECK(core::propose(x, as_bytes("b")) == at(4, 3));
  auto first = take_write(x);
  REQUIRE(first.has_value());
  CHECK(first->append.size() == 3);
  CHECK(as_text(first->append[2].payload()) == "b");
  CHECK(!take_write(x));
  CHECK(core::propose(x, as_bytes("c")) == at(5, 3));
  auto second = take_write(x);
  REQUIRE(second.has_value());
  CHECK(second->group == group_id{1});
  CHECK(second->number == first->number + 1);
  REQUIRE(second->append.size() == 1);
  CHECK(second->append[0].kind() == entry_kind::command);
  CHECK(x.state.log.durable_index() == index_t{1});
  x.state.log.stored(stored(first->number));
  CHECK(x.state.log.durable_index() == index_t{4});
}

TEST_CASE("a leader replicates to all other members, learners included") {
  auto x = lead(2, log_of({1}, conf({1, 2}, {2, 3}, {4})));
  CHECK(x.peers.size() == 3);
  for (uint64_t id : {2, 3, 4}) {
    CHECK(peer(x, id).state() == probe);
    CHECK(text_of(next_for(x, id)) == "1@1 [2,3)");
  }
  CHECK(text_of(next_for(x, 1)) == "nothing");
  CHECK(text_of(next_for(x, 9)) == "nothing");
}

// -- next_append --------------------------------------------------------------

TEST_CASE("a probe carries all waiting entries, and the next message waits for "
          "its answer") {
  auto x = lead(2, log_of({1}));
  propose_many(x, 3);
  CHECK(text_of(next_for(x, 2)) == "1@1 [2,6)");
  propose_many(x, 100);
  CHECK(text_of(next_for(x, 2)) == "nothing");
  acknowledge_at(x, 2, 5);
  CHECK(text_of(next_for(x, 2)) == "5@2 [6,106)");
  CHECK(text_of(next_for(x, 2)) == "nothing");
}

TEST_CASE("a small batch is sent at once only if nothing is in flight") {
  auto x = lead(2, log_of({1}));
  next_for(x, 2);
  acknowledge_at(x, 2, 2);
  propose_many(x, 1);
  CHECK(text_of(next_for(x, 2)) == "2@2 [3,4)");
  propose_many(x, 31);
  CHECK(text_of(next_for(x, 2)) == "nothing");
  propose_many(x, 1);
  CHECK(text_of(next_for(x, 2)) == "3@2 [4,36)");
  propose_many(x, 1, 16 << 10);
  CHECK(text_of(next_for(x, 2)) == "35@2 [36,37)");
  propose_many(x, 1);
  CHECK(text_of(next_for(x, 2)) == "nothing");
  acknowledge_at(x, 2, 35);
  CHECK(text_of(next_for(x, 2)) == "nothing");
  acknowledge_at(x, 2, 36);
  CHECK(text_of(next_for(x, 2)) == "36@2 [37,38)");
}

TEST_CASE("a message stays within the limits for entries and bytes") {
  struct row {
    size_t max_entries;
    size_t max_bytes;
    const char* expected;
  };
  // A no-op of 24 bytes, then records of 32 bytes, one of them 1024 (index 4).
  for (auto& x :
       {row{4096, 1 << 20, "1@1 [2,7)"}, row{2, 1 << 20, "1@1 [2,4)"},
        row{4096, 24 + 32, "1@1 [2,4)"}, row{4096, 24 + 31, "1@1 [2,3)"},
        row{4096, 1, "1@1 [2,3)"}, row{4096, 24 + 32 + 1024, "1@1 [2,5)"},
        row{4096, 24 + 32 + 1023, "1@1 [2,4)"}}) {
    CAPTURE(x.max_entries);
    CAPTURE(x.max_bytes);
    settings cfg;
    cfg.max_append_entries = x.max_entries;
    cfg.max_append_bytes = x.max_bytes;
    auto y = lead(2, log_of({1}));
    propose_many(y, 1);
    propose_many(y, 1, 1000);
    propose_many(y, 2);
    auto order = next_for(y, 2, t0, cfg);
    CHECK(text_of(order) == x.expected);
    auto content = y.state.log.recent(order->first, order->last, x.max_bytes,
                                      x.max_entries);
    CHECK(content->size() == order->last - order->first);
  }
}

TEST_CASE("an entry that exceeds the size limit of a message is sent alone") {
  settings cfg;
  cfg.max_append_bytes = 500;
  auto x = lead(2, log_of({1}));
  propose_many(x, 2, 1000);
  propose_many(x, 1);
  CHECK(text_of(next_for(x, 2, t0, cfg)) == "1@1 [2,3)");
  acknowledge_at(x, 2, 2);
  CHECK(text_of(next_for(x, 2, t0, cfg)) == "2@2 [3,4)");
  acknowledge_at(x, 2, 3);
  CHECK(text_of(next_for(x, 2, t0, cfg)) == "3@2 [4,5)");
}

TEST_CASE("an idle leader sends no entries") {
  auto x = lead(2, log_of({1}));
  next_for(x, 2);
  acknowledge_at(x, 2, 2);
  CHECK(text_of(next_for(x, 2, t0 + 1h)) == "nothing");
  on_peer_reset(record_of(x, 2));
  // The follower has everything, and a match index never becomes invalid.
  CHECK(text_of(next_for(x, 2, t0 + 1h)) == "nothing");
}

TEST_CASE("a follower whose log is unknown is probed even if no entries wait") {
  auto x = lead(2, log_of({1}));
  x.peers.emplace(server_id{7},
                  peer_record{server_id{7}, progress{index_t{3}, t0}});
  auto order = next_for(x, 7);
  CHECK(text_of(order) == "2@2 [3,3)");
  CHECK(message_of(x, *order).entries.empty());
  CHECK(text_of(next_for(x, 7)) == "nothing");
  peer(x, 7).acknowledged(index_t{2}, t0);
  CHECK(peer(x, 7).state() == replicate);
  CHECK(text_of(next_for(x, 7)) == "nothing");
}

TEST_CASE("the log reader may send fewer entries from disk than were ordered") {
  settings cfg;
  cfg.max_append_entries = 50;
  auto x = lead(2, mostly_on_disk(100, 10));
  auto first = next_for(x, 2, t0, cfg);
  CHECK(text_of(first) == "100@1 [101,102)");
  on_append_result(x, refusal_of(x, member_sender(2), 100, at(9, 1)), t0);
  // The follower may refuse this message, too. The size of the entries is not
  // known, so none are sent.
  CHECK(text_of(next_for(x, 2, t0, cfg)) == "9@1 [10,10)");
  acknowledge_at(x, 2, 9);
  auto order = next_for(x, 2, t0, cfg);
  CHECK(text_of(order) == "9@1 [10,60)");
  peer(x, 2).sent_less(order->first, order->last, index_t{30});
  acknowledge_at(x, 2, 29);
  CHECK(text_of(next_for(x, 2, t0, cfg)) == "29@1 [30,80)");
}

TEST_CASE("after a failed read, the same entries are ordered again") {
  auto x = lead(2, mostly_on_disk(100, 10));
  next_for(x, 2);
  on_append_result(x, refusal_of(x, member_sender(2), 100, at(9, 1)), t0);
  next_for(x, 2);
  acknowledge_at(x, 2, 9);
  auto order = next_for(x, 2);
  CHECK(text_of(order) == "9@1 [10,102)");
  SUBCASE("all of them") {
    peer(x, 2).sent_less(order->first, order->last, order->first);
    CHECK(text_of(next_for(x, 2)) == "9@1 [10,102)");
  }
  SUBCASE("those that were not read") {
    peer(x, 2).sent_less(order->first, order->last, index_t{40});
    order = next_for(x, 2);
    CHECK(text_of(order) == "39@1 [40,102)");
    peer(x, 2).sent_less(order->first, order->last, order->first);
    CHECK(text_of(next_for(x, 2)) == "39@1 [40,102)");
  }
}

TEST_CASE("a follower behind the log's base needs a snapshot") {
  auto x = lead(2, mostly_on_disk(100, 100 - 50, 50));
  next_for(x, 2);
  SUBCASE("unless it ends at the base") {
    on_append_result(x, refusal_of(x, member_sender(2), 100, at(50, 1)), t0);
    CHECK(text_of(next_for(x, 2)) == "50@1 [51,102)");
  }
  SUBCASE("once a probe at the base is refused") {
    on_append_result(x, refusal_of(x, member_sender(2), 100, at(20, 1)), t0);
    // A hint below the base leads to a probe at the base.
    auto order = next_for(x, 2);
    CHECK(text_of(order) == "50@1 [51,102)");
    on_append_result(x, refusal_of(x, member_sender(2), 50, at(20, 1)), t0);
    CHECK(text_of(next_for(x, 2)) == "nothing");
    CHECK(peer(x, 2).state() == snapshot);
    // The follower has installed a snapshot.
    acknowledge_at(x, 2, 60);
    CHECK(text_of(next_for(x, 2)) == "60@1 [61,102)");
    // They did not fit on its disk, and when it asks again, they are gone.
    x.state.log.compact(index_t{80});
    on_append_result(x, refusal_of(x, member_sender(2), 60, at(60, 1)), t0);
    CHECK(text_of(next_for(x, 2)) == "nothing");
    CHECK(peer(x, 2).state() == snapshot);
  }
}

// -- lost messages, slow and foreign members ----------------------------------

TEST_CASE(
  "a follower that has free space again gets the refused entries at once") {
  auto x = lead(2, log_of({1}));
  next_for(x, 2);
  acknowledge_at(x, 2, 2);
  propose_many(x, 2);
  CHECK(text_of(next_for(x, 2)) == "2@2 [3,5)");
  CHECK(text_of(next_for(x, 2)) == "nothing");
  SUBCASE("if its hint is the entry before them") {
    on_append_result(x, refusal_of(x, member_sender(2), 2, at(2, 2)), t0);
    CHECK(text_of(next_for(x, 2)) == "2@2 [3,5)");
  }
  SUBCASE("but not after an old refusal") {
    on_append_result(x, refusal_of(x, member_sender(2), 2, at(1, 1)), t0);
    CHECK(text_of(next_for(x, 2)) == "nothing");
  }
}

TEST_CASE("a refusal that a success has overtaken is not an answer to a later "
          "message") {
  auto x = lead(2, log_of({1}));
  next_for(x, 2);
  acknowledge_at(x, 2, 2);
  propose_many(x, 40);
  next_for(x, 2);
  acknowledge_at(x, 2, 42);
  propose_many(x, 40);
  CHECK(text_of(next_for(x, 2)) == "42@2 [43,83)");
  propose_many(x, 40);
  CHECK(text_of(next_for(x, 2)) == "82@2 [83,123)");
  SUBCASE("the leader has the entries before") {
  }
  SUBCASE("the leader has no others than the member needs") {
    x.state.log.stored(stored(x.state.log.newest_write().value));
    x.state.log.compact(index_t{42});
  }
  on_append_result(x, refusal_of(x, member_sender(2), 82, at(2, 2)), t0);
  on_append_result(x, refusal_of(x, member_sender(2), 2, at(2, 2)), t0);
  CHECK(peer(x, 2).inflight_messages() == 2);
  CHECK(text_of(next_for(x, 2)) == "nothing");
}

TEST_CASE(
  "after a lost connection, replication restarts after the match index") {
  auto x = lead(2, log_of({1}));
  next_for(x, 2);
  acknowledge_at(x, 2, 2);
  propose_many(x, 40);
  next_for(x, 2);
  propose_many(x, 40);
  CHECK(text_of(next_for(x, 2)) == "42@2 [43,83)");
  on_peer_reset(record_of(x, 2));
  CHECK(text_of(next_for(x, 2)) == "2@2 [3,83)");
  CHECK(text_of(next_for(x, 2)) == "nothing");
}

TEST_CASE("a follower that does not acknowledge received entries is probed") {
  settings cfg;
  auto x = lead(2, log_of({1}));
  next_for(x, 2);
  next_for(x, 3);
  acknowledge_at(x, 3, 2);
  ask_all(x, t0);
  answer_round(x, 2);
  answer_round(x, 3);
  ask_stalled(x, t0 + cfg.election_timeout, cfg);
  CHECK(text_of(next_for(x, 2, t0 + 1s)) == "nothing");
  ask_stalled(x, t0 + cfg.election_timeout + 1ns, cfg);
  CHECK(text_of(next_for(x, 2, t0 + 1s)) == "2@2 [3,3)");
  CHECK(peer(x, 3).state() == replicate);
  SUBCASE("it has them") {
    acknowledge_at(x, 2, 2);
    CHECK(text_of(next_for(x, 2, t0 + 1s)) == "nothing");
  }
  SUBCASE("it lacks them") {
    on_append_result(x, refusal_of(x, member_sender(2), 2, at(1, 1)), t0 + 1s);
    CHECK(text_of(next_for(x, 2, t0 + 1s)) == "1@1 [2,3)");
  }
}

TEST_CASE("a follower that stores nothing gets one entry at a time") {
  settings cfg;
  auto x = lead(2, log_of({1}));
  next_for(x, 2);
  acknowledge_at(x, 2, 2);
  propose_many(x, 10);
  // Its disk is full, so it ignores them.
  CHECK(text_of(next_for(x, 2)) == "2@2 [3,13)");
  ask_all(x, t0);
  answer_round(x, 2);
  ask_stalled(x, t0 + cfg.election_timeout + 1ns, cfg);
  CHECK(text_of(next_for(x, 2, t0 + 1s)) == "12@2 [13,13)");
  on_append_result(x, refusal_of(x, member_sender(2), 12, at(2, 2)), t0 + 1s);
  CHECK(text_of(next_for(x, 2, t0 + 1s)) == "2@2 [3,4)");
  CHECK(text_of(next_for(x, 2, t0 + 1s)) == "nothing");
  SUBCASE("until it stores one") {
    acknowledge_at(x, 2, 3);
  }
  SUBCASE("until it connects again") {
    on_peer_reset(record_of(x, 2));
  }
  CHECK(text_of(next_for(x, 2, t0 + 1s)).ends_with(",13)"));
}

TEST_CASE("a probe carries no large entries") {
  auto x = lead(2, log_of({1}));
  core::propose(x, as_bytes(std::string(40'000, 'x')));
  CHECK(text_of(next_for(x, 2)) == "1@1 [2,2)");
  CHECK(text_of(next_for(x, 2)) == "nothing");
  acknowledge_at(x, 2, 1);
  CHECK(text_of(next_for(x, 2)) == "1@1 [2,4)");
}

TEST_CASE("heartbeats overtake entries that are still being read from disk") {
  settings cfg;
  auto x = lead(2, log_of({1}));
  auto order = next_for(x, 2);
  peer(x, 2).delay_send();
  // An answer to this heartbeat does not show that the entries have arrived.
  ask_all(x, t0);
  answer_round(x, 2);
  ask_stalled(x, t0 + 1h, cfg);
  CHECK(text_of(next_for(x, 2, t0 + 1h)) == "nothing");
  CHECK(peer(x, 2).sent_after_delay(order->first, order->last, t0 + 1h));
  ask_all(x, t0 + 1h);
  answer_round(x, 2, t0 + 1h);
  ask_stalled(x, t0 + 1h + cfg.election_timeout, cfg);
  CHECK(text_of(next_for(x, 2, t0 + 2h)) == "nothing");
}

TEST_CASE("no entries overtake those that are being read from disk") {
  auto x = lead(2, log_of({1}));
  auto order = next_for(x, 2);
  acknowledge_at(x, 2, 2);
  propose_many(x, 40);
  record_of(x, 2).reading = {log_read_id{1}, *order};
  CHECK(text_of(next_for(x, 2)) == "nothing");
  on_peer_reset(record_of(x, 2));
  CHECK(text_of(next_for(x, 2)) == "2@2 [3,43)");
}

TEST_CASE("entries read for an abandoned message are not sent") {
  auto x = lead(2, log_of({1}));
  auto order = next_for(x, 2);
  peer(x, 2).delay_send();
  on_peer_reset(record_of(x, 2));
  CHECK(!peer(x, 2).sent_after_delay(order->first, order->last, t0));
}

TEST_CASE("entries that may still be in transit are not sent again") {
  settings cfg;
  auto x = lead(2, log_of({1}));
  ask_all(x, t0);
  next_for(x, 2);
  ask_all(x, t0);
  // Only the heartbeat sent before the entries was answered.
  on_heartbeat_result(x, beat_of(x, member_sender(2), round_t{1}), t0);
  ask_stalled(x, t0 + 1h, cfg);
  CHECK(text_of(next_for(x, 2, t0 + 1h)) == "nothing");
}

TEST_CASE("answers from another incarnation of a member do not count") {
  auto x = lead(2, log_of({1}));
  next_for(x, 2);
  member_identity lost{server_id{2}, incarnation_t{999}};
  CHECK(!on_append_result(x, success_of(x, lost, 2), t0 + 1s));
  CHECK(!on_append_result(x, refusal_of(x, lost, 1, at(0, 0)), t0 + 1s));
  CHECK(!on_append_result(x, success_of(x, member_sender(9), 2), t0 + 1s));
  CHECK(peer(x, 2).match_index() == index_t{0});
  CHECK(peer(x, 2).inflight_messages() == 1);
  CHECK(peer(x, 2).last_heard() == t0);
  ask_all(x, t0);
  on_heartbeat_result(x, beat_of(x, lost, x.round), t0 + 1s);
  CHECK(peer(x, 2).last_heard() == t0);
  CHECK(!record_of(x, 2).answered);
}

TEST_CASE("an answer to a message that was never sent stops the process") {
  auto x = lead(2, log_of({1}));
  CHECK(dies([&] { acknowledge_at(x, 2, 3); }));
  ask_all(x, t0);
  CHECK(dies([&] {
    on_heartbeat_result(x, beat_of(x, member_sender(2), x.round + 1), t0);
  }));
}

TEST_CASE(
  "check_term drops answers to another tenure, and a leader asserts it") {
  auto x = lead(2, log_of({1}));
  auto other = success_of(x, member_sender(2), 2);
  other.tenure = tenure_id{7};
  CHECK(check_term(x.state.term, x.state.tenure, other, true)
        == term_verdict::drop);
  CHECK(dies([&] { on_append_result(x, other, t0); }));
  auto older = success_of(x, member_sender(2), 2);
  older.term = term_t{1};
  CHECK(check_term(x.state.term, x.state.tenure, older, true)
        == term_verdict::drop);
  CHECK(dies([&] { on_append_result(x, older, t0); }));
}

TEST_CASE("a leader keeps its term until its role ends") {
  auto x = lead(2, log_of({1}));
  heartbeat newer{member_sender(2), term_t{3}, tenure_id{1}, round_t{1}, {}};
  CHECK(check_term(x.state.term, x.state.tenure, newer, true)
        == term_verdict::newer_term);
  // All its messages carry its own term until then.
  ask_all(x, t0);
  CHECK(heartbeat_for(x, record_of(x, 2)).term == term_t{2});
  CHECK(core::propose(x, as_bytes("x")).term == term_t{2});
  CHECK(message_of(x, *next_for(x, 2)).term == term_t{2});
}
