#pragma once

#include "kvnode/requests/http_message.hpp"

#include <string_view>

namespace kvnode {

/// Returns a file of the console, the web page in `console/`; null if there is
/// none with this name. Each is served at `/?NAME`: any other path may be a key.
const http_answer* console_file(std::string_view name);

} // namespace kvnode
