#pragma once

// Encodings of keys and values, in URLs, in JSON and on terminals, and of tokens in
// files.

#include <string>
#include <string_view>

namespace kvctl {

/// Encodes text for the path or the query string of a URL. Slashes stay as they
/// are, since some proxies refuse encoded ones.
std::string percent_encoded(std::string_view text);

/// Decodes what `kvnode::base64` has encoded.
std::string base64_decoded(std::string_view text);

/// Replaces what a terminal would act on instead of showing it, such as control
/// characters, and bytes that are not UTF-8: `\x1b`.
/// @param plain Characters to leave as they are, among the line feed, the tab
///              and the backslash, which otherwise become `\n`, `\t` and `\\`.
std::string escaped(std::string_view text, std::string_view plain = {});

/// Returns the token in the text of a file: its first line, however an editor
/// saved it.
std::string token_in(std::string_view text);

} // namespace kvctl
