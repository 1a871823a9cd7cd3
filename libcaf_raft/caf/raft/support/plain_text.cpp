#include "caf/raft/support/plain_text.hpp"

#include <kj/encoding.h>

#include <cstddef>
#include <cstdint>

namespace caf::raft {

namespace {

/// @param high The position of the high byte in each code unit: 0 or 1.
std::string from_utf16(std::string_view from, size_t high) {
  std::u16string units;
  for (size_t i = 0; i + 1 < from.size(); i += 2)
    units += static_cast<char16_t>(static_cast<uint8_t>(from[i + high]) << 8
                                   | static_cast<uint8_t>(from[i + 1 - high]));
  auto result = kj::decodeUtf16(kj::arrayPtr(units.data(), units.size()));
  return {result.begin(), result.end()};
}

std::string as_utf8(std::string_view from) {
  // Without a byte-order mark, UTF-16 is recognized by the zero byte of its
  // first character, if that is ASCII.
  auto zero_at = [&](size_t i) { return from.size() > 1 && from[i] == '\0'; };
  if (from.starts_with("\xff\xfe") || (zero_at(1) && !zero_at(0)))
    return from_utf16(from, 1);
  if (from.starts_with("\xfe\xff") || (zero_at(0) && !zero_at(1)))
    return from_utf16(from, 0);
  return std::string{from};
}

} // namespace

std::string plain_text(std::string_view from) {
  auto text = as_utf8(from);
  std::string_view rest = text;
  if (rest.starts_with("\xef\xbb\xbf"))
    rest.remove_prefix(3);
  // DOS marks the end of a file with this byte.
  if (rest.ends_with('\x1a'))
    rest.remove_suffix(1);
  std::string result;
  result.reserve(rest.size());
  while (!rest.empty()) {
    auto is_space = rest.starts_with("\xc2\xa0");
    auto is_pair = is_space || rest.starts_with("\r\n");
    result += is_space ? ' ' : rest.front() == '\r' ? '\n' : rest.front();
    rest.remove_prefix(is_pair ? 2 : 1);
  }
  return result;
}

} // namespace caf::raft
