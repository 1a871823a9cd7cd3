#pragma once

// Parses the parts of a request that several routes use. All errors are
// `invalid_argument` with a sentence for the client.

#include "caf/raft/error.hpp"
#include "caf/raft/http/http_message.hpp"
#include "caf/raft/http/text.hpp"

#include <optional>

namespace caf::raft::admin {

/// The maximum number of items in a page of a list.
constexpr uint64_t max_page_items = 1000;

constexpr auto bad_encoding
  = "a % in the path is not followed by two hexadecimal digits";

/// Parses `*` or a list of entity tags. Accepts tags that a proxy changed when
/// it compressed an answer: `W/"7"` and `"7-gzip"` count as `"7"`, since they
/// still stand for one version. Leaves out tags that are none of ours.
result_of<entity_tags> parse_etags(std::string_view text);

/// If-Match and If-None-Match of a read.
struct read_conditions {
  /// The versions that the client accepts.
  std::optional<entity_tags> only{};
  /// The versions that it already has.
  entity_tags known{};

  /// Returns 412 or 304 in place of the answer, if they say so (RFC 9110, 13.2.2).
  http_answer applied_to(http_answer found) const;
};

result_of<read_conditions> parse_read_conditions(const http_request& from);

/// Parses a parameter of the query string; `otherwise` if it is absent.
result_of<uint64_t> parse_number(const query_string& from,
                                 std::string_view name, uint64_t otherwise);

result_of<bool> parse_flag(const query_string& from, std::string_view name,
                           bool otherwise = false);

result_of<uint64_t> parse_page_limit(const query_string& from);

/// Whether a client wants plain text rather than JSON (RFC 9110, 12.5.1).
/// @param accept The media types that it accepts; empty: any.
bool prefers_text(std::string_view accept);

} // namespace caf::raft::admin
