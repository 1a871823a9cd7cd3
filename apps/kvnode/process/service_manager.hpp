#pragma once

#include "kvnode/process/environment.hpp"

#include <caf/raft/log.hpp>
#include <caf/raft/status.hpp>
#include <caf/raft/time.hpp>

#include <optional>
#include <string>
#include <string_view>

#include <sys/types.h>

namespace kvnode {

namespace raft = caf::raft;

/// Tells systemd how the process is doing, by the protocol of sd_notify(3).
/// Does nothing if the process was not started as a service of `Type=notify`.
class service_manager {
public:
  /// @param variables Has NOTIFY_SOCKET, WATCHDOG_USEC and WATCHDOG_PID.
  /// @param me        The id of this process.
  service_manager(const environment& variables, pid_t me);

  /// Sends a message: `NAME=VALUE`, several separated by line ends. Waits at
  /// most 100 ms if systemd does not read.
  void notify(std::string_view message) const;

  /// How often the process has to send `WATCHDOG=1`, at least: otherwise it is
  /// restarted. Empty if there is no watchdog.
  std::optional<raft::timespan> watchdog() const {
    return watchdog_;
  }

private:
  std::string socket_;
  std::optional<raft::timespan> watchdog_;
};

/// Returns what a line begins with so that systemd's journal knows its priority:
/// `<3>` for an error. Empty unless `fd` leads to the journal.
/// @param variables Has JOURNAL_STREAM, which child processes of a service also
///                  get if their output goes elsewhere.
std::string_view journal_prefix(const environment& variables, int fd,
                                raft::log_level level);

/// Whether the log of a member makes progress: whether it has stored something
/// within `limit`, or has nothing to store. A full disk does not count as a
/// lack of progress, since a restart frees no space.
bool log_makes_progress(const raft::status& from, raft::timespan limit);

} // namespace kvnode
