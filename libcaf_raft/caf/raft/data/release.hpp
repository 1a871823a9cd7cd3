#pragma once

#include "caf/raft/types.hpp"

#include <string>
#include <string_view>

// A release forms clusters with the one before it, and with no older one. Of two
// members, the newer one checks that (docs/wire.md, "Versions").

namespace caf::raft {

/// The number of a release, with three decimal digits for each part: 1'002'003
/// stands for 1.2.3.
using library_release = number<struct library_release_tag>;

/// The same as the version of the project in CMakeLists.txt.
inline constexpr library_release this_release{2'000};

/// The oldest release that `this_release` forms clusters with, and its name for
/// operators.
inline constexpr library_release previous_release{1'000};
inline constexpr std::string_view previous_release_name
  = "0.1.0 (commit 35a3175)";

/// The newest release that states no number in its handshake. The first release
/// states none either, and counts as zero.
inline constexpr library_release unstated_release{1'000};

/// The first release that knows entries of the kind `operation`.
inline constexpr library_release first_release_with_operations{2'000};

/// The first release that knows `pulse`, and whose groups sleep.
inline constexpr library_release first_release_with_pulses{2'000};

/// The first release that knows parts and marks (wire/frame.hpp).
inline constexpr library_release first_release_with_lanes{2'000};

/// Returns "1.2.3".
std::string to_string(library_release x);

/// Returns why a member with this release is refused and what to do, as a
/// sentence without its subject: "runs ...". Empty if it is accepted.
std::string release_problem(library_release x);

} // namespace caf::raft
