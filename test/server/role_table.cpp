// Checks the tables of docs/internals/roles.md: each role gets every message of its own
// term, and what it then sends is compared with the expected text.

#include "core/death.hpp"
#include "fixtures/role_stage.hpp"

#include <doctest/doctest.h>

#include <functional>
#include <string>
#include <vector>

using namespace caf::raft;
using namespace roles;

namespace {

request_vote vote(bool pre, entry_id last) {
  return {peer, pre ? term + 1 : term, theirs, pre, false, last};
}

append_entries append(entry_id prev, size_t n) {
  append_entries result{peer, term, theirs, prev, index_t{1}, {}};
  for (uint64_t i = 1; i <= n; ++i)
    result.entries.push_back(
      entry::make(prev.index + i, term, entry_kind::command, {}));
  return result;
}

const entry_id last_entry{term_t{4}, index_t{2}};
const entry_id newer_entry{term_t{4}, index_t{3}};
const entry_id older_entry{term_t{4}, index_t{1}};

/// The head of a snapshot of two chunks.
snapshot_head_ptr snapshot(entry_id last) {
  snapshot_head result;
  result.last = last;
  result.members = three_members();
  result.size = snapshot_chunk_bytes + 1;
  return std::make_shared<const snapshot_head>(result);
}

install_snapshot piece(entry_id last, uint64_t number) {
  auto size = number == 0 ? snapshot_chunk_bytes : size_t{1};
  return {peer,   term,
          theirs, *snapshot(last),
          number, std::make_shared<const bytes>(size)};
}

const entry_id far_entry{term_t{5}, index_t{9}};

/// A row of the table: a message, and what each role sends.
struct line {
  const char* name;
  std::function<std::string(stage&)> act;
  const char* follower;
  const char* pre_candidate;
  const char* candidate;
  const char* leader;
};

template <class T>
line row(const char* name, T msg, const char* follower,
         const char* pre_candidate, const char* candidate, const char* leader) {
  return {name,      [msg](stage& x) { return x.after(msg); },
          follower,  pre_candidate,
          candidate, leader};
}

constexpr auto nothing = "";
constexpr auto follows = "ends, next 0 with the message;";
/// The process stops: see "two leaders in one term stop the process".
constexpr const char* dies = nullptr;

std::vector<line> table() {
  return {
    row("a request for a vote with an equal log", vote(false, last_entry),
        "stores state;", "stores state;", "sends vote_result no;",
        "sends vote_result no;"),
    row("a request for a vote with an older log", vote(false, older_entry),
        "sends vote_result no;", "sends vote_result no;",
        "sends vote_result no;", "sends vote_result no;"),
    row("a request for a pre-vote with a newer log", vote(true, newer_entry),
        "sends vote_result yes;", "sends vote_result yes;",
        "sends vote_result yes;", "sends vote_result no;"),
    row("a request for a pre-vote with an older log", vote(true, older_entry),
        "sends vote_result no;", "sends vote_result no;",
        "sends vote_result no;", "sends vote_result no;"),
    row(
      "a vote",
      vote_result{.from = peer, .term = term, .tenure = ours, .granted = true},
      nothing, nothing, nothing, nothing),
    row("a pre-vote",
        vote_result{.from = peer,
                    .term = term + 1,
                    .tenure = ours,
                    .pre_vote = true,
                    .granted = true},
        nothing, "ends, next 2;", nothing, nothing),
    row("entries that match", append(last_entry, 1),
        "stores entries;follows 2;", follows, follows, dies),
    row("entries that do not match", append(newer_entry, 1),
        "sends append_result no;follows 2;", follows, follows, dies),
    row("an empty append that matches", append(last_entry, 0),
        "sends append_result yes;follows 2;", follows, follows, dies),
    row("a successful append",
        append_result{peer, term, ours, true, index_t{2}, {}}, nothing, nothing,
        nothing, nothing),
    row("a refused append",
        append_result{peer, term, ours, false, index_t{2}, older_entry},
        nothing, nothing, nothing, "sends append_entries;"),
    row("a heartbeat", heartbeat{peer, term, theirs, round_t{1}, {}},
        "sends heartbeat_result;follows 2;", follows, follows, dies),
    row("an answer to a heartbeat",
        heartbeat_result{peer, term, ours, round_t{1}}, nothing, nothing,
        nothing, nothing),
    row("a commit notice", commit_notice{peer, term, theirs, index_t{1}},
        nothing, follows, follows, dies),
    row("the commit index in the answer to a read", commit_known{index_t{2}},
        nothing, nothing, nothing, nothing),
    row("a request to campaign", timeout_now{peer, term, theirs},
        "ends, next 2;", "ends, next 2;", nothing, nothing),
    row("a command", append_commands{self.id, {{request_id{1}, {}, {}}}},
        "command no_leader;", "command no_leader;", "command no_leader;",
        "stores entries;"),
    row("a command of another member",
        append_commands{peer.id, {{request_id{1}, {}, {}}}},
        "command no_leader;", "command no_leader;", "command no_leader;",
        "stores entries;command none;"),
    row("a read", read_index{self, term, request_id{1}}, "read no_leader;",
        "read no_leader;", "read no_leader;", nothing),
    row("a read of another member", read_index{peer, term, request_id{1}},
        "sends read_index_result;", "sends read_index_result;",
        "sends read_index_result;", nothing),
    row("a transfer", request_transfer{self, term, request_id{1}, server_id{2}},
        "transfer no_leader;", "transfer no_leader;", "transfer no_leader;",
        "transfer none;"),
    row("a request for the status", report_role{ticket{1}}, "reports follower;",
        "reports pre_candidate;", "reports candidate;", "reports leader;"),
    row("a chunk of a snapshot", piece(far_entry, 1),
        "follows 2;takes chunk 1;", follows, follows, dies),
    row("a chunk of a snapshot that is not needed", piece(last_entry, 0),
        "sends append_result yes;follows 2;releases 2;", follows, follows,
        dies),
    row("an answer to a chunk", install_result{peer, term, ours, far_entry, 1},
        nothing, nothing, nothing, nothing),
    row("a stored chunk that nobody sent",
        chunk_received{snapshot(far_entry), 1, false, errc::none}, nothing,
        nothing, nothing, nothing),
    row("a chunk that nobody asked for",
        chunk_read{snapshot(far_entry), 0,
                   chunk_ptr{std::make_shared<const bytes>(9)}, peer.id},
        nothing, nothing, nothing, nothing),
    row("a snapshot of this member",
        snapshot_stored{snapshot({term_t{4}, index_t{1}})}, nothing, nothing,
        nothing, nothing),
    row("free space on disk", disk_space{1 << 20, {}}, nothing, nothing,
        nothing, nothing),
    row("a broken connection", peer_changed{server_id{2}, false}, nothing,
        nothing, nothing, nothing),
    row("a new connection", peer_changed{server_id{2}, true}, nothing,
        "sends request_vote;", "sends request_vote;",
        "sends append_entries;sends heartbeat;"),
    row("new peers", new_peers{}, nothing, nothing, nothing, nothing),
    row("entries that nobody asked for",
        log_read{log_read_id{9}, {}, entries{}}, nothing, nothing, nothing,
        nothing),
    row("the end of the tenure", end_role{}, "ends, next 0;", "ends, next 0;",
        "ends, next 0;", "ends, next 0;"),
  };
}

void walk(role_t kind, const char* line::*expected) {
  for (auto& x : table()) {
    if (x.*expected == dies)
      continue;
    CAPTURE(x.name);
    stage it{kind};
    CHECK(x.act(it) == std::string{x.*expected});
  }
}

} // namespace

TEST_CASE("a follower handles every message as documented") {
  walk(role_t::follower, &line::follower);
}

TEST_CASE("a pre-candidate handles every message as documented") {
  walk(role_t::pre_candidate, &line::pre_candidate);
}

TEST_CASE("a candidate handles every message as documented") {
  walk(role_t::candidate, &line::candidate);
}

TEST_CASE("a leader handles every message as documented") {
  walk(role_t::leader, &line::leader);
}

TEST_CASE("messages after the end of a tenure have no effect") {
  for (auto kind : {role_t::follower, role_t::pre_candidate, role_t::candidate,
                    role_t::leader})
    for (auto& x : table()) {
      CAPTURE(x.name);
      stage it{kind};
      it.after(end_role{});
      CHECK(x.act(it) == "");
    }
}

TEST_CASE("two leaders in one term stop the process") {
  for (auto& x : table()) {
    if (x.leader != dies)
      continue;
    CAPTURE(x.name);
    CHECK(core::test::dies([&] {
      stage it{role_t::leader};
      x.act(it);
    }));
  }
}

TEST_CASE(
  "a leader that cannot read old entries sends nothing in their place") {
  stage it{role_t::leader, 2};
  // The follower's log is empty.
  CHECK(it.after(append_result{peer, term, ours, false, index_t{2}, {}}) == "");
  auto orders = it.reader.take<read_log>();
  REQUIRE(orders.size() == 1);
  CHECK(orders[0].first == index_t{1});
  log_read found{orders[0].id, orders[0].first, entries{}};
  SUBCASE("they cannot be read") {
    found.content = failure{errc::storage_failed, "damaged"};
    CHECK(it.after(found) == "");
  }
  SUBCASE("they can") {
    for (auto& x : {entry_id{term_t{4}, index_t{1}}, last_entry})
      found.content->push_back(
        entry::make(x.index, x.term, entry_kind::command, {}));
    CHECK(it.after(found) == "sends append_entries;");
  }
}

TEST_CASE("each role acts on writes that have become durable") {
  SUBCASE("a follower and a pre-candidate send their votes") {
    for (auto kind : {role_t::follower, role_t::pre_candidate}) {
      stage it{kind};
      it.after(vote(false, last_entry));
      CHECK(it.after_stored() == "sends vote_result yes;");
    }
  }
  SUBCASE("a follower acknowledges entries") {
    stage it{role_t::follower};
    it.after(append(last_entry, 1));
    CHECK(it.after_stored() == "sends append_result yes;");
  }
  SUBCASE("a candidate counts its own vote") {
    stage it{role_t::candidate};
    CHECK(it.after(vote_result{
            .from = peer, .term = term, .tenure = ours, .granted = true})
          == "");
    CHECK(it.after_stored() == "ends, next 3;");
  }
  SUBCASE("a leader counts itself") {
    stage it{role_t::leader};
    CHECK(it.after(append_result{peer, term, ours, true, index_t{3}, {}})
          == "");
    CHECK(it.after_stored() == "releases 3;");
  }
}

TEST_CASE(
  "a leader names the entries of this member's commands before they can "
  "be applied") {
  stage it{role_t::leader};
  it.after(append_commands{self.id, {{request_id{7}, {}, {}}}});
  std::vector<appended_command> named;
  SUBCASE("when they are committed") {
    it.after(append_result{peer, term, ours, true, index_t{4}, {}});
    it.process.tell(it.role, net::stored_up_to(it.process, it.newest_write));
    auto told = it.applier.take<apply_entries>();
    REQUIRE(told.size() == 1);
    named = told[0].about.appended;
  }
  SUBCASE("when its tenure ends") {
    it.process.tell(it.role, end_role{});
    auto told = it.server.take<role_ended>();
    REQUIRE(told.size() == 1);
    named = told[0].appended;
  }
  REQUIRE(named.size() == 1);
  CHECK(named[0].id == request_id{7});
  CHECK(named[0].entry == entry_id{term, index_t{4}});
}

TEST_CASE(
  "a follower stores a complete snapshot durably before it acknowledges it") {
  stage it{role_t::follower};
  it.after(piece(far_entry, 0));
  CHECK(it.after(chunk_received{snapshot(far_entry), 1, false, errc::none})
        == "sends install_result;");
  it.after(piece(far_entry, 1));
  CHECK(it.after(chunk_received{snapshot(far_entry), 2, true, errc::none})
        == "sends install_result;stores base;");
  CHECK(it.after_stored() == "sends append_result yes;installs 9@5;");
}

TEST_CASE("a role that has ended returns messages for the next one") {
  stage follower{role_t::follower};
  CHECK(follower.after(timeout_now{peer, term, theirs}) == "ends, next 2;");
  stage candidate{role_t::pre_candidate};
  auto beat = heartbeat{peer, term, theirs, round_t{1}, {}};
  CHECK(candidate.after(beat) == follows);
  for (auto* it : {&follower, &candidate}) {
    CHECK(it->after(beat) == "returns heartbeat;");
    CHECK(it->after(append(last_entry, 1)) == "returns append_entries;");
    CHECK(it->after(vote(false, last_entry)) == "returns request_vote;");
    CHECK(it->after(timeout_now{peer, term, theirs}) == "returns timeout_now;");
    CHECK(it->after(append_commands{self.id, {{request_id{1}, {}, {}}}})
          == "command no_leader;");
    CHECK(it->after(net::stored_up_to(it->process, write_id{1}))
          == "returns log_stored;");
    // The server knows that the role has ended.
    CHECK(it->after(end_role{}) == "");
    CHECK(it->after(beat) == "");
  }
}

TEST_CASE("the answer to a read commits entries that match the leader's") {
  stage it{role_t::follower};
  it.after(append(last_entry, 0));
  CHECK(it.after(commit_known{index_t{2}}) == "releases 2;");
}
