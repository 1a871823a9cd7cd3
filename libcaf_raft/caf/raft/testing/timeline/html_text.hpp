#pragma once

#include <string>
#include <string_view>

namespace caf::raft::testing {

/// Escapes text for the content of an HTML element or a quoted attribute.
std::string html_escaped(std::string_view text);

/// Formats text as a JSON string, including the quotation marks. The result can
/// be embedded in a `script` element: it never closes the element.
std::string json_string(std::string_view text);

} // namespace caf::raft::testing
