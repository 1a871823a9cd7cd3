#pragma once

#include <string>
#include <string_view>

namespace http_testing {

/// Removes the headers that every answer has, from Date on.
inline std::string undated(std::string text) {
  static constexpr std::string_view last
    = "X-Content-Type-Options: nosniff\r\n";
  for (auto at = text.find("Date: "); at != text.npos; at = text.find("Date: "))
    text.erase(at, text.find(last, at) + last.size() - at);
  return text;
}

} // namespace http_testing
