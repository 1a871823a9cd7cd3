#pragma once

#include "kvnode/process/environment.hpp"

#include <caf/raft/node_settings.hpp>

#include <string>
#include <vector>

namespace kvnode {

/// Notes how this process can start again. Call it before other threads start.
/// @param args The arguments without the program's name.
/// @param piped_config The file of `--config` if it can be read only once; otherwise empty.
/// @throws std::runtime_error if the member has diverged, and `--repair` is off.
void prepare_rebuild(const caf::raft::node_settings& node,
                     const std::vector<std::string>& args,
                     const std::string& piped_config);

/// The process is shutting down: from now on it ends instead of starting again.
/// Never returns if it is too late for that. The next program then gets `signal`.
void forbid_restart(int signal);

/// Ends the process after a fatal error of the member. If the member has met
/// damage, the process starts again, since each start examines the directory.
[[noreturn]] void end_after_failure(const caf::raft::failure& why);

/// Takes this member out, for a reason that makes its data untrustworthy: it logs the
/// reason, stops serving at once, sets its files aside, and starts again as a member
/// that has lost its directory, which the others readmit (docs/operate/damage.md). With
/// `--repair off` the process ends instead. For any thread.
[[noreturn]] void rebuild_member(const std::string& reason);

/// Starts the member again with its directory as it is. Returns only if the process is shutting
/// down.
void start_again(const std::string& reason);

/// Starts a member that belongs to no cluster yet again, with the id that a running cluster
/// expects at its address. Returns only if the process is shutting down.
void start_again_as(caf::raft::server_id id);

/// Returns that id in the next program; none if this process has not started again.
caf::raft::server_id offered_id(const environment& variables);

} // namespace kvnode
