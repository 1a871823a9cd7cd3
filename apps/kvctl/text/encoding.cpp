#include "kvctl/text/encoding.hpp"

#include "kvnode/text.hpp"

#include <caf/raft/support/plain_text.hpp>

#include <fmt/format.h>
#include <kj/encoding.h>

#include <cstddef>
#include <iterator>

namespace kvctl {

namespace {

/// Returns the character at the beginning of a text; empty if that is not
/// UTF-8.
std::string_view first_character(std::string_view text) {
  auto first = static_cast<unsigned char>(text.front());
  size_t size = first < 0x80 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
  auto result = text.substr(0, size);
  return kvnode::is_utf8(result) ? result : std::string_view{};
}

/// Whether a character controls the terminal or the direction of the text.
bool is_control(std::string_view character) {
  auto last = static_cast<unsigned char>(character.back());
  if (character.size() == 1)
    return last < 0x20 || last == 0x7f;
  if (character.size() == 2)
    return (character.front() == '\xc2' && last < 0xa0)
           || character == "\xd8\x9c";
  return character == "\xe2\x80\x8e" || character == "\xe2\x80\x8f"
         || (character.starts_with("\xe2\x80") && last >= 0xa8 && last <= 0xae)
         || (character.starts_with("\xe2\x81") && last >= 0xa6 && last <= 0xa9);
}

std::string escape_sequence(std::string_view bytes) {
  if (bytes == "\n")
    return "\\n";
  if (bytes == "\t")
    return "\\t";
  if (bytes == "\\")
    return "\\\\";
  std::string result;
  for (auto c : bytes)
    fmt::format_to(std::back_inserter(result), "\\x{:02x}",
                   static_cast<unsigned char>(c));
  return result;
}

} // namespace

std::string percent_encoded(std::string_view text) {
  std::string result
    = kj::encodeUriComponent(kj::arrayPtr(text.data(), text.size())).cStr();
  constexpr std::string_view slash = "%2F";
  for (auto at = result.find(slash); at != result.npos;
       at = result.find(slash, at))
    result.replace(at, slash.size(), "/");
  return result;
}

std::string base64_decoded(std::string_view text) {
  auto decoded = kj::decodeBase64(kj::arrayPtr(text.data(), text.size()));
  auto result = decoded.asChars();
  return {result.begin(), result.end()};
}

std::string escaped(std::string_view text, std::string_view plain) {
  std::string result;
  while (!text.empty()) {
    auto next = first_character(text);
    auto is_shown = !next.empty() && !is_control(next) && next != "\\";
    // An invalid byte becomes one escape sequence.
    if (next.empty())
      next = text.substr(0, 1);
    if (is_shown || plain.find(next) != plain.npos)
      result += next;
    else
      result += escape_sequence(next);
    text.remove_prefix(next.size());
  }
  return result;
}

std::string token_in(std::string_view text) {
  auto all = caf::raft::plain_text(text);
  return std::string{kvnode::trimmed(all.substr(0, all.find('\n')))};
}

} // namespace kvctl
