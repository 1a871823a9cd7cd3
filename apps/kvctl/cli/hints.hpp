#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace kvctl {

/// Says what to use instead of an unknown command or option: one of another
/// tool, or a typing error.
/// @param known The commands and options that are valid in its place.
/// @returns A sentence; empty if there is no good guess.
std::string hint_for(std::string_view word,
                     const std::vector<std::string>& known);

} // namespace kvctl
