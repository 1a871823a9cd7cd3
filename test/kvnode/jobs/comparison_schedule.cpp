#include "kvnode/jobs/comparison_schedule.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <vector>

using namespace caf::raft;
using namespace std::chrono_literals;
using kvnode::comparison_schedule;
using kvnode::comparison_verdict;

namespace {

/// Takes the hashes of the members 1, 2 and so on; zero: no report.
comparison_verdict verdict_on(const std::vector<uint64_t>& hashes,
                              uint64_t right) {
  comparison_verdict result{.entry = index_t{7}, .right_hash = right};
  for (size_t i = 0; i < hashes.size(); ++i)
    if (hashes[i] != 0)
      result.hashes.push_back({server_id{i + 1}, hashes[i]});
  return result;
}

const auto all_equal = verdict_on({5, 5, 5}, 5);
const auto third_is_away = verdict_on({5, 5, 0}, 5);
const auto third_differs = verdict_on({5, 5, 6}, 5);
const auto no_majority = verdict_on({5, 0, 6}, 0);

comparison_schedule schedule_after(const std::vector<comparison_verdict>& all) {
  comparison_schedule result{10min, time_point{}};
  for (auto& x : all)
    result.note_verdict(x, 0);
  return result;
}

time_point moment(timespan x) {
  return time_point{} + x;
}

} // namespace

TEST_CASE("the next comparison is due sooner while states differ") {
  struct row {
    std::vector<comparison_verdict> verdicts;
    bool is_idle;
    timespan pause;
  };
  const row rows[] = {
    {{}, false, 10min},
    {{all_equal}, false, 10min},
    {{all_equal}, true, 120min},
    {{third_differs}, true, 2s},
    {{third_differs, third_differs, third_differs}, false, 8s},
    {{third_differs, third_differs, no_majority}, false, 2s},
    {std::vector(40, third_differs), false, 10min},
    {{third_differs, all_equal}, false, 10min},
    {{no_majority, third_is_away}, false, 2s},
    {{no_majority, third_is_away, all_equal}, false, 10min},
  };
  for (auto& x : rows) {
    CAPTURE(&x - rows);
    auto schedule = schedule_after(x.verdicts);
    auto due = moment(x.pause);
    CHECK(!schedule.is_due({.now = due - 1ms, .is_idle = x.is_idle}));
    CHECK(schedule.is_due({.now = due, .is_idle = x.is_idle}));
    CHECK(!schedule.is_due({.now = due, .has_history = false}));
    schedule.note_begin(due);
    CHECK(!schedule.is_due({.now = due, .is_idle = x.is_idle}));
  }
}

TEST_CASE("equal states are not compared with no interval or the longest") {
  for (auto interval : {timespan{}, timespan::max()}) {
    comparison_schedule schedule{interval, time_point{}};
    CHECK(!schedule.is_due({.now = moment(1000h), .is_idle = true}));
  }
}

TEST_CASE(
  "a member asks for a comparison only if it knows more than a leader") {
  struct row {
    std::vector<comparison_verdict> verdicts;
    comparison_schedule::facts facts;
    bool asks;
  };
  auto late = moment(1h);
  const row rows[] = {
    {{all_equal}, {.now = late}, false},
    {{all_equal}, {.is_in_doubt = true}, true},
    {{all_equal}, {.loads = 1}, false},
    {{third_differs}, {.now = late}, false},
    {{third_differs}, {.loads = 1}, true},
    {{no_majority}, {.now = moment(1s)}, false},
    {{no_majority}, {.now = moment(2s)}, true},
    {{no_majority, third_is_away}, {.now = late}, true},
    {{no_majority, all_equal}, {.now = late}, false},
  };
  for (auto& x : rows) {
    CAPTURE(&x - rows);
    CHECK(schedule_after(x.verdicts).asks(x.facts) == x.asks);
  }
}

TEST_CASE("a split does not wait for a member that was removed") {
  auto schedule = schedule_after({no_majority, third_is_away});
  configuration members;
  for (uint64_t id : {1, 2})
    members.members.emplace_back().id = server_id{id};
  schedule.note_members(members);
  schedule.note_verdict(third_is_away, 0);
  CHECK(!schedule.asks({.now = moment(1h)}));
}

TEST_CASE("a member in doubt asks after growing pauses of up to two minutes") {
  auto schedule = schedule_after({});
  std::vector<int> seconds;
  for (int i = 0; i < 400; ++i)
    if (schedule.asks({.now = moment(i * 1s), .is_in_doubt = true}))
      seconds.push_back(i);
  CHECK(seconds == std::vector{0, 2, 6, 14, 30, 62, 126, 246, 366});
}
