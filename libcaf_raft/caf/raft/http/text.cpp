#include "caf/raft/http/text.hpp"

#include <boost/algorithm/string/predicate.hpp>
#include <boost/locale/utf.hpp>
#include <fmt/format.h>
#include <kj/encoding.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <iterator>

namespace caf::raft::admin {

namespace {

/// Decodes percent-encoding.
/// @param plus_is_space Whether a `+` is a space, as in HTML forms.
std::optional<std::string> uri_decoded(std::string_view xs,
                                       bool plus_is_space) {
  if (xs.find('%') == xs.npos && (!plus_is_space || xs.find('+') == xs.npos))
    return std::string{xs};
  auto result
    = kj::decodeBinaryUriComponent(kj::arrayPtr(xs.data(), xs.size()),
                                   kj::DecodeUriOptions{false, plus_is_space});
  if (result.hadErrors)
    return std::nullopt;
  auto text = result.asChars();
  return std::string{text.begin(), text.end()};
}

/// Removes the text up to and including the first `separator` from `from`.
/// @returns The text before the separator, or all of it.
std::string_view cut(std::string_view& from, char separator) {
  auto end = from.find(separator);
  auto result = from.substr(0, end);
  from = end == from.npos ? std::string_view{} : from.substr(end + 1);
  return result;
}

/// A set of characters. Faster than a search for each character.
class char_set {
public:
  constexpr explicit char_set(std::string_view all) {
    for (auto x : all)
      has_[static_cast<uint8_t>(x)] = true;
  }

  constexpr bool has_all(std::string_view xs) const {
    return std::all_of(xs.begin(), xs.end(), [this](char x) {
      return has_[static_cast<uint8_t>(x)];
    });
  }

private:
  std::array<bool, 256> has_{};
};

/// Whether a character ends a line, controls a terminal or changes the direction
/// of the text after it.
bool is_control(uint32_t x) {
  return x < 0x20 || (x >= 0x7f && x < 0xa0) || x == 0x61c || x == 0x200e
         || x == 0x200f || (x >= 0x2028 && x <= 0x202e)
         || (x >= 0x2066 && x <= 0x2069);
}

} // namespace

std::optional<std::string> percent_decoded(std::string_view xs) {
  return uri_decoded(xs, false);
}

std::optional<query_string> query_string::parse(std::string_view xs) {
  query_string result;
  while (!xs.empty()) {
    auto value = cut(xs, '&');
    auto name = uri_decoded(cut(value, '='), true);
    auto decoded = uri_decoded(value, true);
    if (!name || !decoded)
      return std::nullopt;
    result.parameters_.emplace_back(std::move(*name), std::move(*decoded));
  }
  return result;
}

std::optional<std::string_view>
query_string::find(std::string_view name) const {
  for (auto& [key, value] : parameters_)
    if (key == name)
      return value;
  return std::nullopt;
}

std::optional<bool> parse_flag(std::string_view xs) {
  auto fits = [xs](std::string_view word) { return boost::iequals(xs, word); };
  if (std::ranges::any_of(std::array{"", "true", "yes", "on", "1"}, fits))
    return true;
  if (std::ranges::any_of(std::array{"false", "no", "off", "0"}, fits))
    return false;
  return std::nullopt;
}

bool is_on(const query_string& from, std::string_view name) {
  return parse_flag(from.find(name).value_or("no")).value_or(true);
}

std::optional<uint64_t> parse_number(std::string_view xs) {
  uint64_t result = 0;
  auto last = xs.data() + xs.size();
  auto [end, error] = std::from_chars(xs.data(), last, result);
  if (error != std::errc{} || end != last)
    return std::nullopt;
  return result;
}

std::string_view consistency_name(read_as::kind x) {
  using enum read_as::kind;
  return x == at_least ? "at-least" : x == at_most ? "at-most" : to_string(x);
}

std::optional<read_as::mode> read_mode_named(std::string_view xs) {
  using enum read_as::kind;
  constexpr uint64_t one_year_ms = 365ULL * 24 * 60 * 60 * 1000;
  for (auto kind : {linearizable, lease, local})
    if (xs == consistency_name(kind))
      return read_as::mode{.kind = kind};
  auto colon = xs.find(':');
  auto number = parse_number(colon == xs.npos ? "" : xs.substr(colon + 1));
  if (number && xs.substr(0, colon) == consistency_name(at_least))
    return read_as::at_least{*number};
  if (number && xs.substr(0, colon) == consistency_name(at_most))
    return read_as::at_most{
      std::chrono::milliseconds(std::min(*number, one_year_ms))};
  return std::nullopt;
}

std::string_view trimmed(std::string_view xs) {
  static constexpr std::string_view space = " \t\r\n";
  xs.remove_prefix(std::min(xs.find_first_not_of(space), xs.size()));
  return xs.substr(0, xs.find_last_not_of(space) + 1);
}

bool is_host(std::string_view xs) {
  // The colons within an IPv6 address do not begin a port.
  auto is_literal = xs.starts_with('[');
  auto name_end = is_literal ? std::min(xs.find(']'), xs.size()) : 0;
  auto colon = std::min(xs.find(':', name_end), xs.size());
  auto host = xs.substr(0, colon);
  auto port = xs.substr(std::min(colon + 1, xs.size()));
  static constexpr char_set digits{"0123456789"};
  if (!digits.has_all(port))
    return false;
  if (is_literal)
    return host.size() > 2 && host.back() == ']'
           && host.find_first_not_of("0123456789abcdefABCDEF:.", 1)
                == host.size() - 1;
  static constexpr char_set allowed{
    "0123456789abcdefghijklmnopqrstuvwxyz"
    "ABCDEFGHIJKLMNOPQRSTUVWXYZ-._~!$&'()*+,;=%"};
  return allowed.has_all(host)
         && (host.find('%') == host.npos || percent_decoded(host));
}

bool is_utf8(std::string_view xs) {
  namespace utf = boost::locale::utf;
  auto next = xs.begin();
  while (next != xs.end())
    if (!utf::is_valid_codepoint(utf::utf_traits<char>::decode(next, xs.end())))
      return false;
  return true;
}

std::string on_one_line(std::string_view xs) {
  namespace utf = boost::locale::utf;
  std::string result;
  for (auto next = xs.begin(); next != xs.end();) {
    auto first = next;
    auto x = utf::utf_traits<char>::decode(next, xs.end());
    if (!utf::is_valid_codepoint(x)) {
      next = first + 1;
      append_format(result, "\\x{:02x}", static_cast<uint8_t>(*first));
    } else if (x == 0x0a) {
      result += "\\n";
    } else if (is_control(x)) {
      append_format(result, "\\u{:04x}", x);
    } else {
      result.append(first, next);
    }
  }
  return result;
}

std::string escaped(std::string_view xs, std::string_view plain) {
  namespace utf = boost::locale::utf;
  std::string result;
  for (auto next = xs.begin(); next != xs.end();) {
    auto first = next;
    auto x = utf::utf_traits<char>::decode(next, xs.end());
    auto is_valid = utf::is_valid_codepoint(x);
    if (!is_valid)
      next = first + 1;
    if ((is_valid && !is_control(x) && x != '\\')
        || plain.find(*first) != plain.npos)
      result.append(first, next);
    else if (auto i = std::string_view{"\n\t\\"}.find(*first); i != xs.npos)
      result += {'\\', "nt\\"[i]};
    else
      for (; first != next; ++first)
        append_format(result, "\\x{:02x}", static_cast<uint8_t>(*first));
  }
  return result;
}

std::string_view for_json_parser(std::string_view xs) {
  auto zero = xs.find('\0');
  return xs.find_first_not_of('\0', zero) == xs.npos ? xs : "";
}

std::string base64(std::string_view xs) {
  return kj::encodeBase64(kj::arrayPtr(xs.data(), xs.size()).asBytes()).cStr();
}

std::optional<std::string> base64_decoded(std::string_view xs) {
  auto digits = std::count_if(xs.begin(), xs.end(),
                              [](char x) { return x != '\r' && x != '\n'; });
  auto result = kj::decodeBase64(kj::arrayPtr(xs.data(), xs.size()));
  // kj skips all white space, and needs no padding.
  if (result.hadErrors || digits % 4 != 0
      || xs.find_first_of(" \t\f") != xs.npos)
    return std::nullopt;
  return std::string{result.begin(), result.end()};
}

void append_vformat(std::string& to, fmt::string_view format,
                    fmt::format_args args) {
  fmt::vformat_to(std::back_inserter(to), format, args);
}

} // namespace caf::raft::admin
