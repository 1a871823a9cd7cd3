#pragma once

#include <string>
#include <string_view>

namespace caf::raft {

/// Converts text to UTF-8 with `\n` at the end of lines, however an editor, a
/// terminal or a spreadsheet saved it: with a byte-order mark, as UTF-16, with
/// line ends of Windows or old Macs, or with non-breaking spaces. Text in any
/// other encoding is left unchanged.
/// @note kvctl compiles this file without the rest of the library.
std::string plain_text(std::string_view from);

} // namespace caf::raft
