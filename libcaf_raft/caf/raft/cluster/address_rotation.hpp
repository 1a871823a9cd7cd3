#pragma once

#include "caf/raft/time.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace caf::raft {

/// Where to look for a node that may be at several addresses. All are tried in
/// turn. But the first one, where the node answered last or should be, is tried
/// again at least every `attempt + spare_time`, however many others do not
/// respond: a bootstrap member that lost its directory does not wait for longer
/// than that (`bootstrap_guard`).
class address_rotation {
public:
  static constexpr timespan spare_time = std::chrono::seconds(1);

  /// @param addresses The first one and all others.
  /// @param attempt   The longest time of one attempt.
  /// @pre There is an address.
  address_rotation(std::vector<std::string> addresses, timespan attempt)
    : addresses_(std::move(addresses)),
      attempt_(attempt) {
    // nop
  }

  /// Returns where to connect next, or where the present attempt or connection
  /// leads.
  const std::string& current() const {
    return addresses_[current_];
  }

  /// An attempt at the current address begins.
  /// @returns When it must end, if that is earlier than its usual time limit.
  std::optional<time_point> begin(time_point now) {
    if (current_ == 0) {
      first_tried_at_ = now;
      return std::nullopt;
    }
    auto end = std::max(first_tried_at_ + attempt_, now) + spare_time;
    return end < now + attempt_ ? std::optional{end} : std::nullopt;
  }

  /// The node has answered at the current address, which is the first one from
  /// now on.
  void on_answer() {
    auto i = addresses_.begin() + static_cast<std::ptrdiff_t>(current_);
    std::rotate(addresses_.begin(), i, addresses_.end());
    restart();
  }

  /// The attempt has failed.
  /// @returns Whether another one should follow at once. If not, all addresses
  ///          have been tried.
  bool on_failure(time_point now) {
    if (tried_ + 1 >= addresses_.size()) {
      restart();
      return false;
    }
    auto is_first_due = current_ != 0 && now - first_tried_at_ > spare_time;
    current_ = is_first_due ? 0 : ++tried_;
    return true;
  }

  /// The next attempt is at the first address.
  void restart() {
    current_ = 0;
    tried_ = 0;
  }

private:
  std::vector<std::string> addresses_;
  timespan attempt_;
  size_t current_ = 0;
  /// The last address that was tried since the last restart.
  size_t tried_ = 0;
  /// When the last attempt at the first address began.
  time_point first_tried_at_;
};

} // namespace caf::raft
