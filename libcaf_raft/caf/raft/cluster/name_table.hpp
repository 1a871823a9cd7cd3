#pragma once

#include "caf/raft/configuration.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/time.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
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

  /// An attempt to connect has ended.
  /// @param answered Whether the expected member answered at this address.
  void on_tried(const std::string& address, bool answered);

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
  /// The addresses that have failed. They are at the end of the list.
  std::set<std::string> failed_;
};

/// The names that this node connects to, each with its port: their addresses,
/// and which name to look up next.
///
/// A lookup takes as long as the name server does. So several run at a time,
/// each independently, and callers that cannot wait use the result of an
/// earlier one.
class name_table {
public:
  /// How many lookups run at a time: more than there can be unreachable members
  /// while the others, at most 64 in all, have a majority.
  static constexpr size_t max_lookups = 32;

  /// How many names are kept. Beyond that, the one that was wanted longest ago
  /// is forgotten. A joining member looks for all ids below its own at the same
  /// time, and must not forget a name before its next attempt to connect.
  static constexpr size_t max_names = 2 * max_member_id;

  /// Requests a new lookup of this name, unless one is already queued or
  /// running.
  void want(const std::string& name);

  /// Returns the next lookup to start; `nullopt` if none is due or enough are
  /// running.
  std::optional<std::string> next_lookup();

  /// A lookup has ended. If it failed, the addresses found before stay.
  void on_result(const std::string& name,
                 const result_of<std::vector<std::string>>& found);

  /// An attempt to connect to an address of the name has succeeded or failed.
  void on_tried(const std::string& name, const std::string& address,
                bool answered);

  /// Returns the addresses to connect to; empty until a lookup has found some.
  dial_order order_of(const std::string& name) const;

  /// Returns why the newest lookup has failed; empty if it has not.
  std::string problem_with(const std::string& name) const;

private:
  enum class lookup : uint8_t { idle, due, under_way };

  struct entry {
    dial_order order;
    std::string problem;
    lookup state = lookup::idle;
    /// The number of the newest `want`.
    uint64_t wanted = 0;
  };

  std::map<std::string, entry> names_;
  /// Names to look up, in order of arrival.
  std::deque<std::string> due_;
  size_t under_way_ = 0;
  uint64_t last_wanted_ = 0;
};

} // namespace caf::raft
