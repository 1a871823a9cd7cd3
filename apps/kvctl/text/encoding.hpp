#pragma once

// Encodings of keys and values, in URLs, in JSON and on terminals, and of tokens in
// files.

#include "kvnode/text.hpp"

#include <string>
#include <string_view>

namespace kvctl {

using kvnode::escaped;

/// Encodes text for the path or the query string of a URL. Slashes stay as they
/// are, since some proxies refuse encoded ones.
std::string percent_encoded(std::string_view text);

/// Decodes what `kvnode::base64` has encoded.
std::string base64_decoded(std::string_view text);

/// Returns the token in the text of a file: its first line, however an editor
/// saved it.
std::string token_in(std::string_view text);

} // namespace kvctl
