#pragma once

// Parses the parts of a request that several routes for keys use. All errors are
// `invalid_argument` with a sentence for the client.

#include "kvnode/store/kv_requests.hpp"
#include "kvnode/text.hpp"

#include <caf/raft/http/request_fields.hpp>

#include <vector>

namespace kvnode {

/// The maximum size of the keys and values in a page that has several.
constexpr uint64_t max_page_bytes = 1 << 20;

raft::result_of<std::string> decode_key(std::string_view encoded);

/// Parses If-Match and If-None-Match of a write.
/// @returns Comparisons without their key, one of which has to hold; none for a write
///          without conditions. If there are several, each asks for one version.
raft::result_of<std::vector<key_comparison>>
parse_conditions(const http_request& request);

/// Parses how recent the answer to a read has to be.
raft::result_of<raft::read_as::mode>
parse_consistency(const query_string& from);

/// Parses a decimal number other than zero.
raft::result_of<lease_id> parse_lease_id(std::string_view text);

/// Parses the seconds of a lease.
raft::result_of<int64_t> parse_ttl(std::string_view text);

/// Returns the `key_range::key` for all keys with this prefix. It is never empty.
std::string_view first_of_prefix(std::string_view prefix);

} // namespace kvnode
