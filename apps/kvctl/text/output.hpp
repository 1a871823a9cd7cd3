#pragma once

// The two formats of output: tables and JSON.

#include <nlohmann/json.hpp>

#include <string>
#include <vector>

namespace kvctl {

/// Keeps the order of the fields.
using json = nlohmann::ordered_json;

/// Returns a line of JSON, in ASCII: it is harmless on terminals.
std::string json_line(const json& x);

/// Aligns columns. Escapes the cells, so that each row is one line.
std::string table(const std::vector<std::vector<std::string>>& rows);

/// A field as people read it: text without quotes, and a dash for null.
std::string cell(const json& value);

/// Whether a boolean field is present and true.
bool is_set(const json& object, const char* field);

} // namespace kvctl
