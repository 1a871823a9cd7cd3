#pragma once

// How recent the answer to a query has to be, and how recent it was
// (docs/library/reads.md).

#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace caf::raft::read_as {

/// The words below explain each kind.
enum class kind : uint8_t { linearizable, lease, at_least, at_most, local };

constexpr std::string_view to_string(kind x) {
  constexpr std::string_view names[] = {"linearizable", "lease", "at_least",
                                        "at_most", "local"};
  return x <= kind::local ? names[static_cast<uint8_t>(x)] : "unknown";
}

/// The demand of a read. Make it with one of the words below.
struct mode {
  read_as::kind kind = read_as::kind::linearizable;
  /// Only for `at_least`.
  index_t index{};
  /// Only for `at_most`.
  timespan age{};
};

/// Describes the state that has answered a query.
struct stamp {
  /// Its last entry.
  index_t index{};
  /// It had every command that was acknowledged this long before the member made
  /// the answer. Empty if the member has no proof of any age.
  std::optional<timespan> age{};
  /// How the read was served: stronger than requested if the member could not
  /// prove the weaker kind by itself.
  read_as::kind kind = read_as::kind::linearizable;
};

/// The result of `ask` for a query after one of the words below.
template <class T>
struct stamped_answer {
  T value;
  read_as::stamp stamp;
};

// -- words that precede a query, whose answer then comes with a `stamp` -------

/// Sees every command that was acknowledged before. A quorum confirms that.
struct linearizable : mode {};

/// The same, but the leader relies on clocks instead of asking a quorum. Needs
/// `settings::lease_duration`; without a valid lease, the read is `linearizable`.
struct lease : mode {
  constexpr lease() : mode{.kind = read_as::kind::lease} {
    // nop
  }
};

/// Waits until this member has applied an entry.
struct at_least : mode {
  constexpr explicit at_least(index_t first)
    : mode{.kind = read_as::kind::at_least, .index = first} {
    // nop
  }

  constexpr explicit at_least(uint64_t first) : at_least(index_t{first}) {
    // nop
  }
};

/// This member answers alone if it can prove that its state is no older.
struct at_most : mode {
  constexpr explicit at_most(timespan oldest)
    : mode{.kind = read_as::kind::at_most, .age = oldest} {
    // nop
  }
};

/// This member answers at once, however old its state is.
struct local : mode {
  constexpr local() : mode{.kind = read_as::kind::local} {
    // nop
  }
};

} // namespace caf::raft::read_as
