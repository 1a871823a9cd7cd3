#pragma once

#include "caf/raft/admin/reporter.hpp"
#include "caf/raft/http/http_message.hpp"

#include <span>

namespace caf::raft::admin {

/// Answers GET /explain: why there is no leader, or why requests, members and
/// snapshots wait. docs/operate/explain.md describes the fields and codes.
/// @param from   The status with its connections.
/// @param as_text Whether to answer with text for people instead of JSON.
http_answer explanation_answer(const raft::status& from, bool as_text,
                               std::span<const reporter> more = {});

} // namespace caf::raft::admin
