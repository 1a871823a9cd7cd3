#pragma once

// What the commands print: tables for people, made from kvnode's JSON. All
// functions throw `json::exception` if that has not the fields that
// docs/store/http.md describes.

#include <nlohmann/json.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kvctl {

/// Keeps the order of the fields.
using json = nlohmann::ordered_json;

/// Returns a line of JSON, in ASCII: it is harmless on terminals.
std::string json_line(const json& x);

/// Aligns columns. Escapes the cells, so that each row is one line.
std::string table(const std::vector<std::vector<std::string>>& rows);

/// The key of an item of `GET /kv`.
std::string key_of(const json& item);

/// The first key of the next page of `GET /kv`, if there is one.
std::optional<std::string> next_of(const json& page);

std::string list_heading();

/// One line for each key of a page of `GET /kv`.
std::string list_rows(const json& page);

/// Two lines for each key of a page of `GET /kv`: the key, then its value.
std::string value_rows(const json& page);

/// @param members A list as `GET /members` has it.
std::string members_table(const json& members);

/// What the member at an endpoint says about itself.
struct member_status {
  /// HOST:PORT
  std::string endpoint;
  /// Its `/status`, `/explain` or `/health`; null if it did not answer.
  json status;
  /// Why it did not answer.
  std::string problem;
  /// Whether it has refused to answer, for example without a valid token.
  bool is_refused = false;
  /// Whether `problem` also says what helps.
  bool has_advice = false;
};

struct known_leader {
  uint64_t id = 0;
  /// Where it accepts peers; empty if unknown.
  std::string address;
  /// Its position among the endpoints, if it is one of them.
  std::optional<size_t> endpoint;
};

/// Returns the leader of the highest term that has a known one.
std::optional<known_leader>
find_leader(const std::vector<member_status>& members);

/// The state of all endpoints, and how far the leader's peers are.
std::string status_text(const std::vector<member_status>& members);

/// Whether the member at each endpoint can serve, or why not.
std::string health_text(const std::vector<member_status>& members);

/// What the members at all endpoints wait for, each with what helps below it.
std::string explanation_text(const std::vector<member_status>& members);

} // namespace kvctl
