#pragma once

#include "kvnode/values/value_disk.hpp"

#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>

namespace kvnode {

/// Ends the reason for which a member that has diverged distrusts its directory. Offline tools
/// know such a directory by it, also one of 0.3.0: all its checksums hold.
constexpr std::string_view diverged_reason
  = ", its state differed from that of the majority";

/// The library's mark for a directory that is not to be trusted. Its text is the reason.
inline std::string distrust_mark_in(const std::string& data_dir) {
  return data_dir + "/DAMAGED";
}

/// A full disk takes that mark without its reason, which may have been a divergence.
inline bool is_distrusted_without_reason(const std::string& data_dir) {
  std::error_code ignored;
  return std::filesystem::file_size(distrust_mark_in(data_dir), ignored) == 0;
}

/// This file exists from the verdict on, and is set aside with the state.
inline std::string diverged_mark_in(const std::string& data_dir) {
  return values_folder_in(data_dir) + "/diverged";
}

} // namespace kvnode
