#pragma once

// Parses requests for membership changes. All errors are `invalid_argument`
// with a sentence for the client.

#include "kvnode/requests/http_message.hpp"
#include "kvnode/requests/routes.hpp"
#include "kvnode/text.hpp"

#include <caf/raft/error.hpp>

#include <string_view>
#include <vector>

namespace kvnode {

/// Whether the port of `HOST:PORT` is 0, at which nobody accepts connections.
bool has_port_0(std::string_view address);

/// Refuses wildcard addresses and port 0, except for members that already have
/// them: a cluster on a single machine works with wildcard addresses.
raft::result_of<raft::done>
check_addresses(const raft::change& change,
                const std::vector<raft::member>& members);

/// `POST /members`: `{"id":4,"address":"HOST:PORT","voter":true}`. Without `id`
/// the member gets the next free one; `voter` is true by default.
raft::result_of<ask_change> parse_new_member(const http_request& from,
                                             const query_string& query);

/// `PUT /members`: a list of such members.
raft::result_of<ask_change> parse_all_members(const http_request& from,
                                              const query_string& query);

/// `POST /members/ID`: `{"voter":true}`, `{"voter":false}` or
/// `{"address":"HOST:PORT"}`.
raft::result_of<ask_change> parse_member_change(const http_request& from,
                                                std::string_view id,
                                                const query_string& query);

/// `DELETE /members/ID` and `DELETE /members/HOST:PORT`.
raft::result_of<ask_change> parse_removal(const http_request& from,
                                          std::string_view member,
                                          const query_string& query);

/// CKite's `POST /members/HOST:PORT`.
raft::result_of<ask_change> parse_new_address(const http_request& from,
                                              std::string_view address,
                                              const query_string& query);

/// raftexample's `POST /ID`; the body is the URL of the member.
raft::result_of<ask_change> parse_example_member(const http_request& from,
                                                 std::string_view id);

/// CKite's `/changecluster/HOST:PORT,...`.
raft::result_of<ask_change> parse_cluster_list(std::string_view list);

} // namespace kvnode
