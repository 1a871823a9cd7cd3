#include "caf/raft/core/membership.hpp"

#include "core/fixture.hpp"
#include "core/open_requests_fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

constexpr server_id third{3};

/// Client 1 has a change or a transfer, which is sent to the other member.
struct sent_control_request : requests_fixture {
  request_id id;

  explicit sent_control_request(open_kind kind, server_id successor = {},
                                bool wait_for_voters = false) {
    open.leader_is({other, term_t{1}});
    open.add({.kind = kind,
              .client = 1,
              .deadline = deadline,
              .details = std::make_unique<control_request>(control_request{
                .wait_for_voters = wait_for_voters, .successor = successor})});
    id = send();
    REQUIRE(id);
  }

  request_id send() {
    auto taken = open.take_control_requests({other, term_t{1}});
    return taken.empty() ? request_id{} : taken[0].first;
  }

  void append_change(entry_id entry) {
    change_result answer;
    answer.id = id;
    answer.entry = entry;
    open.decided(answer);
  }

  void commit(entry_id entry) {
    open.committed({entry.index, std::make_shared<configuration>()}, {entry});
  }

  errc code() {
    auto end = only_end();
    REQUIRE(end.has_value());
    return end->code;
  }
};

} // namespace

TEST_CASE("a change is done when its entry is committed") {
  sent_control_request x{open_kind::change};
  SUBCASE("after the answer of the leader") {
    x.append_change(at(1, 1));
    CHECK(x.ended().empty());
    x.commit(at(1, 1));
  }
  SUBCASE("before it") {
    x.commit(at(1, 1));
    CHECK(x.apply({at(1, 1)}).empty());
    x.append_change(at(1, 1));
  }
  CHECK(x.code() == errc::none);
}

TEST_CASE("a change without an entry is not judged by outdated members") {
  sent_control_request x{open_kind::change, {}, true};
  x.commit(at(1, 1));
  change_result answer;
  answer.id = x.id;
  answer.newest = index_t{5};
  x.open.decided(answer);
  CHECK(x.ended().empty());
  x.commit(at(5, 1));
  CHECK(x.code() == errc::none);
}

TEST_CASE(
  "a change that ends in its joint configuration has an unknown outcome") {
  sent_control_request x{open_kind::change};
  x.append_change(at(1, 1));
  auto joint = std::make_shared<configuration>();
  joint->outgoing = {third};
  x.open.committed({index_t{1}, joint}, {at(1, 1)});
  SUBCASE("at its deadline") {
    CHECK(x.expire(5s).at(0).code == errc::outcome_unknown);
  }
  SUBCASE("when its member stops") {
    x.open.close();
    CHECK(x.code() == errc::outcome_unknown);
  }
}

TEST_CASE("a member that hears of its removal knows that its change is done") {
  sent_control_request x{open_kind::change};
  x.append_change(at(1, 1));
  auto joint = std::make_shared<configuration>(conf({2, 3}, {1, 2, 3}));
  joint->removed = {server_id{1}};
  x.open.committed({index_t{1}, joint}, {at(1, 1)});
  x.open.removed(index_t{7});
  auto ended = x.open.take_ended();
  REQUIRE(ended.size() == 1);
  CHECK(ended[0].code == errc::none);
  CHECK(ended[0].members.value->members.size() == 2);
  // Otherwise `only_at` would let a client put this list back over later changes.
  CHECK(ended[0].members.index == index_t{1});
}

TEST_CASE("a change whose entry was replaced is sent again") {
  sent_control_request x{open_kind::change};
  x.append_change(at(1, 1));
  CHECK(x.apply({at(1, 2)}).empty());
  CHECK(x.send() > x.id);
}

TEST_CASE("a change whose entry is skipped by a snapshot has an unknown "
          "outcome") {
  sent_control_request x{open_kind::change};
  SUBCASE("after the answer of the leader") {
    x.append_change(at(4, 1));
    x.open.applied(index_t{8}, {});
  }
  SUBCASE("before it") {
    x.open.applied(index_t{8}, {});
    x.append_change(at(4, 1));
  }
  CHECK(x.code() == errc::outcome_unknown);
}

TEST_CASE("a transfer is done when the successor leads") {
  sent_control_request x{open_kind::transfer};
  x.open.decided(transfer_result{{}, term_t{1}, x.id, errc::none, third});
  x.open.role_ended();
  CHECK(x.open.delays_stop());
  x.open.leader_is({other, term_t{2}});
  CHECK_FALSE(x.open.delays_stop());
  CHECK(x.ended().empty());
  x.open.leader_is({third, term_t{3}});
  CHECK(x.code() == errc::none);
}

TEST_CASE("late heartbeats of the successor do not end a transfer") {
  sent_control_request x{open_kind::transfer, third};
  SUBCASE("it has no answer yet") {
  }
  SUBCASE("it waits again") {
    x.open.refused_up_to({other, term_t{1}});
  }
  x.open.leader_is({third, term_t{2}});
  CHECK(x.ended().empty());
}

TEST_CASE("a transfer to the leader is done when that member says so") {
  // The second code is that of 0.3.0.
  for (auto code : {errc::none, errc::rejected}) {
    sent_control_request x{open_kind::transfer, other};
    CHECK(x.ended().empty());
    x.open.decided(transfer_result{{other, {}}, term_t{1}, x.id, code, other});
    CHECK(x.code() == errc::none);
  }
}

TEST_CASE("changes and transfers are sent again only if they had no effect") {
  for (auto kind : {open_kind::change, open_kind::transfer}) {
    sent_control_request lost{kind};
    lost.open.connection_lost(other);
    CHECK(lost.code() == errc::outcome_unknown);
    sent_control_request refused{kind, third};
    refused.open.refused_up_to({other, term_t{1}});
    CHECK(refused.send() > refused.id);
  }
}

TEST_CASE("a transfer to anybody is not repeated at the next leader") {
  sent_control_request refused{open_kind::transfer};
  refused.open.decided(
    transfer_result{{}, term_t{1}, refused.id, errc::no_leader, {}});
  CHECK(refused.code() == errc::no_leader);
  sent_control_request unanswered{open_kind::transfer};
  unanswered.open.refused_up_to({other, term_t{1}});
  CHECK(unanswered.code() == errc::no_leader);
}

TEST_CASE("an answer of another kind matches no request") {
  sent_control_request x{open_kind::transfer};
  x.append_change(at(1, 1));
  CHECK(!x.appended(x.id, errc::no_space, {}));
  CHECK(x.expire(5s) == endings{{1, errc::outcome_unknown, {}, ""}});
}

TEST_CASE("control requests do not count as open requests") {
  settings cfg;
  cfg.max_open_requests = 1;
  requests_fixture x{cfg};
  CHECK(x.add(open_kind::who_leads, 1) == errc::none);
  CHECK_FALSE(x.open.oldest());
  CHECK_FALSE(x.open.delays_stop());
  CHECK(x.command(2) == errc::none);
  CHECK(x.add(open_kind::still_leads, 3) == errc::none);
  CHECK(x.open.size() == 1);
}
