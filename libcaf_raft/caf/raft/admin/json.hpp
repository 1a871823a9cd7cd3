#pragma once

#include <nlohmann/json.hpp>

#include <string>

namespace caf::raft::admin {

using json = nlohmann::ordered_json;

/// Replaces what is not UTF-8, such as a path in a message of the system.
std::string dump(const json& value);

inline json text_or_null(const std::string& x) {
  return x.empty() ? json(nullptr) : json(x);
}

} // namespace caf::raft::admin
