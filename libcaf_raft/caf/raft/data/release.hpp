#pragma once

#include "caf/raft/types.hpp"

#include <string>

// A release forms clusters with the one before it, and with no older one. Of two
// members, the newer one checks that (docs/internals/wire.md, "Versions").

namespace caf::raft {

/// The number of a release, with three decimal digits for each part: 1'002'003
/// stands for 1.2.3. Zero stands for 0.1.0, which states no number.
using library_release = number<struct library_release_tag>;

/// The same as the version of the project in CMakeLists.txt.
inline constexpr library_release this_release{4'000};

/// The oldest release that `this_release` forms clusters with.
inline constexpr library_release previous_release{3'000};

/// Returns "1.2.3".
std::string to_string(library_release x);

/// Returns why a member with this release is refused and what to do, as a
/// sentence without its subject: "runs ...". Empty if it is accepted.
std::string release_problem(library_release x);

} // namespace caf::raft
