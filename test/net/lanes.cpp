// The lanes of a connection: what overtakes what, and its parts and marks.

#include "caf/raft/core/messages.hpp"
#include "fixtures/net_links.hpp"

#include <map>
#include <random>
#include <vector>

using namespace caf::raft;
using namespace net;

namespace {

/// A message of any size that the test recognizes by its number.
wire::frame_ptr numbered(uint64_t number, size_t size = 0) {
  bytes content(size, static_cast<std::byte>(number));
  return wire::encode(group_id{1},
                      propose{{}, term_t{number}, {{{}, {}, content}}});
}

struct open_connection : connection {
  open_connection() {
    shake_hands();
  }

  std::vector<uint64_t> arrived() const {
    std::vector<uint64_t> result;
    for (auto& x : accepter.messages())
      result.push_back(core::term_of(x.body).value);
    return result;
  }

  std::string complaint_about(const wire::frame_ptr& frame) {
    accepter.hear(frame->view());
    REQUIRE(accepter.downs().size() == 1);
    return accepter.downs()[0].reason;
  }
};

wire::frame_ptr part_on(lane by, const wire::frame_ptr& content) {
  return wire::make_frame(wire::frame_type::part, static_cast<uint64_t>(by),
                          content->view());
}

} // namespace

TEST_CASE("each message has the lane that keeps its meaning") {
  std::vector<std::pair<lane, std::vector<message>>> table{
    {lane::urgent,
     {request_vote{}, vote_result{}, heartbeat{}, heartbeat_result{}}},
    {lane::small,
     {append_result{}, commit_notice{}, timeout_now{}, propose_result{},
      read_index{}, read_index_result{}, request_transfer{}, transfer_result{},
      shutdown_notice{}, install_result{}, request_change{}, change_result{}}},
    {lane::entries,
     {append_entries{}, propose{}, shutdown_notice_result{}, removal_notice{}}},
    {lane::chunks, {install_snapshot{}}},
  };
  size_t count = 0;
  for (auto& row : table)
    for (auto& x : row.second) {
      CAPTURE(std::string{core::name_of(x)});
      CHECK(core::lane_of(x) == row.first);
      ++count;
    }
  CHECK(count == std::variant_size_v<message>);
}

TEST_CASE_FIXTURE(open_connection,
                  "urgent and small frames overtake a large one") {
  opener.send(numbered(1, 100'000), lane::entries);
  opener.send(numbered(2), lane::entries);
  opener.send(numbered(3), lane::small);
  opener.send(numbered(4), lane::urgent);
  CHECK(opener.stream->written.size() < 10'000);
  exchange();
  CHECK(arrived() == std::vector<uint64_t>{4});
  exchange_until_quiet();
  CHECK(arrived() == std::vector<uint64_t>{4, 3, 1, 2});
}

TEST_CASE_FIXTURE(open_connection,
                  "a frame that expires is dropped unless it has begun") {
  auto send_for = [&](timespan time, uint64_t number) {
    opener.tell(send_frame{.frame = numbered(number, 100'000),
                           .by = lane::entries,
                           .expires = opener.process.sys.now() + time});
  };
  using std::chrono::seconds;
  exchange_until_quiet();
  opener.send(numbered(1), lane::entries);
  exchange_until_quiet();
  send_for(seconds(1), 2);
  send_for(seconds(1), 3);
  send_for(seconds(3), 4);
  send_for(seconds(1), 5);
  opener.process.run_for(seconds(2));
  exchange_until_quiet();
  CHECK(arrived() == std::vector<uint64_t>{1, 2, 4});
  // Nothing counts as waiting, for which the connection would have less patience.
  opener.process.run_for(2 * outgoing_connection::patience);
  CHECK(opener.downs().empty());
}

TEST_CASE_FIXTURE(open_connection, "entries and chunks take turns") {
  auto busy = lane::entries;
  auto other = lane::chunks;
  SUBCASE("beside many chunks") {
    std::swap(busy, other);
  }
  SUBCASE("beside many entries") {
  }
  opener.send(numbered(1, 200'000), busy);
  opener.send(numbered(2, 50'000), other);
  exchange_until_quiet();
  CHECK(arrived() == std::vector<uint64_t>{2, 1});
}

TEST_CASE("frames arrive once and whole, and only faster lanes overtake") {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    std::mt19937_64 rng{seed};
    open_connection both;
    std::map<uint64_t, std::pair<lane, size_t>> missing;
    for (uint64_t i = 1; i <= 100; ++i) {
      auto by = static_cast<lane>(rng() % lane_count);
      auto size = rng() % (size_t{2} << rng() % 16);
      missing[i] = {by, size};
      both.opener.send(numbered(i, size), by);
      if (rng() % 16 == 0)
        both.exchange(100 + rng() % 5000);
    }
    // Frames that still wait at the end are written, too.
    if (seed % 2 == 0)
      both.opener.tell(stop{});
    both.exchange_until_quiet();
    for (auto& x : both.accepter.messages()) {
      auto& msg = std::get<propose>(x.body);
      auto sent = missing.find(msg.term.value);
      REQUIRE(sent != missing.end());
      auto by = sent->second.first;
      CHECK(msg.proposals.at(0).command
            == bytes(sent->second.second, static_cast<std::byte>(sent->first)));
      CHECK(std::all_of(missing.begin(), sent, [by](auto& passed) {
        return passed.second.first > by
               || (passed.second.first == lane::entries && by == lane::chunks);
      }));
      missing.erase(sent);
    }
    CHECK(missing.empty());
  }
}

TEST_CASE_FIXTURE(open_connection,
                  "a connection without reports ends, but not a slow one") {
  opener.send(numbered(1, 1 << 20), lane::entries);
  for (int i = 0; i < 3; ++i) {
    exchange();
    opener.process.run_for(outgoing_connection::patience);
    CHECK(opener.downs().empty());
  }
  // Heartbeats must not keep a connection whose entries get nowhere.
  opener.send(numbered(2), lane::urgent);
  opener.process.run_for(outgoing_connection::patience);
  CHECK(opener.downs().at(0).reason.starts_with("peer is not reading: "));
}

TEST_CASE_FIXTURE(open_connection,
                  "a connection that leads nowhere ends without any load") {
  for (int i = 0; i < 3; ++i) {
    exchange();
    opener.process.run_for(2 * outgoing_connection::patience);
    CHECK(opener.downs().empty());
  }
  opener.process.run_for(outgoing_connection::patience);
  CHECK(opener.downs().size() == 1);
}

TEST_CASE_FIXTURE(open_connection, "a malformed part ends the connection") {
  SUBCASE("on the urgent lane") {
    CHECK(complaint_about(part_on(lane::urgent, numbered(1)))
            .ends_with("unknown lane"));
  }
  SUBCASE("on an unknown lane") {
    CHECK(complaint_about(part_on(lane{lane_count}, numbered(1)))
            .ends_with("unknown lane"));
  }
  SUBCASE("within a part") {
    auto inner = part_on(lane::small, numbered(1));
    CHECK(complaint_about(part_on(lane::small, inner))
            .ends_with("a part within a part"));
  }
  SUBCASE("that begins no frame") {
    auto part = wire::make_frame(wire::frame_type::part, 1, bytes(16));
    CHECK(complaint_about(part).ends_with("does not speak this protocol"));
  }
  CHECK(arrived().empty());
}

TEST_CASE("parts cannot make a frame above the size that the welcome states") {
  connection both;
  auto answer = welcome_of_2();
  answer.max_body_size = 50'000;
  both.shake_hands(answer);
  both.opener.send(numbered(1, 50'000));
  both.exchange();
  CHECK(
    both.accepter.downs().at(0).reason.ends_with("above the limit of 50000"));
}

TEST_CASE_FIXTURE(open_connection,
                  "a report of a mark that was not sent ends the connection") {
  opener.send(numbered(1));
  opener.hear(wire::make_frame(wire::frame_type::mark, 8)->view());
  CHECK(opener.downs().size() == 1);
}

TEST_CASE_FIXTURE(open_connection,
                  "a sender that reads no reports is disconnected") {
  accepter.stream->stuck = 2 << 20;
  CHECK(complaint_about(wire::make_frame(wire::frame_type::mark, 0))
        == "the peer is not reading");
}
