#pragma once

// JSON bodies of answers; docs/store/http.md describes their fields.

#include "caf/raft/admin/reporter.hpp"
#include "caf/raft/requests.hpp"

#include <span>
#include <string>

namespace caf::raft::admin {

/// GET /status, without the counters of the server.
nlohmann::ordered_json status_view(const raft::status& from,
                                   std::span<const reporter> more = {},
                                   const command_viewer& commands = {});

/// GET /members.
std::string members_json(const raft::status& from);

/// The result of a membership change.
std::string change_json(const members_changed& from);

/// GET /log. Ends early, with `next` set, at 4 MiB of commands.
std::string log_json(const log_page& from, const command_viewer& commands = {});

/// One entry, as GET /log has it: ASCII without a line end.
std::string entry_json(const entry& from, const command_viewer& commands = {});

} // namespace caf::raft::admin
