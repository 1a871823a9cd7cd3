#include "caf/raft/core/requests/stages.hpp"

#include "core/open_requests_fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

/// The times of a request in milliseconds: queue, forward, append, quorum and
/// apply.
std::vector<int64_t> ms_of(const stage_times& x) {
  std::vector<int64_t> result;
  for (auto span : {x.queue, x.forward, x.append, x.quorum, x.apply})
    result.push_back(span / 1ms);
  return result;
}

using spans = std::vector<int64_t>;

} // namespace

// -- releases -----------------------------------------------------------------

TEST_CASE("an entry belongs to the first release that covers it") {
  releases x;
  CHECK(!x.find(index_t{1}));
  x.add({index_t{4}, t0, t0 + 1ms});
  x.add({index_t{9}, t0 + 2ms, t0 + 3ms});
  CHECK(x.find(index_t{1})->committed == t0 + 1ms);
  CHECK(x.find(index_t{4})->committed == t0 + 1ms);
  CHECK(x.find(index_t{5})->stored == t0 + 2ms);
  CHECK(x.find(index_t{9})->committed == t0 + 3ms);
  CHECK(!x.find(index_t{10}));
}

TEST_CASE("a repeated release of an entry is ignored") {
  releases x;
  x.add({index_t{4}, t0, t0 + 1ms});
  x.add({index_t{4}, t0, t0 + 7ms});
  x.add({index_t{3}, t0, t0 + 8ms});
  CHECK(x.find(index_t{4})->committed == t0 + 1ms);
  CHECK(x.find(index_t{3})->committed == t0 + 1ms);
}

TEST_CASE("a release is kept until all of its entries are applied") {
  releases x;
  x.add({index_t{4}, t0, t0});
  x.add({index_t{9}, t0, t0 + 1ms});
  x.forget_up_to(index_t{7});
  // Entry 4 is applied, 8 is not.
  CHECK(x.find(index_t{8})->committed == t0 + 1ms);
  x.forget_up_to(index_t{9});
  CHECK(!x.find(index_t{9}));
}

TEST_CASE("truncated entries get the times of their second release") {
  releases x;
  x.add({index_t{4}, t0, t0});
  x.add({index_t{9}, t0 + 1ms, t0});
  x.forget_behind(index_t{6});
  x.add({index_t{6}, t0 + 2ms, t0});
  x.add({index_t{9}, t0 + 3ms, t0});
  CHECK(x.find(index_t{4})->stored == t0);
  CHECK(x.find(index_t{6})->stored == t0 + 2ms);
  CHECK(x.find(index_t{8})->stored == t0 + 3ms);
}

TEST_CASE(
  "a release counts even if it comes before the id of the command's entry") {
  requests_fixture x;
  x.open.time_is(t0);
  x.command(1);
  auto taken = x.to_other();
  x.open.time_is(t0 + 2ms);
  x.open.released({index_t{4}, t0 + 1ms, t0 + 2ms});
  x.open.time_is(t0 + 3ms);
  REQUIRE(!x.appended(taken[0].id, errc::none, at(4, 2)));
  x.open.time_is(t0 + 5ms);
  auto ended = x.applied(index_t{4}, {{at(4, 2), {}}});
  REQUIRE(ended.size() == 1);
  CHECK(ms_of(ended[0].times) == spans{0, 3, 0, 0, 2});
  CHECK(ended[0].times.total() == 5ms);
}

// -- stages of a request ------------------------------------------------------

TEST_CASE("the stages of a command add up to the time from arrival to answer") {
  requests_fixture x;
  auto at_ms = [&](int64_t ms) { x.open.time_is(t0 + ms * 1ms); };
  at_ms(0);
  x.command(1);
  at_ms(2);
  auto taken = x.to_role();
  at_ms(5);
  REQUIRE(!x.appended(taken[0].id, errc::none, at(4, 2)));
  at_ms(15);
  x.open.released({index_t{4}, t0 + 12ms, t0 + 15ms});
  at_ms(16);
  auto ended = x.applied(index_t{4}, {{at(4, 2), {}}});
  REQUIRE(ended.size() == 1);
  CHECK(ms_of(ended[0].times) == spans{2, 3, 7, 10, 1});
  CHECK(ended[0].times.total() == 16ms);
}

TEST_CASE("entries of one release that are applied one after the other differ "
          "in apply") {
  requests_fixture x;
  x.open.time_is(t0);
  x.appended_command(1, at(4, 2));
  x.appended_command(2, at(5, 2));
  x.open.time_is(t0 + 10ms);
  x.open.released({index_t{5}, t0 + 10ms, t0 + 10ms});
  for (uint64_t i = 4; i <= 5; ++i) {
    x.open.time_is(t0 + 10ms + i * 1ms);
    auto ended = x.applied(index_t{i}, {{at(i, 2), {}}});
    REQUIRE(ended.size() == 1);
    CHECK(ms_of(ended[0].times)
          == spans{0, 0, 10, 10, static_cast<int64_t>(i)});
  }
}

TEST_CASE("a refused command counts as queued until the next attempt") {
  requests_fixture x;
  x.open.time_is(t0);
  x.command(1);
  x.open.time_is(t0 + 1ms);
  auto taken = x.to_other();
  x.open.time_is(t0 + 3ms);
  x.appended(taken[0].id, errc::no_leader, {});
  x.open.time_is(t0 + 7ms);
  x.open.leader_is({other, term_t{2}});
  taken = x.to_role();
  REQUIRE(!x.appended(taken[0].id, errc::none, at(4, 2)));
  x.open.released({index_t{4}, t0 + 7ms, t0 + 7ms});
  auto ended = x.applied(index_t{4}, {{at(4, 2), {}}});
  CHECK(ms_of(ended[0].times) == spans{7, 0, 0, 0, 0});
}

TEST_CASE("a query has the stages queue, quorum and apply") {
  requests_fixture x;
  x.open.time_is(t0);
  x.query(1);
  x.open.time_is(t0 + 1ms);
  auto attempt = x.open.request_read_index();
  x.open.time_is(t0 + 4ms);
  auto ready = x.confirm(attempt, index_t{});
  REQUIRE(ready.size() == 1);
  x.open.time_is(t0 + 9ms);
  auto end = x.answered(ready[0].id);
  CHECK(ms_of(end->times) == spans{1, 0, 0, 3, 5});
  auto local = x.local_query(2);
  x.open.time_is(t0 + 11ms);
  CHECK(ms_of(x.answered(local)->times) == spans{0, 0, 0, 0, 2});
}

TEST_CASE("a stage that a request skipped takes no time") {
  CHECK(command_stages({}, std::nullopt, t0 + 1ms).total() == 0ms);
  // In the simulation the clock may stand still.
  auto x = command_stages({t0, t0, t0}, release{index_t{1}, t0, t0}, t0);
  CHECK(x.total() == 0ms);
}

// -- histograms ---------------------------------------------------------------

TEST_CASE("a percentile is at most an eighth above the true one") {
  for (uint64_t scale : {1u, 7u, 100u, 12345u, 1000000u}) {
    CAPTURE(scale);
    latencies x;
    CHECK(x.percentile(0.5) == 0ms);
    for (uint64_t i = 1; i <= 1000; ++i)
      x.add(std::chrono::microseconds(i * scale));
    CHECK(x.count() == 1000);
    CHECK(x.describe("", "").largest
          == std::chrono::microseconds(1000 * scale));
    for (auto part : {1, 10, 500, 990, 1000}) {
      auto exact = std::chrono::microseconds(part * scale);
      auto found = x.percentile(part / 1000.0);
      CHECK(found >= exact);
      CHECK(found <= exact + exact / 8 + 1us);
    }
  }
}

TEST_CASE("durations of any size are counted") {
  latencies x;
  x.add(timespan{-5});
  x.add(timespan{0});
  x.add(std::chrono::hours(10'000));
  CHECK(x.count() == 3);
  CHECK(x.percentile(0.1) <= 1us);
  CHECK(x.percentile(1) > std::chrono::hours(24));
  CHECK(x.describe("", "").sum == std::chrono::hours(10'000));
}

TEST_CASE("the order of the durations does not matter") {
  latencies x;
  for (auto span : std::vector<timespan>{1ms, 1s, 20us, 1ms})
    x.add(span);
  CHECK(x.percentile(0.25) == 22us);
  CHECK(x.percentile(0.75) == 1024us);
  CHECK(x.percentile(1) == 1s);
}

TEST_CASE("durations are counted below each bound") {
  latencies x;
  for (auto span : std::vector<timespan>{3us, 15999ns, 16us, 31us, 32us, 1h})
    x.add(span);
  auto below = x.describe("", "").below;
  CHECK(latency_bound(0) == 16us);
  CHECK(below[0] == 2);
  CHECK(below[1] == 4);
  CHECK(below[2] == 5);
  CHECK(latency_bound(latency_bounds - 1) == 16777216us);
  CHECK(below[latency_bounds - 1] == 5);
  // A duration right below a bound, for each of them.
  for (size_t i = 0; i < latency_bounds; ++i) {
    latencies one;
    one.add(latency_bound(i) - 1us);
    below = one.describe("", "").below;
    CHECK(below[i] == 1);
    CHECK((i == 0 || below[i - 1] == 0));
  }
}

TEST_CASE("only stages that took time are counted") {
  stage_account x;
  std::vector<stage_status> all;
  x.describe("write", all);
  CHECK(all.empty());
  stage_times times;
  times.queue = 1ms;
  times.quorum = 2ms;
  x.add(times);
  times.queue = {};
  x.add(times);
  x.describe("write", all);
  REQUIRE(all.size() == 3);
  CHECK(all[0].stage == "queue");
  CHECK(all[0].count == 1);
  CHECK(all[1].stage == "quorum");
  CHECK(all[1].count == 2);
  CHECK(all[2].stage == "total");
  CHECK(all[2].largest == 3ms);
  CHECK(all[2].sum == 5ms);
  CHECK(all[2].below.back() == 2);
  CHECK(all[2].request == "write");
}
