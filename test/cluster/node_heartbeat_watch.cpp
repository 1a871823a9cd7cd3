#include "caf/raft/cluster/node_heartbeat_watch.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;
using namespace std::chrono_literals;

namespace {

constexpr server_id other{2};

using changes = std::vector<node_heartbeat_changed>;

/// Node heartbeats pass in both directions with `other`, on connection 7, since `begin`.
struct watched_node {
  watched_node() {
    watch.add_group(200ms, 1s);
    watch.add_group(100ms, 3s);
    REQUIRE(arrives(7, true) == node_heartbeat_changed{other, 7});
  }

  std::optional<node_heartbeat_changed> arrives(uint64_t connection,
                                                bool hears) {
    return watch.on_node_heartbeat(other, connection, node_heartbeat{hears},
                                   now);
  }

  changes tick(timespan after = 100ms) {
    return watch.tick(now += after);
  }

  /// Lets half of the shortest election timeout pass without a change.
  void wait() {
    for (auto i = 0; i < 5; ++i)
      REQUIRE(tick().empty());
  }

  const time_point begin{100s};
  time_point now = begin;
  node_heartbeat_watch watch;
};

} // namespace

TEST_CASE_FIXTURE(watched_node, "node heartbeats that go on change nothing") {
  CHECK(watch.interval() == 100ms);
  for (auto i = 0; i < 3; ++i) {
    wait();
    CHECK(!arrives(7, true));
  }
}

TEST_CASE_FIXTURE(watched_node, "a silent node is reported once") {
  wait();
  CHECK(tick() == changes{{other, 0, begin}});
  CHECK(!watch.hears(other));
  CHECK(tick().empty());
}

TEST_CASE_FIXTURE(watched_node,
                  "a node that does not hear us is reported, too") {
  wait();
  CHECK(!arrives(7, false));
  CHECK(tick() == changes{{other, 0, begin}});
  CHECK(watch.hears(other));
  CHECK(arrives(7, true) == node_heartbeat_changed{other, 7, begin});
}

TEST_CASE_FIXTURE(watched_node,
                  "node heartbeats on a new connection are a change") {
  CHECK(arrives(8, true) == node_heartbeat_changed{other, 8, begin});
  CHECK(arrives(9, false) == node_heartbeat_changed{other, 0, begin});
}

TEST_CASE_FIXTURE(watched_node,
                  "an older connection counts only after silence") {
  wait();
  CHECK(!arrives(6, true));
  CHECK(tick().size() == 1);
  CHECK(arrives(6, true) == node_heartbeat_changed{other, 6});
}

TEST_CASE_FIXTURE(watched_node, "time in which we were held up is no silence") {
  CHECK(tick(10s).empty());
  for (auto i = 0; i < 4; ++i)
    CHECK(tick().empty());
  auto found = tick();
  CHECK(found == changes{{other, 0, now - 600ms}});
}

TEST_CASE_FIXTURE(
  watched_node,
  "the load of a node counts when its node heartbeats have lasted") {
  watch.on_node_heartbeat(other, 7, node_heartbeat{true, 12}, now);
  CHECK(watch.loads(begin + 4999ms).empty());
  CHECK(watch.loads(begin + 5s).at(other) == 12);
  now += 5s;
  arrives(8, true);
  CHECK(watch.loads(now).empty());
}
