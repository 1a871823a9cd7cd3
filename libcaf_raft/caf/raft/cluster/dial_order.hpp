#pragma once

#include "caf/raft/time.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace caf::raft {

/// The addresses of a name, in the order in which to try them: the one that
/// answered last, those that have not been tried, and those that have failed
/// since, beginning with the earliest failure.
class dial_order {
public:
  /// A lookup has found these addresses. All others are forgotten.
  void on_found(const std::vector<std::string>& addresses);

  /// The member answered at this address.
  void on_answer(const std::string& address);

  /// Nobody answered at this address, or not the expected member.
  void on_failure(const std::string& address);

  const std::vector<std::string>& addresses() const {
    return addresses_;
  }

  /// Returns how long to wait for a connection to the N-th address, counted
  /// from zero, before the next one is tried. An address that does not respond
  /// must not delay the others for long; one that is far away gets the full
  /// time at its second attempt.
  /// @param handshake The full time for one address.
  timespan time_to_connect(size_t n, timespan handshake) const;

private:
  std::vector<std::string> addresses_;
  /// How many addresses at the end of the list have failed.
  size_t failed_ = 0;
};

} // namespace caf::raft
