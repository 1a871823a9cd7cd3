#include "caf/raft/core/term_check.hpp"

#include "caf/raft/core/messages.hpp"
#include "core/fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

constexpr auto deliver = term_verdict::deliver;
constexpr auto drop = term_verdict::drop;
constexpr auto refuse = term_verdict::refuse;
constexpr auto newer = term_verdict::newer_term;

constexpr tenure_id ours{77};
constexpr tenure_id theirs{78};

/// A message of each kind in this term. Answers belong to the tenure `to`.
std::vector<message> messages_of(term_t term, tenure_id to = ours) {
  auto from = member_sender(2);
  return {
    request_vote{
      .from = from, .term = term, .tenure = theirs, .last = at(3, 1)},
    request_vote{.from = from,
                 .term = term,
                 .tenure = theirs,
                 .transfer = true,
                 .last = at(3, 1)},
    request_vote{.from = from,
                 .term = term,
                 .tenure = theirs,
                 .pre_vote = true,
                 .last = at(3, 1)},
    vote_result{.from = from, .term = term, .tenure = to},
    vote_result{.from = from, .term = term, .tenure = to, .granted = true},
    vote_result{.from = from, .term = term, .tenure = to, .pre_vote = true},
    append_entries{from, term, theirs, at(3, 1), index_t{3}, {}},
    append_result{from, term, to, true, index_t{3}, {}},
    heartbeat{from, term, theirs, round_t{1}, index_t{3}},
    heartbeat_result{from, term, to, round_t{1}},
    commit_notice{from, term, theirs, index_t{3}},
    timeout_now{from, term, theirs},
    caf::raft::propose{
      from, term, {{request_id{8}, 1s, {}}, {request_id{9}, 1s, {}}}},
    propose_result{from, term, {}},
    read_index{from, term, request_id{7}},
    read_index_result{
      .from = from, .term = term, .id = request_id{7}, .code = errc::none},
    request_transfer{from, term, request_id{7}, server_id{3}},
    transfer_result{from, term, request_id{7}, errc::none, server_id{3}},
    shutdown_notice{from, term},
    shutdown_notice_result{from, term},
    request_change{from, term, request_id{7}, {}},
    change_result{
      .from = from, .term = term, .id = request_id{7}, .code = errc::none},
    removal_notice{from, term, index_t{5}},
  };
}

/// Checks the verdicts on these messages, in this order, for a member in term
/// 5.
void check_verdict(term_t term, tenure_id to, bool leader_is_alive,
                   const std::vector<term_verdict>& expected) {
  auto all = messages_of(term, to);
  REQUIRE(all.size() == expected.size());
  for (size_t i = 0; i < all.size(); ++i) {
    CAPTURE(i);
    CAPTURE(name_of(all[i]));
    CHECK(is_name_of_message(name_of(all[i])));
    CHECK_FALSE(is_name_of_message(name_of(all[i]) + std::string{"s"}));
    CHECK(check_term(term_t{5}, ours, all[i], leader_is_alive) == expected[i]);
  }
}

vote_result granted_pre_vote(uint64_t term, tenure_id to) {
  return {member_sender(2), term_t{term}, to, true, true};
}

} // namespace

TEST_CASE("each message has the name of its type") {
  auto all = messages_of(term_t{5});
  all.emplace_back(install_snapshot{});
  all.emplace_back(install_result{});
  for (auto& msg : all) {
    auto type = std::visit(
      []<class T>(const T&) { return doctest::toString<T>(); }, msg);
    CHECK(type.c_str() == std::string{"caf::raft::"} + name_of(msg));
  }
}

TEST_CASE(
  "messages of an older term are refused or dropped, except settled requests") {
  std::vector<term_verdict> expected{
    refuse,  refuse,  refuse,  // request_vote
    drop,    drop,    deliver, // vote_result
    refuse,  drop,             // append_entries
    refuse,  drop,             // heartbeat
    drop,    drop,             // commit_notice, timeout_now
    refuse,  deliver,          // propose
    refuse,  deliver,          // read_index
    refuse,  deliver,          // request_transfer
    deliver, deliver,          // shutdown_notice
    refuse,  deliver,          // request_change
    deliver,                   // removal_notice
  };
  for (auto alive : {false, true}) {
    check_verdict(term_t{4}, ours, alive, expected);
    check_verdict(term_t{1}, ours, alive, expected);
  }
}

TEST_CASE("messages of the current term are delivered") {
  std::vector<term_verdict> expected(23, deliver);
  for (auto alive : {false, true})
    check_verdict(term_t{5}, ours, alive, expected);
}

TEST_CASE("answers to another tenure are dropped") {
  check_verdict(term_t{5}, theirs, false,
                {deliver, deliver, deliver, // request_vote
                 drop,    drop,    drop,    // vote_result
                 deliver, drop,             // append_entries
                 deliver, drop,             // heartbeat
                 deliver, deliver,          // commit_notice, timeout_now
                 deliver, deliver,          // propose
                 deliver, deliver,          // read_index
                 deliver, deliver,          // request_transfer
                 deliver, deliver,          // shutdown_notice
                 deliver, deliver,          // request_change
                 deliver});                 // removal_notice
  // A refused pre-vote carries the voter's own term, which may be older.
  check_verdict(term_t{4}, theirs, false,
                {refuse,  refuse,  refuse, drop,    drop,   drop,
                 refuse,  drop,    refuse, drop,    drop,   drop,
                 refuse,  deliver, refuse, deliver, refuse, deliver,
                 deliver, deliver, refuse, deliver, deliver});
}

TEST_CASE("a message of a newer term ends the current role, §3.3") {
  std::vector<term_verdict> expected{newer, newer, deliver};
  expected.resize(23, newer);
  check_verdict(term_t{6}, ours, false, expected);
  check_verdict(term_t{9}, theirs, false, expected);
}

TEST_CASE("a vote request does not disturb a live leader, §4.2.3") {
  std::vector<term_verdict> expected{refuse, newer, deliver};
  expected.resize(23, newer);
  check_verdict(term_t{6}, ours, true, expected);
}

TEST_CASE(
  "a granted pre-vote counts for the next term and our tenure only, §9.6") {
  for (auto alive : {false, true}) {
    auto pass = [&](uint64_t term, tenure_id to) {
      return check_term(term_t{5}, ours, granted_pre_vote(term, to), alive);
    };
    CHECK(pass(6, ours) == deliver);
    CHECK(pass(6, theirs) == drop);
    // No server has entered that term, so it never ends our role.
    CHECK(pass(7, ours) == drop);
    CHECK(pass(9, theirs) == drop);
    CHECK(pass(5, ours) == drop);
    CHECK(pass(4, ours) == drop);
  }
}

TEST_CASE("a late vote of an older term is ignored") {
  // Votes of term 4 must not elect a candidate in term 5.
  vote_result late{.from = member_sender(2),
                   .term = term_t{4},
                   .tenure = ours,
                   .granted = true};
  CHECK(check_term(term_t{5}, ours, late, false) == drop);
}

TEST_CASE("the answer to a refused request only carries the current term") {
  for (auto& msg : messages_of(term_t{4})) {
    CAPTURE(name_of(msg));
    auto answer = answer_stale(member_sender(1), term_t{5}, msg);
    auto refused = check_term(term_t{5}, ours, msg, false) == refuse;
    REQUIRE(answer.has_value() == refused);
    if (!answer)
      continue;
    CHECK(sender_of(*answer) == member_sender(1));
    CHECK(term_of(*answer) == term_t{5});
    // It makes the sender leave its term.
    CHECK(check_term(term_t{4}, theirs, *answer, true) == newer);
  }
}

TEST_CASE("a refused request gets the negative answer of its kind") {
  auto self = member_sender(1);
  auto from = member_sender(2);
  auto told = [&](const message& msg) {
    return *answer_stale(self, term_t{5}, msg);
  };
  for (auto pre_vote : {false, true})
    CHECK(std::get<vote_result>(told(request_vote{.from = from,
                                                  .term = term_t{4},
                                                  .tenure = theirs,
                                                  .pre_vote = pre_vote}))
          == vote_result{self, term_t{5}, theirs, pre_vote, false,
                         vote_refusal::newer_term});
  // A live leader is the reason for a request of a newer term.
  CHECK(std::get<vote_result>(
          told(request_vote{.from = from, .term = term_t{6}, .tenure = theirs}))
          .reason
        == vote_refusal::has_leader);
  CHECK(std::get<append_result>(told(append_entries{
          .from = from, .term = term_t{4}, .tenure = theirs, .prev = at(3, 1)}))
        == append_result{self, term_t{5}, theirs, false, index_t{3}, {}});
  CHECK(std::get<heartbeat_result>(
          told(heartbeat{from, term_t{4}, theirs, round_t{6}, {}}))
        == heartbeat_result{self, term_t{5}, theirs, round_t{6}});
  CHECK(std::get<read_index_result>(
          told(read_index{from, term_t{4}, request_id{7}}))
        == read_index_result{.from = self,
                             .term = term_t{5},
                             .id = request_id{7},
                             .code = errc::no_leader});
  auto results
    = std::get<propose_result>(
        told(caf::raft::propose{
          from, term_t{4}, {{request_id{8}, 1s, {}}, {request_id{9}, 1s, {}}}}))
        .results;
  CHECK(results
        == std::vector<proposal_result>{{request_id{8}, errc::no_leader, {}},
                                        {request_id{9}, errc::no_leader, {}}});
}

TEST_CASE("a candidate drops the refusal of a voter in an older term") {
  // The candidate is in term 6, the voter in term 5.
  request_vote msg{
    .from = member_sender(2), .term = term_t{6}, .tenure = theirs};
  auto answer = answer_stale(member_sender(1), term_t{5}, msg);
  CHECK(check_term(term_t{6}, theirs, *answer, false) == drop);
}
