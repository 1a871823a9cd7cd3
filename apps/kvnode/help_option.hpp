#pragma once

#include <string_view>

namespace kvnode {

/// CLI11 also finds `-h` in a word such as `-home`, so that a mistake would end with success.
inline bool asks_for_help(std::string_view argument) {
  return argument == "-h" || argument == "-help" || argument == "--help";
}

} // namespace kvnode
