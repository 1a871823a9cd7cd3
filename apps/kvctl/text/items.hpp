#pragma once

// Keys and their values in kvnode's JSON (docs/store/http.md).

#include "kvctl/text/output.hpp"

#include <string>

namespace kvctl {

std::string key_of(const json& item);

/// Returns a field that has base64 as a further column; nothing if it is absent.
std::string base64_column(const json& item, const char* name);

/// One line for each item of a transaction or a lease, with its value if it has one.
std::string record_rows(const json& items, const std::string& indent);

} // namespace kvctl
