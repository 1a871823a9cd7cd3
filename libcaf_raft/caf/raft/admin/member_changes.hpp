#pragma once

// Parses requests for membership changes. All errors are `invalid_argument`
// with a sentence for the client.

#include "caf/raft/error.hpp"
#include "caf/raft/http/group_request.hpp"
#include "caf/raft/http/http_message.hpp"
#include "caf/raft/http/text.hpp"

#include <optional>
#include <string_view>
#include <vector>

namespace caf::raft::admin {

/// Whether the port of `HOST:PORT` is 0, at which nobody accepts connections.
bool has_port_0(std::string_view address);

/// Refuses wildcard addresses and port 0, except for members that already have
/// them: a cluster on a single machine works with wildcard addresses.
result_of<done> check_addresses(const raft::change& change,
                                const std::vector<raft::member>& members);

/// `POST /members`: `{"id":4,"address":"HOST:PORT","voter":true}`. Without `id`
/// the member gets the next free one; `voter` is true by default.
result_of<ask_change> parse_new_member(const http_request& from,
                                       const query_string& query);

/// `PUT /members`: a list of such members.
result_of<ask_change> parse_all_members(const http_request& from,
                                        const query_string& query);

/// `POST /members/ID`: `{"voter":true}`, `{"voter":false}` or
/// `{"address":"HOST:PORT"}`.
result_of<ask_change> parse_member_change(const http_request& from,
                                          std::string_view id,
                                          const query_string& query);

/// `DELETE /members/ID` and `DELETE /members/HOST:PORT`.
result_of<ask_change> parse_removal(const http_request& from,
                                    std::string_view member,
                                    const query_string& query);

/// CKite's `POST /members/HOST:PORT`.
result_of<ask_change> parse_new_address(const http_request& from,
                                        std::string_view address,
                                        const query_string& query);

/// Whether this is a number as raftexample accepts it, in Go's syntax: decimal
/// or hexadecimal with `0x`.
bool is_member_id(std::string_view xs);

/// Parses a number in that syntax.
/// @returns `nullopt` if it is invalid or zero.
std::optional<server_id> parse_member_id(std::string_view xs);

} // namespace caf::raft::admin
