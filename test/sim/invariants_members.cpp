// The invariants for clients' commands, learners, and members that stop.

#include "caf/raft/detail/crc32c.hpp"
#include "fixtures/invariants_fixture.hpp"

using namespace watched;

TEST_CASE(
  "a command that is committed more often than it was submitted is detected") {
  fixture f;
  f.submit();
  f.submit("y");
  f.append(0, {command(1, 1), command(2, 1, "y"), command(3, 1)});
  f.sync(0);
  f.apply(0, 1);
  f.apply(0, 2, "y");
  SUBCASE("once") {
    f.apply(0, 3);
    CHECK(f.complains_of("committed 2 times, but was submitted 1 times"));
  }
  SUBCASE("as often as it was submitted") {
    f.submit();
    f.apply(0, 3);
    CHECK(!f.rules.violation());
  }
}

TEST_CASE("a command that is committed although its client was told otherwise "
          "is detected") {
  fixture f;
  f.submit();
  f.append(0, {command(1, 1)});
  f.sync(0);
  SUBCASE("after the answer") {
    f.rules.on_not_done(one, as_bytes("x"));
    CHECK(!f.rules.violation());
    f.apply(0, 1);
  }
  SUBCASE("before the answer") {
    f.apply(0, 1);
    CHECK(!f.rules.violation());
    f.rules.on_not_done(one, as_bytes("x"));
  }
  CHECK(f.complains_of("its client was told that it is not done"));
}

TEST_CASE("a command is not taken for another with the same checksum") {
  const auto* refused = "vrsvxkqp";
  const auto* unknown = "edknxurb";
  REQUIRE(crc32c(0, as_bytes(refused)) == crc32c(0, as_bytes(unknown)));
  fixture f;
  f.submit(refused);
  f.rules.on_not_done(one, as_bytes(refused));
  f.append(0, {command(1, 1, unknown)});
  f.sync(0);
  f.apply(0, 1, unknown);
  CHECK(!f.rules.violation());
}

namespace {

/// A configuration of the members 1 to 3.
entry with_voters(uint64_t index, std::vector<server_id> voters) {
  configuration conf;
  for (uint64_t id : {1, 2, 3})
    conf.members.push_back({server_id{id}, "host:1", incarnation_t{id}});
  conf.voters = std::move(voters);
  return entry::make(index_t{index}, term_t{1},
                     std::make_shared<const configuration>(conf),
                     as_bytes("1"));
}

/// Member 2 was a voter, but is a learner now.
struct with_demoted_member : fixture {
  with_demoted_member() {
    for (auto member : {0, 1}) {
      append(member, {with_voters(1, {server_id{1}, server_id{2}})});
      sync(member);
    }
    append(1, {with_voters(2, {server_id{1}, server_id{3}})});
  }

  void ask_2(uint64_t candidate) {
    rules.on_sent(server_id{2}, {one, request_vote{.from = from(candidate),
                                                   .term = term_t{2},
                                                   .pre_vote = true}});
  }
};

} // namespace

TEST_CASE("a learner that campaigns is detected") {
  with_demoted_member f;
  request_vote asks{.from = from(2), .term = term_t{2}, .pre_vote = true};
  SUBCASE("without a reason") {
    f.send(asks);
    CHECK(f.complains_of("member 2 campaigns, but is not a voter"));
  }
  SUBCASE("unless a voter lacks that configuration and asks for its vote") {
    f.ask_2(3);
    f.send(asks);
    CHECK(!f.rules.violation());
  }
}

TEST_CASE("a learner that has never been a voter must not campaign") {
  fixture f;
  f.append(1, {with_voters(1, {server_id{1}})});
  f.rules.on_sent(
    server_id{2},
    {one, request_vote{.from = from(1), .term = term_t{2}, .pre_vote = true}});
  f.send(request_vote{.from = from(2), .term = term_t{2}, .pre_vote = true});
  CHECK(f.complains_of("member 2 campaigns, but is not a voter"));
}

TEST_CASE("a false shutdown notice is detected") {
  fixture f;
  f.promise(0, 3, 1);
  shutdown_notice msg{from(1), term_t{3}};
  SUBCASE("its term is not durable") {
    f.send(msg);
    CHECK(f.complains_of(
      "sends a shutdown notice in term 3 before that term is durable"));
  }
  SUBCASE("its sender leads that term later") {
    f.sync(0);
    f.send(msg);
    CHECK(!f.rules.violation());
    f.send(heartbeat{.from = from(1), .term = term_t{3}});
    CHECK(f.complains_of(
      "member 1 leads term 3, in which it sent a shutdown notice"));
  }
}

TEST_CASE("a leader that goes must wake all members that it has not removed") {
  auto allows = [](const message& last) {
    fixture f;
    for (auto& x : {message{heartbeat{
                      .from = from(1), .term = term_t{1}, .sleeps = true}},
                    last, message{shutdown_notice{from(1), term_t{1}}}})
      f.rules.check_sleep(1, server_id{2}, {one, x});
    return !f.complains_of("left member 2 asleep");
  };
  auto with = [](const entry& x) {
    append_entries result{};
    result.entries = {x};
    return result;
  };
  CHECK(allows(heartbeat{}));
  CHECK(allows(removal_notice{}));
  CHECK(allows(with(with_voters(1, {server_id{1}}))));
  CHECK(!allows(with(command(1, 1))));
  CHECK(!allows(install_snapshot{}));
}
