#pragma once

// JSON bodies of answers; docs/store/http.md describes their fields.

#include "kvnode/requests/http_counters.hpp"
#include "kvnode/store/change_source.hpp"
#include "kvnode/store/kv_codec.hpp"

#include <caf/raft/requests.hpp>
#include <caf/raft/status.hpp>

#include <string>

namespace kvnode {

class backup_service;

/// GET /status.
std::string status_json(const raft::status& from, const http_counters& counts,
                        const change_source* history = nullptr,
                        const backup_service* backups = nullptr,
                        const comparison_verdict& compared = {});

/// GET /members.
std::string members_json(const raft::status& from);

/// The result of a membership change.
std::string change_json(const raft::members_changed& from);

/// GET /log. Ends early, with `next` set, at 4 MiB of commands.
std::string log_json(const raft::log_page& from);

/// One entry, as GET /log has it: ASCII without a line end.
std::string entry_json(const raft::entry& from);

/// GET /kv: the items of a page.
std::string page_json(const answer& from);

/// The same from a store with history. The first record that does not fit is
/// `next`.
std::string page_json(const part_result& from, uint64_t limit,
                      version_t revision);

} // namespace kvnode
