#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <string>

namespace caf::raft {

/// A number with a type of its own: passing an index where a term is expected
/// does not compile. Zero means "none".
template <class Tag>
struct number {
  uint64_t value = 0;

  constexpr number() = default;

  constexpr explicit number(uint64_t x) : value(x) {
    // nop
  }

  constexpr explicit operator bool() const {
    return value != 0;
  }

  constexpr auto operator<=>(const number&) const = default;

  constexpr number& operator++() {
    ++value;
    return *this;
  }

  constexpr number operator+(uint64_t n) const {
    return number{value + n};
  }

  constexpr number operator-(uint64_t n) const {
    return number{value - n};
  }

  /// Returns the difference of two numbers. Requires `*this >= other`.
  constexpr uint64_t operator-(number other) const {
    return value - other.value;
  }
};

template <class Tag>
std::string to_string(number<Tag> x) {
  return std::to_string(x.value);
}

/// A period in which at most one leader is elected (§3.3).
using term_t = number<struct term_tag>;

/// The index of an entry in the log of one group. The first entry has index 1.
using index_t = number<struct index_tag>;

/// Identifies a member. The id of a removed member is never used again.
using server_id = number<struct server_tag>;

/// Identifies one of the replicated groups on a node.
using group_id = number<struct group_tag>;

/// Identifies a data directory: drawn at random when the directory is first
/// used. A member that has lost its directory returns with another incarnation.
using incarnation_t = number<struct incarnation_tag>;

/// Identifies a tenure: one role in one term in one run of the process. Counted
/// from a random start, so that a restart does not repeat it.
using tenure_id = number<struct tenure_tag>;

/// Numbers the writes of one group to the log: appends, truncations and hard
/// states. Counted from one in each run of the process.
using write_id = number<struct write_tag>;

/// Numbers the heartbeat rounds of a tenure (§6.4).
using round_t = number<struct round_tag>;

/// Matches an answer to its request. Unique only at the sender of the request.
using request_id = number<struct request_tag>;

/// Sessions and feeds (once.hpp, feed.hpp). They have a namespace of their own, since
/// applications that say `using namespace caf::raft` may have the same names.
namespace as_client {

/// Identifies the session of a client: the index of the entry that has opened it.
using session_id = number<struct session_tag>;

/// Identifies a command that is applied at most once (once.hpp).
struct operation_id {
  session_id session;
  /// Counts the commands of the session, from one.
  uint64_t number = 0;

  constexpr operation_id(session_id in = {}, uint64_t nth = 0)
    : session(in),
      number(nth) {
    // nop
  }

  constexpr auto operator<=>(const operation_id&) const = default;

  template <class Archive>
  friend void fields(Archive& ar, operation_id& x) {
    ar(x.session, x.number);
  }
};

} // namespace as_client

/// Identifies a cluster; drawn at random when the cluster is bootstrapped.
using cluster_id = number<struct cluster_tag>;

/// The index of an entry and the term in which it was created. If two logs
/// contain an entry with the same id, they are identical up to it (log
/// matching, §3.5). Ordered by term, then by index, as in §3.6.1.
struct entry_id {
  term_t term;
  index_t index;

  constexpr auto operator<=>(const entry_id&) const = default;
};

/// Returns `index@term`, the notation of scenario files.
inline std::string to_string(const entry_id& x) {
  return to_string(x.index) + "@" + to_string(x.term);
}

/// Returns sixteen hexadecimal digits.
std::string to_string(cluster_id x);

} // namespace caf::raft

template <class Tag>
struct std::hash<caf::raft::number<Tag>> {
  size_t operator()(caf::raft::number<Tag> x) const noexcept {
    return std::hash<uint64_t>{}(x.value);
  }
};
