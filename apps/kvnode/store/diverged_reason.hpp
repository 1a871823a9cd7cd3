#pragma once

#include "kvnode/values/value_disk.hpp"

#include <string>
#include <string_view>

namespace kvnode {

/// Ends the reason for which a member that has diverged distrusts its directory. Offline tools
/// know such a directory by it, also one of 0.3.0: all its checksums hold.
constexpr std::string_view diverged_reason
  = ", its state differed from that of the majority";

/// This file exists from the verdict on, and is set aside with the state.
inline std::string diverged_mark_in(const std::string& data_dir) {
  return values_folder_in(data_dir) + "/diverged";
}

} // namespace kvnode
