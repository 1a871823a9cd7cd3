#pragma once

// Parses the parts of a request that several routes use. All errors are
// `invalid_argument` with a sentence for the client.

#include "kvnode/requests/http_message.hpp"
#include "kvnode/store/kv_requests.hpp"
#include "kvnode/text.hpp"

#include <caf/raft/error.hpp>
#include <caf/raft/requests.hpp>

#include <optional>
#include <vector>

namespace kvnode {

/// The maximum number of items in a page of keys or of the log.
constexpr uint64_t max_page_items = 1000;

/// The maximum size of the keys and values in a page that has several.
constexpr uint64_t max_page_bytes = 1 << 20;

raft::result_of<std::string> decode_key(std::string_view encoded);

/// Parses `*` or a list of entity tags. Accepts tags that a proxy changed when
/// it compressed an answer: `W/"7"` and `"7-gzip"` count as `"7"`, since they
/// still stand for one version. Leaves out tags that are none of ours.
raft::result_of<entity_tags> parse_etags(std::string_view text);

/// Parses If-Match and If-None-Match of a write.
/// @returns At least one condition, one of which has to hold. If there are
///          several, all are versions.
raft::result_of<std::vector<condition>>
parse_conditions(const http_request& request);

/// Parses how recent the answer to a read has to be.
raft::result_of<raft::read_as::mode>
parse_consistency(const query_string& from);

/// Returns the kind of a query that is this recent.
raft::request_kind request_kind_for(const raft::read_as::mode& mode);

/// Parses a decimal number other than zero.
raft::result_of<lease_id> parse_lease_id(std::string_view text);

/// Parses the seconds of a lease.
raft::result_of<int64_t> parse_ttl(std::string_view text);

/// Returns the `key_range::key` for all keys with this prefix. It is never empty.
std::string_view first_of_prefix(std::string_view prefix);

/// Parses a parameter of the query string; `otherwise` if it is absent.
raft::result_of<uint64_t> parse_number(const query_string& from,
                                       std::string_view name,
                                       uint64_t otherwise);

raft::result_of<uint64_t> parse_page_limit(const query_string& from);

/// Whether a client wants plain text rather than JSON (RFC 9110, 12.5.1).
/// @param accept The media types that it accepts; empty: any.
bool prefers_text(std::string_view accept);

/// Whether this is a number as raftexample accepts it, in Go's syntax: decimal
/// or hexadecimal with `0x`.
bool is_member_id(std::string_view xs);

/// Parses a number in that syntax.
/// @returns `nullopt` if it is invalid or zero.
std::optional<raft::server_id> parse_member_id(std::string_view xs);

} // namespace kvnode
