#pragma once

#include <string>
#include <string_view>

/// Returns the absolute path of a file that is given relative to test/.
std::string test_file(std::string_view name);
