#pragma once

#include <string_view>

namespace kvnode {

/// Ends the reason for which a member that has diverged distrusts its directory. Offline tools
/// know such a directory by it, also one of 0.3.0: all its checksums hold.
constexpr std::string_view diverged_reason
  = ", its state differed from that of the majority";

} // namespace kvnode
