#pragma once

#include "kvnode/requests/http_message.hpp"

#include <caf/raft/explain.hpp>
#include <caf/raft/status.hpp>

#include <vector>

namespace kvnode {

/// Answers GET /explain: why there is no leader, or why requests, members and
/// snapshots wait. docs/operate/explain.md describes the fields and codes.
/// @param from   The status with its connections.
/// @param as_text Whether to answer with text for people instead of JSON.
/// @param more   The findings of kvnode itself.
http_answer explanation_answer(const raft::status& from, bool as_text,
                               const std::vector<raft::finding>& more = {});

} // namespace kvnode
