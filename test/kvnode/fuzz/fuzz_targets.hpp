#pragma once

// The parsers that we wrote, each behind a function that takes any bytes. A wrong input
// must be refused: whatever else it causes, an exception or a crash, is a bug.

#include <string>
#include <string_view>
#include <vector>

namespace kvnode::testing {

struct fuzz_target {
  std::string_view name;
  /// @returns Whether it has accepted something.
  bool (*take)(std::string_view input);
  /// Valid inputs to begin with.
  std::vector<std::string> samples;
};

std::vector<fuzz_target> fuzz_targets();

} // namespace kvnode::testing
