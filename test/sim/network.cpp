#include "caf/raft/testing/sim_network.hpp"

#include "caf/raft/wire/codec.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <memory>
#include <set>
#include <vector>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

/// What one end of a stream received, and why it ended.
struct heard {
  bytes content;
  std::string end;

  /// Whether the content is a sequence of valid frames.
  bool is_whole() const {
    wire::frame_reader reader{1 << 20};
    reader.feed(content);
    for (;;) {
      auto next = reader.next();
      if (!next)
        return false;
      if (!*next)
        return true;
    }
  }

  /// The rounds of the heartbeats that arrived completely.
  std::vector<uint64_t> rounds() const {
    wire::frame_reader reader{1 << 20};
    reader.feed(content);
    std::vector<uint64_t> result;
    for (;;) {
      auto next = reader.next();
      REQUIRE(next);
      if (!*next)
        return result;
      auto msg = wire::decode_group({server_id{1}, {}}, (*next)->body,
                                    (*next)->owner);
      REQUIRE(msg);
      result.push_back(std::get<heartbeat>(msg->body).round.value);
    }
  }
};

class listening_state {
public:
  using handle = stream_owner;
  static constexpr const char* name = "listening";

  listening_state(caf::scheduled_actor*, std::shared_ptr<heard> to)
    : heard_(std::move(to)) {
    // nop
  }

  handle::behavior_type make_behavior() {
    return {
      [this](const stream_bytes& x) {
        heard_->content.insert(heard_->content.end(), x.content->begin(),
                               x.content->end());
      },
      [this](const stream_ended& x) { heard_->end = x.reason; },
    };
  }

private:
  std::shared_ptr<heard> heard_;
};

/// Member 1 opens a connection to member 2.
struct fixture {
  explicit fixture(uint64_t seed = 1) : rng(seed) {
    net.listen("two:1", two, [this](auto) -> stream_owner {
      return spawn_at<listening_state>(sys.system(), placement::scheduled,
                                       there);
    });
  }

  void open(const std::string& address = "two:1") {
    towards = net.open({one, incarnation_t{1}}, address);
    auto owner = spawn_at<listening_state>(sys.system(), placement::scheduled,
                                           here);
    net.set_owner(sim_network::other(towards), owner);
  }

  void say(uint64_t round) {
    heartbeat msg{{}, term_t{1}, tenure_id{1}, round_t{round}, index_t{}};
    net.send(towards, wire::encode(group_id{1}, msg));
  }

  void run() {
    do {
      while (sys.step(rng))
        ; // nop
      if (auto next = net.next_event()) {
        net.advance_to(*next);
        last_event = next;
      }
    } while (net.next_event() || sys.runnable() > 0);
  }

  const server_id one{1};
  const server_id two{2};
  random_source rng;
  sim_system sys{time_point{1s}};
  sim_network net{rng};
  std::shared_ptr<heard> here = std::make_shared<heard>();
  std::shared_ptr<heard> there = std::make_shared<heard>();
  sim_network::direction_id towards = 0;
  std::optional<time_point> last_event;
};

using rounds = std::vector<uint64_t>;

} // namespace

TEST_CASE("bytes arrive completely and in order, in pieces of any size") {
  fixture f;
  f.net.conditions().split_percent = 70;
  f.open();
  rounds all;
  for (uint64_t i = 1; i <= 50; ++i) {
    f.say(i);
    all.push_back(i);
  }
  CHECK(f.net.underway(f.towards) > 0);
  f.run();
  CHECK(f.there->rounds() == all);
  CHECK(f.net.underway(f.towards) == 0);
}

TEST_CASE("with `repeat_permille` some messages arrive more than once") {
  fixture f;
  f.net.conditions().repeat_permille = 300;
  f.open();
  for (uint64_t i = 1; i <= 200; ++i)
    f.say(i);
  f.run();
  auto heard = f.there->rounds();
  // All messages arrive, some of them twice, also after later ones.
  CHECK(std::set<uint64_t>{heard.begin(), heard.end()}.size() == 200);
  CHECK(heard.size() > 220);
  CHECK(!std::is_sorted(heard.begin(), heard.end()));
}

TEST_CASE("forwarded commands are not repeated") {
  fixture f;
  f.net.conditions().repeat_permille = 1000;
  f.open();
  for (auto i = 0; i < 20; ++i)
    f.net.send(f.towards, wire::encode(group_id{1}, propose{}));
  f.run();
  wire::frame_reader reader{1 << 20};
  reader.feed(f.there->content);
  size_t count = 0;
  for (auto next = reader.next(); next && *next; next = reader.next())
    ++count;
  CHECK(count == 20);
}

TEST_CASE("a connection to an address without a listener is refused") {
  fixture f;
  f.open("three:1");
  f.say(1);
  f.run();
  CHECK(f.here->end == "connection refused");
}

TEST_CASE("bytes that were sent before the end arrive before it") {
  fixture f;
  f.open();
  f.say(1);
  f.net.close(f.towards);
  f.say(2);
  f.run();
  CHECK(f.there->rounds() == rounds{1});
  CHECK(f.there->end == "closed by the other side");
  CHECK(f.here->end == "closed");
}

TEST_CASE("a cut holds bytes back in one direction until it is mended") {
  fixture f;
  f.open();
  f.run();
  f.net.cut(f.one, f.two);
  f.say(1);
  f.run();
  CHECK(f.there->rounds().empty());
  f.net.mend_all();
  f.say(2);
  f.run();
  CHECK(f.there->rounds() == rounds{1, 2});
  f.net.cut(f.two, f.one);
  f.say(3);
  f.run();
  CHECK(f.there->rounds() == rounds{1, 2, 3});
}

TEST_CASE("a broken connection loses everything after a random byte") {
  size_t arrived = 0;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    fixture f{seed};
    f.open();
    f.run();
    for (uint64_t i = 1; i <= 5; ++i)
      f.say(i);
    f.net.break_connections(f.one, f.two);
    f.run();
    CHECK(f.here->end == "the connection broke");
    CHECK(f.there->end == "the connection broke");
    arrived += f.there->rounds().size();
  }
  CHECK(arrived > 0);
  CHECK(arrived < 100);
}

TEST_CASE("lost bytes arrive late, and so does everything after them") {
  fixture f;
  f.net.conditions().loss_permille = 1000;
  f.net.conditions().resend_after = 1s;
  f.open();
  f.say(1);
  f.net.conditions().loss_permille = 0;
  f.say(2);
  CHECK(*f.net.next_event() > time_point{1s});
  f.run();
  CHECK(f.there->rounds() == rounds{1, 2});
}

TEST_CASE("a link can be slow in one direction") {
  fixture f;
  f.open();
  f.run();
  f.net.slow_down(f.two, f.one, 5s);
  f.say(1);
  CHECK(*f.net.next_event() < time_point{2s});
  f.run();
  f.net.slow_down(f.two, f.one, {});
  f.net.slow_down(f.one, f.two, 5s);
  f.say(2);
  CHECK(*f.net.next_event() > time_point{5s});
  f.run();
  CHECK(f.there->rounds() == rounds{1, 2});
}

TEST_CASE("at a limited rate a message waits for those before it") {
  fixture f;
  f.open();
  f.run();
  auto size = [&] {
    f.say(1);
    return f.net.underway(f.towards);
  }();
  f.run();
  f.net.limit_rate(f.one, f.two, size);
  auto before = f.net.bytes_carried(f.one, f.two);
  auto start = *f.last_event;
  for (uint64_t i = 2; i <= 4; ++i)
    f.say(i);
  f.run();
  CHECK(f.there->rounds() == rounds{1, 2, 3, 4});
  CHECK(f.net.bytes_carried(f.one, f.two) - before == 3 * size);
  CHECK(f.net.bytes_carried(f.two, f.one) == 0);
  // Each message takes a second, whatever the latency.
  CHECK(*f.last_event - start >= 3s);
  CHECK(*f.last_event - start < 3100ms);
}

TEST_CASE("at a limited rate a large message arrives piece by piece") {
  fixture f;
  f.net.conditions().split_percent = 0;
  f.open();
  f.run();
  f.net.conditions().bytes_per_second = 1000;
  f.net.send_bytes(f.towards, bytes(500));
  f.net.advance_to(*f.last_event + 250ms);
  while (f.sys.step(f.rng))
    ; // nop
  CHECK(f.there->content.size() > 200);
  CHECK(f.there->content.size() < 300);
  f.run();
  CHECK(f.there->content.size() == 500);
}

TEST_CASE("a cut does not make a link faster") {
  fixture f;
  f.open();
  f.run();
  f.net.conditions().bytes_per_second = 1000;
  f.net.cut(f.one, f.two);
  f.net.send_bytes(f.towards, bytes(2000));
  f.run();
  f.net.advance_to(*f.last_event + 1h);
  auto mended = *f.last_event + 1h;
  f.net.mend_all();
  f.run();
  CHECK(f.there->content.size() == 2000);
  CHECK(*f.last_event - mended >= 2s);
}

TEST_CASE("an abandoned connection is overtaken by the next one") {
  fixture f;
  f.open();
  f.run();
  f.say(1);
  f.net.abandon_connections(f.one, f.two, 1s);
  f.say(2);
  f.open();
  f.say(3);
  f.run();
  CHECK(f.here->end == "the connection timed out");
  CHECK(f.there->end == "connection reset by peer");
  // The message on the abandoned connection arrives last.
  CHECK(f.there->rounds() == rounds{3, 1});
}

TEST_CASE("garbled bytes make the rest of a stream unreadable") {
  fixture f;
  f.open();
  f.run();
  SUBCASE("with a message under way") {
    f.say(1);
    f.net.garble(f.one, f.two);
    f.say(2);
  }
  SUBCASE("with nothing under way") {
    f.net.garble(f.one, f.two);
    f.say(2);
  }
  f.run();
  CHECK(!f.there->is_whole());
}

TEST_CASE("the end of a process is noticed after everything that it had sent") {
  fixture f;
  f.open();
  f.run();
  f.say(1);
  f.net.detach(f.one, false);
  f.say(2);
  f.run();
  CHECK(f.there->rounds() == rounds{1});
  CHECK(f.there->end == "connection reset by peer");
  CHECK(f.here->end.empty());
}

TEST_CASE("a machine that lost power resets its connections when it is back") {
  fixture f;
  f.open();
  f.run();
  f.net.detach(f.two, true);
  f.say(1);
  f.run();
  CHECK(f.here->end.empty());
  f.net.reset_silent(f.two);
  f.run();
  CHECK(f.here->end == "connection reset by peer");
}

TEST_CASE("messages that are held arrive one by one, in any order") {
  fixture f;
  f.net.hold_messages();
  f.open();
  f.run();
  for (uint64_t i = 1; i <= 4; ++i)
    f.say(i);
  f.net.close(f.towards);
  f.run();
  REQUIRE(f.net.waiting().size() == 4);
  CHECK(f.net.waiting()[0].to == f.two);
  CHECK(f.there->end.empty());
  f.net.deliver(3);
  f.net.deliver(1);
  f.net.drop(2);
  f.run();
  CHECK(f.there->rounds() == rounds{3, 1});
  CHECK(f.there->end.empty());
  f.net.deliver(4);
  f.run();
  CHECK(f.there->rounds() == rounds{3, 1, 4});
  CHECK(f.there->end == "closed by the other side");
}
