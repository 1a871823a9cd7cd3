#pragma once

#include "caf/raft/assert.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <algorithm>
#include <optional>

namespace caf::raft::core {

/// Decides when the work of a leader runs at this member (while_leading.hpp),
/// so that the work of two leaders never overlaps. The member asks again and
/// again whether a quorum confirms its leadership (§6.4).
///
/// - The work goes on only for `length` after the last question that was
///   confirmed.
/// - The work of a new leader waits a third longer than that.
///
/// A quorum that confirms a leadership has not elected a later leader before
/// the question was asked. So a later leader is newer than the last confirmed
/// question of every earlier one, and its work begins a third of `length` after
/// theirs was stopped. This holds however it was elected: even by a transfer of
/// leadership, or by members that were restarted and do not remember the
/// previous leader. It needs clocks whose rates differ by less than a third,
/// and the same `length` at all members.
class work_lease {
public:
  explicit work_lease(timespan length) : length_(length) {
    // nop
  }

  // -- events -----------------------------------------------------------------

  /// The role of this member, which may be the same as before. The last event of
  /// a group that was restored may follow the first ones of its successor.
  void role_is(bool leads, term_t term, time_point now) {
    if (term < term_)
      return;
    auto next = leads ? term : term_t{};
    if (next == term_)
      return;
    term_ = next;
    since_ = now;
    asked_.reset();
    confirmed_.reset();
    is_open_ = false;
  }

  /// The member asks for a confirmation.
  /// @pre `wants_confirmation(now)`
  void asked(time_point now) {
    CAF_RAFT_ASSERT(wants_confirmation(now));
    asked_ = now;
    is_open_ = true;
  }

  /// The answer to the open question.
  /// @param is_confirmed Whether a quorum has confirmed the leadership.
  void answered(bool is_confirmed) {
    if (is_open_ && is_confirmed)
      confirmed_ = asked_;
    is_open_ = false;
  }

  // -- decisions --------------------------------------------------------------

  /// Returns whether to ask now. There is one open question at most.
  bool wants_confirmation(time_point now) const {
    return term_ && !is_open_ && (!asked_ || now >= *asked_ + pause());
  }

  /// The term whose work may run now; none if no work may.
  term_t may_work(time_point now) const {
    auto is_confirmed = confirmed_ && now < *confirmed_ + length_;
    return is_confirmed && now >= begins_at() ? term_ : term_t{};
  }

  /// When the decisions may change without an event; empty if never.
  std::optional<time_point> next_change(time_point now) const {
    std::optional<time_point> result;
    auto add = [&](time_point x) {
      if (x > now && (!result || x < *result))
        result = x;
    };
    if (!term_)
      return result;
    add(begins_at());
    if (confirmed_)
      add(*confirmed_ + length_);
    if (asked_ && !is_open_)
      add(*asked_ + pause());
    return result;
  }

private:
  /// How many questions are asked in the time of one lease, if they are answered
  /// at once.
  static constexpr int questions_per_lease = 4;

  /// Between two questions. Without a minimum, a lease of zero would keep a core busy.
  timespan pause() const {
    constexpr timespan one_millisecond{1'000'000};
    return std::max(length_ / questions_per_lease, one_millisecond);
  }

  time_point begins_at() const {
    return since_ + length_ + length_ / 3;
  }

  timespan length_;
  /// The present leadership; none if this member does not lead.
  term_t term_;
  /// When it was noticed.
  time_point since_;
  /// When the last question was asked, and the last one that was confirmed.
  std::optional<time_point> asked_;
  std::optional<time_point> confirmed_;
  bool is_open_ = false;
};

} // namespace caf::raft::core
