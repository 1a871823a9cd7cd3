#include "fixtures/server_fixture.hpp"

#include <optional>

using namespace caf::raft;
using namespace net;

namespace {

struct leadership_fixture : server_fixture {
  void ask() {
    tell(server, confirm_leadership{request_id{7}, client.as<client_actor>()});
  }

  /// The answer; `nullopt` if there is none yet.
  std::optional<outcome> answer() {
    auto all = client.take<outcome>();
    REQUIRE(all.size() <= 1);
    return all.empty() ? std::nullopt : std::optional{all[0]};
  }

  /// Wins an election and commits the first entry of the term.
  /// @returns The last heartbeat.
  heartbeat lead_with_commit() {
    lead();
    store_all();
    run_for(100ms);
    auto last = sent<heartbeat>(2).back();
    arrive(append_result{member_of(2), last.term, last.tenure, true, index_t{1},
                         entry_id{}});
    sent(2);
    return last;
  }

  /// Member 2 answers a heartbeat.
  void answer_to(const heartbeat& x) {
    arrive(heartbeat_result{member_of(2), x.term, x.tenure, x.round});
  }
};

} // namespace

TEST_CASE("a follower does not confirm that it leads") {
  leadership_fixture it;
  it.begin();
  it.follow(2, 1);
  it.ask();
  auto answer = it.answer();
  REQUIRE(answer);
  CHECK(answer->code == errc::no_leader);
}

TEST_CASE("a quorum confirms a leadership by heartbeats that are newer than "
          "the question") {
  leadership_fixture it;
  it.begin();
  auto before = it.lead_with_commit();
  it.ask();
  auto asked = it.sent<heartbeat>(2);
  REQUIRE(asked.size() == 1);
  CHECK_FALSE(it.answer());
  SUBCASE("an older heartbeat is answered late") {
    it.answer_to(before);
    CHECK_FALSE(it.answer());
  }
  SUBCASE("the heartbeat is answered") {
    it.answer_to(asked[0]);
    auto answer = it.answer();
    REQUIRE(answer);
    CHECK(answer->code == errc::none);
    CHECK(answer->id == request_id{7});
    CHECK(answer->entry.term == before.term);
  }
  SUBCASE("the leadership ends") {
    it.follow(3, before.term.value + 1);
    auto answer = it.answer();
    REQUIRE(answer);
    CHECK(answer->code == errc::no_leader);
  }
  SUBCASE("the member stops") {
    it.tell(it.server, stop_group{1ms, {}});
    it.run_for(1s);
    auto answer = it.answer();
    REQUIRE(answer);
    CHECK(answer->code == errc::no_leader);
  }
}

TEST_CASE(
  "a heartbeat that overtakes the result of a command commits nothing") {
  server_fixture it;
  auto command = it.forward_to_2().proposals.at(0);
  auto stored = entry::make(index_t{1}, term_t{1}, entry_kind::command,
                            command.command);
  it.arrive(
    append_entries{member_of(2), term_t{1}, tenure_id{99}, {}, {}, {stored}});
  it.store_all();
  heartbeat committed{member_of(2), term_t{1}, tenure_id{99}, round_t{2},
                      index_t{1}};
  it.arrive(committed);
  it.arrive(propose_result{
    member_of(2), term_t{1}, {{command.id, errc::none, stored.id()}}});
  CHECK(it.client.all<outcome>().empty());
  it.arrive(committed);
  auto answers = it.client.take<outcome>();
  REQUIRE(answers.size() == 1);
  CHECK(answers[0].code == errc::none);
}
