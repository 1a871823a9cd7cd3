#pragma once

// Encodings of text in URLs, headers and JSON.

#include "caf/raft/read_mode.hpp"

#include <fmt/core.h>

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace caf::raft::admin {

/// Decodes percent-encoding.
/// @returns `nullopt` if a `%` is not followed by two hexadecimal digits.
std::optional<std::string> percent_decoded(std::string_view xs);

/// The part of a URL after the `?`, encoded like an HTML form: `+` is a space.
class query_string {
public:
  /// @returns `nullopt` if the encoding is invalid.
  static std::optional<query_string> parse(std::string_view xs);

  /// Returns the first value of a parameter; an empty one, not `nullopt`, if
  /// the parameter has no value.
  std::optional<std::string_view> find(std::string_view name) const;

  const std::vector<std::pair<std::string, std::string>>& parameters() const {
    return parameters_;
  }

private:
  std::vector<std::pair<std::string, std::string>> parameters_;
};

/// Parses an unsigned decimal number; `nullopt` if `xs` has anything else.
std::optional<uint64_t> parse_number(std::string_view xs);

/// Parses the value of a parameter that turns something on: nothing, `true`, `yes`, `on` or `1`,
/// or one of their opposites, in either case.
std::optional<bool> parse_flag(std::string_view xs);

/// For a parameter that takes any value: returns whether it is there, and does not say no.
bool is_on(const query_string& from, std::string_view name);

/// Returns `linearizable`, `lease`, `at-least`, `at-most` or `local`.
std::string_view consistency_name(read_as::kind x);

/// Parses `linearizable`, `lease`, `at-least:INDEX`, `at-most:MILLISECONDS` or `local`.
std::optional<read_as::mode> read_mode_named(std::string_view xs);

/// Removes white space at both ends.
std::string_view trimmed(std::string_view xs);

/// Whether this is a valid value of the Host header: HOST or HOST:PORT, with
/// IPv6 in brackets, or empty (RFC 9112, 3.2).
bool is_host(std::string_view xs);

/// Whether these bytes are valid UTF-8, as JSON strings must be.
bool is_utf8(std::string_view xs);

/// Returns the text with escapes for control characters and for bytes that are
/// not UTF-8. Whatever it contains, it stays on one line and cannot control a
/// terminal.
std::string on_one_line(std::string_view xs);

/// Shows a key, a value or a name so that no other one looks the same. Replaces what a
/// terminal would act on, and bytes that are not UTF-8: `\x1b`.
/// @param plain Characters to leave as they are, among the line feed, the tab
///              and the backslash, which otherwise become `\n`, `\t` and `\\`.
std::string escaped(std::string_view xs, std::string_view plain = {});

/// Returns a text for the JSON parser, which would stop at a zero byte and ignore
/// the rest. If there is such a rest, returns an empty text, which is no JSON.
std::string_view for_json_parser(std::string_view xs);

std::string base64(std::string_view xs);

/// Accepts only the standard alphabet with padding, and line ends.
std::optional<std::string> base64_decoded(std::string_view xs);

void append_vformat(std::string& to, fmt::string_view format,
                    fmt::format_args args);

/// As `fmt::format_to`, which compiles all of {fmt} again in each source file.
template <class... Ts>
void append_format(std::string& to, fmt::format_string<Ts...> format,
                   Ts&&... xs) {
  append_vformat(to, format, fmt::make_format_args(xs...));
}

} // namespace caf::raft::admin
