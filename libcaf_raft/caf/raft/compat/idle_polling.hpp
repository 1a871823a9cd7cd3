#pragma once

#include "caf/raft/time.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

namespace caf::raft::detail {

/// Finds out whether a thread gets more work done with polling than without.
///
/// Each round begins with two short trials, one with polling and one without. The clock
/// decides when, so all threads of a machine try the same at a time, and each sees the
/// gain of all. A result holds only for the load with which it was found.
class polling_trials {
public:
  /// The thread has done so many pieces of work.
  void worked(time_point now, size_t amount) {
    auto slot = now.time_since_epoch() / slot_length;
    if (auto round = slot / slots_in_round; round != round_)
      begin_round(round);
    load_ += amount;
    if (slot % slots_in_round == with_polling)
      present_.with += amount;
    else if (slot % slots_in_round == without_polling)
      present_.without += amount;
  }

  bool allow_polling(time_point now) const {
    auto slot = now.time_since_epoch() / slot_length % slots_in_round;
    if (slot == without_polling && present_.with >= least_work)
      return false;
    return slot == with_polling || rounds_ < least_rounds
           || 100 * recent_.with >= (100 + least_gain) * recent_.without;
  }

private:
  static constexpr timespan slot_length = std::chrono::milliseconds(4);
  static constexpr int slots_in_round = 64;
  static constexpr int with_polling = 0;
  static constexpr int without_polling = 1;

  /// With less work in its first trial, a round tells nothing.
  static constexpr size_t least_work = 16;

  static constexpr size_t least_rounds = 4;
  static constexpr size_t rounds_in_mean = 8;

  /// In percent. Less may be chance, and is not worth a core.
  static constexpr size_t least_gain = 15;

  struct amounts {
    size_t with = 0;
    size_t without = 0;
  };

  void begin_round(timespan::rep round) {
    auto is_steady = round == round_ + 1 && load_ <= 2 * last_load_
                     && last_load_ <= 2 * load_;
    round_ = round;
    last_load_ = std::exchange(load_, 0);
    auto last = std::exchange(present_, {});
    if (!is_steady) {
      rounds_ = 0;
      recent_ = {};
    }
    if (!is_steady || last.with < least_work)
      return;
    ++rounds_;
    recent_.with = recent_.with - recent_.with / rounds_in_mean + last.with;
    recent_.without = recent_.without - recent_.without / rounds_in_mean
                      + last.without;
  }

  timespan::rep round_ = 0;
  size_t rounds_ = 0;
  /// All work of this round, and of the round before.
  size_t load_ = 0;
  size_t last_load_ = 0;
  amounts present_;
  amounts recent_;
};

/// Decides whether a thread without work looks for more, or sleeps.
///
/// Waking a core can take longer than a read, above all in a virtual machine. So a thread
/// polls for a limited time, but only while its pauses are on average shorter than that,
/// no other program needs the core, and polling gains something.
class idle_polling {
public:
  static constexpr timespan usual_limit = std::chrono::microseconds(200);

  /// @param limit Zero: never.
  explicit idle_polling(timespan limit)
    : limit_(std::clamp<timespan>(limit, {}, longest_limit)) {
    // nop
  }

  void found_work(time_point now) {
    if (!idle_since_)
      return;
    auto pause = std::min(now - *idle_since_, longest_pause * limit_);
    mean_pause_ += (pause - mean_pause_) / pauses_in_mean;
    idle_since_.reset();
  }

  /// The thread has run so many actors.
  void worked(time_point now, size_t amount) {
    trials_.worked(now, amount);
  }

  /// The thread has no work.
  /// @returns Whether it looks once more.
  bool polls(time_point now) {
    idle_since_ = idle_since_.value_or(now);
    return mean_pause_ < limit_ && now - *idle_since_ < limit_
           && now >= not_before_ && trials_.allow_polling(now);
  }

  /// The thread has offered its core to others, as it must before each look.
  void yielded(time_point from, time_point to) {
    credit_ += to - from < least_stall ? 1 : -cost_of_stall;
    if (credit_ < 0)
      not_before_ = to + rest;
    credit_ = std::clamp(credit_, 0, most_credit);
  }

private:
  static constexpr timespan longest_limit = std::chrono::milliseconds(10);

  static constexpr int pauses_in_mean = 16;

  /// In limits. After such a pause it takes over 20 short ones to poll again, more than
  /// the heartbeats of an idle member cause.
  static constexpr int longest_pause = 64;

  /// A yield of this length is a stall: the core went to a busy program, which a sleeping
  /// thread would have interrupted.
  static constexpr timespan least_stall = std::chrono::milliseconds(1);

  /// Single stalls happen everywhere, so quick yields earn a credit for them. Without
  /// credit, a stall is followed by a rest from polling.
  static constexpr int cost_of_stall = 256;
  static constexpr int most_credit = 8 * cost_of_stall;
  static constexpr timespan rest = std::chrono::seconds(1);

  timespan limit_;
  timespan mean_pause_ = longest_pause * limit_;
  std::optional<time_point> idle_since_;
  int credit_ = 0;
  time_point not_before_;
  polling_trials trials_;
};

} // namespace caf::raft::detail
