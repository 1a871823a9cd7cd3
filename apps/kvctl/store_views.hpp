#pragma once

// The output of watch, txn and lease. As in views.hpp, all functions throw
// `json::exception` if a field is missing.

#include "kvctl/views.hpp"

#include <string>

namespace kvctl {

/// One line for each change in the data of an event: revision, type, key, value
/// and previous value, as far as they are there, with tabs between them.
std::string change_rows(const json& event);

/// One line of JSON for each change, with its revision.
std::string change_lines(const json& event);

/// The branch that has run, then the results of its parts.
std::string transaction_text(const json& answer);

/// @param leases A list as `GET /kv?leases` has it.
std::string leases_table(const json& leases);

/// The answer of `GET /kv?lease=ID`, with a line for each key.
std::string lease_text(const json& lease);

} // namespace kvctl
