#include "core/open_requests_fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

constexpr size_t large = 32 << 10;

/// A member that leads, and commands whose first byte names their client.
struct line {
  settings cfg;
  open_requests open{this_member, cfg, 1};
  uint64_t last = 0;
  time_point now = t0;

  /// Huge commands that are done at once make room for all others.
  line() {
    at(t0);
    for (int i = 0; i < 7; ++i)
      add('W', 40 * large);
    for (auto next = take(); !next.empty(); next = take())
      finish(next);
  }

  void at(time_point when) {
    now = when;
    open.time_is(when);
  }

  void add(char client, size_t size, uint64_t source) {
    auto text = std::string(size, client);
    open.add({open_kind::command, static_cast<size_t>(client), t0 + 1h,
              to_bytes(text), source});
    REQUIRE(open.take_ended().empty());
  }

  void add(char client, size_t size) {
    add(client, size, static_cast<uint64_t>(client));
  }

  std::vector<proposal> take() {
    return open.take_commands({this_member, term_t{1}}, unlimited, unlimited);
  }

  static std::string names(const std::vector<proposal>& xs) {
    std::string result;
    for (auto& x : xs)
      result += as_text(x.command).front();
    return result;
  }

  /// The clients of all commands that may be sent now, a bar between messages.
  std::string send() {
    std::string result;
    for (auto next = take(); !next.empty(); next = take())
      result += (result.empty() ? "" : "|") + names(next);
    return result;
  }

  /// The leader appends these commands, and they are applied.
  void finish(const std::vector<proposal>& xs) {
    for (auto& x : xs) {
      entry_id entry{term_t{1}, index_t{++last}};
      open.appended(x.id, errc::none, entry);
      open.applied(entry.index, {{entry, {}}});
      REQUIRE(open.take_ended().size() == 1);
    }
  }
};

} // namespace

TEST_CASE("large commands are sent together if there are no small ones") {
  line x;
  for (char client : {'A', 'B', 'C'})
    x.add(client, 40 * large);
  CHECK(x.send() == "ABC");
}

TEST_CASE("small commands overtake large ones of other sources only") {
  line x;
  x.add('A', large);
  x.add('b', large - 1);
  x.add('a', 10, 'A');
  x.add('c', 10);
  CHECK(x.send() == "bc|Aa");
}

TEST_CASE(
  "beside small commands, one large command of any size may be in flight") {
  line x;
  x.add('s', 10);
  x.add('A', 40 * large);
  x.add('B', large);
  CHECK(x.send() == "s|A");
  x.add('t', 10);
  CHECK(x.send() == "t");
}

TEST_CASE("beside small commands, large ones of up to 256 KiB together may be "
          "in flight") {
  line x;
  x.add('s', 10);
  for (char client = 'A'; client < 'K'; ++client)
    x.add(client, large);
  CHECK(x.send() == "s|A|B|C|D|E|F|G|H");
}

TEST_CASE(
  "between large commands there is a pause as long as the last one took") {
  struct row {
    timespan took;
    timespan pause;
  };
  for (auto& [took, pause] : {row{7ms, 7ms}, row{900ms, 50ms}}) {
    line x;
    x.add('s', 10);
    x.add('A', 40 * large);
    x.add('B', 40 * large);
    x.finish(x.take());
    auto first = x.take();
    REQUIRE(x.names(first) == "A");
    x.at(t0 + took);
    x.add('t', 10);
    x.finish(first);
    CHECK(x.send() == "t");
    auto next = x.now + pause;
    CHECK(x.open.next_deadline() == next);
    x.at(next - 1us);
    CHECK(x.send().empty());
    x.at(next);
    // The end of the pause is a deadline only once.
    CHECK(x.open.next_deadline() >= t0 + 30min);
    CHECK(x.send() == "B");
  }
}

TEST_CASE("large commands are sent together 100 ms after the last small one") {
  line x;
  x.add('s', 10);
  x.add('A', 40 * large);
  x.add('B', 40 * large);
  x.add('C', 40 * large);
  CHECK(x.send() == "s|A");
  x.at(t0 + 100ms);
  CHECK(x.send().empty());
  x.at(t0 + 101ms);
  CHECK(x.send() == "BC");
}

TEST_CASE("small commands of the same source do not delay large ones") {
  line x;
  for (char client : {'s', 'A', 'a', 'B', 'b'})
    x.add(client, client < 'a' ? 40 * large : 10, 1);
  CHECK(x.send() == "sAaBb");
}

TEST_CASE("commands of one source keep their order when they are sent again") {
  SUBCASE("small behind large") {
    line x;
    x.add('A', large, 1);
    REQUIRE(x.send() == "A");
    x.add('b', 10, 1);
    x.open.role_ended();
    CHECK(x.send() == "Ab");
  }
  SUBCASE("small before small and large") {
    line x;
    x.add('a', 10, 1);
    REQUIRE(x.send() == "a");
    x.add('b', 10, 1);
    x.add('C', large, 1);
    x.open.role_ended();
    CHECK(x.send() == "abC");
  }
}

TEST_CASE(
  "large commands at an earlier leader do not delay those to the next") {
  line x;
  auto forward_to = [&](uint64_t leader) {
    return line::names(x.open.take_commands({server_id{leader}, term_t{leader}},
                                            unlimited, unlimited));
  };
  x.add('s', 10);
  x.add('A', 40 * large);
  x.add('B', 40 * large);
  CHECK(forward_to(2) == "s");
  CHECK(forward_to(2) == "A");
  CHECK(forward_to(2).empty());
  CHECK(forward_to(3) == "B");
}

TEST_CASE("commands that the leader did not append are sent first, in order") {
  line x;
  x.add('A', large);
  x.add('a', 10, 'A');
  x.add('b', 10);
  REQUIRE(x.send() == "b|Aa");
  x.add('C', large);
  x.add('d', 10);
  x.open.role_ended();
  // The window for the next leader is too small for both large ones.
  CHECK(x.send() == "bd|Aa");
}

TEST_CASE("the wait for a leader does not count as a wait for room") {
  requests_fixture x;
  for (size_t client = 0; client < 4; ++client)
    x.command(client, std::string(20'000, 'x'));
  x.open.time_is(t0 + 3s);
  CHECK(x.to_role().size() == 3);
  CHECK(x.expire(3s).empty());
  CHECK(x.expire(4s) == endings{{3, errc::overloaded, {}, ""}});
}

TEST_CASE("a large command that waits for small ones keeps all of its time") {
  line x;
  x.at(t0 + 59min);
  x.add('a', 1);
  x.add('B', large);
  CHECK(x.take().size() == 1);
  x.at(t0 + 59min + 45s);
  x.open.expire(true);
  CHECK(x.open.take_ended().empty());
}
