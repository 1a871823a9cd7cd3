// A leader acts only on what an event has changed. An event that forgets to say
// so would cost up to a heartbeat interval, and no other test may notice that.

#include "fixtures/role_stage.hpp"

#include <doctest/doctest.h>

#include <random>
#include <string>

using namespace caf::raft;
using namespace roles;
using namespace std::chrono_literals;

namespace {

settings keeping_no_entries() {
  settings result;
  result.snapshot_keep_entries = 0;
  return result;
}

/// A leader whose member 2 agrees with everything. Member 3 is silent.
struct leading : stage {
  leading() : stage(role_t::leader, 1, keeping_no_entries()) {
    // nop
  }

  /// Member 2 answers the oldest message to it.
  std::string deliver() {
    if (sent.empty())
      return "";
    auto msg = std::move(sent.front());
    sent.pop_front();
    if (auto* x = std::get_if<append_entries>(&msg))
      return acknowledge(peer, x->prev.index + x->entries.size());
    if (auto* x = std::get_if<heartbeat>(&msg))
      return after(heartbeat_result{peer, term, ours, x->round});
    return "";
  }

  std::string acknowledge(member_identity from, index_t index) {
    return after(append_result{from, term, ours, true, index, {}});
  }

  /// Runs until the leader has nothing more to store or to send.
  void settle() {
    do {
      while (!sent.empty())
        deliver();
      after_stored();
    } while (!sent.empty());
  }

  std::string command(server_id origin) {
    return after(append_commands{origin, {{request_id{1}, 1s, {}}}});
  }

  std::string read() {
    return after(read_index{self, term, request_id{1}});
  }

  std::string change_members(change_kind kind, uint64_t id) {
    change what{kind, {{server_id{id}, "new:" + std::to_string(id)}}};
    return after(request_change{self, term, request_id{1}, what});
  }

  /// Lets the leader ask all its questions, as it does at each heartbeat.
  /// @returns What it does apart from the heartbeat.
  std::string left_undone() {
    auto before = sent.size();
    auto result = after(role_wake{role_timer::heartbeat});
    if (result != "sends heartbeat;")
      return result;
    // Some heartbeats are lost, or member 2 would answer little else.
    if (before > 0)
      sent.pop_back();
    return "";
  }
};

/// Lets a random event happen.
/// @returns Its name.
std::string any_event(leading& it, std::mt19937& rng) {
  switch (rng() % 16) {
    case 0:
    case 1:
      it.command(rng() % 2 == 0 ? self.id : peer.id);
      return "command";
    case 2:
      it.read();
      return "read";
    case 3:
    case 4:
      it.after_stored();
      return "log_stored";
    case 5:
      it.after(member_seen{peer, "moved:" + std::to_string(rng() % 3)});
      return "member_seen";
    case 6:
      if (rng() % 4 == 0)
        it.change_members(change_kind::remove, 3);
      else
        it.change_members(change_kind::add, 4 + rng() % 2);
      return "change";
    case 7:
      it.after(peer_changed{peer.id, true});
      return "peer_changed";
    default:
      it.deliver();
      return "answer";
  }
}

} // namespace

TEST_CASE("no event leaves work for the next heartbeat") {
  for (unsigned seed = 0; seed < 30; ++seed) {
    CAPTURE(seed);
    std::mt19937 rng{seed};
    leading it;
    for (auto step = 0; step < 100; ++step) {
      auto event = any_event(it, rng);
      CAPTURE(event);
      REQUIRE(it.left_undone() == "");
    }
  }
}

TEST_CASE("a leader leaves a joint configuration in the turn that commits it") {
  leading it;
  it.settle();
  CHECK(it.change_members(change_kind::remove, 3)
        == "sends append_entries;stores entries;");
  it.deliver();
  CHECK(it.after_stored() == "sends append_entries;stores entries;releases 4;");
}

TEST_CASE("a leader compacts its log in the turn that allows it") {
  leading it;
  it.settle();
  it.acknowledge({server_id{3}, incarnation_t{33}}, index_t{3});
  auto snapshot_at = [&](uint64_t index) {
    snapshot_head head;
    head.last = {term_t{4}, index_t{index}};
    head.members = three_members();
    return it.after(snapshot_stored{std::make_shared<snapshot_head>(head)});
  };
  CHECK(snapshot_at(1) == "stores base;");
  // One compaction waits for the other.
  CHECK(snapshot_at(2) == "");
  CHECK(it.after_stored() == "stores base;");
}

// A heartbeat is a round for reads itself, so `left_undone` cannot see these.
TEST_CASE("a leader starts a round for reads in the turn that allows it") {
  leading it;
  SUBCASE("the first commit") {
    while (!it.sent.empty())
      it.deliver();
    CHECK(it.read() == "");
    CHECK(it.after_stored() == "sends heartbeat;releases 3;");
  }
  SUBCASE("a read, or the answer to the round before") {
    it.settle();
    CHECK(it.read() == "sends heartbeat;");
    CHECK(it.read() == "");
    CHECK(it.deliver() == "sends heartbeat;read none;");
  }
  SUBCASE("the end of its patience") {
    it.settle();
    it.read();
    it.process.run_for(5ms);
    CHECK(it.report() == "sends heartbeat;");
  }
}

TEST_CASE("a follower whose read waits for a commit is told as soon as it has "
          "the entry") {
  leading it;
  it.settle();
  it.command(self.id);
  it.after_stored();
  it.acknowledge({server_id{3}, incarnation_t{33}}, index_t{4});
  it.sent.clear();
  it.after(read_index{peer, term, request_id{1}});
  REQUIRE(it.deliver() == "sends read_index_result;");
  CHECK(it.acknowledge(peer, index_t{4}) == "sends commit_notice;");
}
