#include "kvnode/service/login_queue.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace kvnode;

namespace {

using stage = login_queue::stage;

} // namespace

TEST_CASE("guesses are counted before they are hashed") {
  login_queue queue{1};
  std::vector<login_queue::ticket> all;
  all.reserve(100);
  for (auto i = 0; i < 100; ++i)
    all.push_back(queue.join("host", "ann", std::to_string(i), 0));
  std::erase(all, nullptr);
  CHECK(all.size() == login_queue::max_failures);
  CHECK(queue.join("other", "ann", "x", 0));
  CHECK(queue.join("host", "bob", "x", 0));
  CHECK(queue.join("host", "ann", "x", 1));
  CHECK(!queue.join("host", "ann", "y", 1));
}

TEST_CASE("logins with one password share a hash, and a right one is free") {
  login_queue queue{4};
  for (auto round = 0; round < 10; ++round) {
    auto first = queue.join("host", "ann", "right", 0);
    auto second = queue.join("host", "ann", "right", 0);
    REQUIRE(first);
    CHECK(queue.poll(first).now == stage::chosen);
    CHECK(queue.poll(second).now == stage::waiting);
    queue.finish(first, true, 0);
    CHECK(queue.poll(second).now == stage::right);
  }
}

TEST_CASE("a wrong password is remembered for as long as it comes again") {
  login_queue queue{1};
  auto first = queue.join("host", "ann", "old", 0);
  queue.poll(first);
  queue.finish(first, false, 0);
  for (uint64_t now : {0, 60, 120})
    CHECK(queue.poll(queue.join("host", "ann", "old", now)).now
          == stage::wrong);
  CHECK(queue.poll(queue.join("host", "ann", "old", 181)).now == stage::chosen);
}

TEST_CASE("hosts take turns, and attempts that nobody waits for make way") {
  login_queue queue{1};
  std::vector<login_queue::ticket> flood;
  flood.reserve(100);
  for (auto i = 0; i < 100; ++i)
    flood.push_back(queue.join("busy", std::to_string(i), "x", 0));
  auto other = queue.join("quiet", "ann", "x", 0);
  CHECK(queue.poll(other).now == stage::waiting);
  CHECK(queue.poll(flood[0]).now == stage::chosen);
  CHECK(queue.poll(other).now == stage::waiting);
  queue.finish(flood[0], std::nullopt, 0);
  CHECK(queue.poll(flood[0]).now == stage::chosen);
  flood[0] = nullptr;
  CHECK(queue.poll(flood[1]).now == stage::waiting);
  other = nullptr;
  CHECK(queue.poll(flood[1]).now == stage::chosen);
}
