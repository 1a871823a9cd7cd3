#pragma once

// `kvnode restore` and `kvnode recover` run without a log. So they leave a note in
// the data directory, which the member logs at its first start.

#include "kvnode/process/log_output.hpp"

#include <caf/raft/time.hpp>

#include <string>
#include <string_view>

namespace kvnode {

/// Returns the path of the file that exists while a member's store has users enabled.
inline std::string users_mark_in(const std::string& data_dir) {
  return data_dir + "/has-users";
}

/// Returns whether a file in a data directory exists. False if the directory cannot be
/// entered, which its opening explains better.
/// @throws std::system_error if the disk cannot tell.
bool member_has(const std::string& path);

/// Replaces a file in a data directory durably, and gives it to the directory's owner.
/// @throws std::runtime_error
void write_for_member(const std::string& path, std::string_view text);

/// Notes what this process has done, with the time, its user and its command line.
/// @throws std::runtime_error if the note cannot be written.
void leave_origin_note(const std::string& data_dir, const std::string& action,
                       raft::wall_time now);

/// Whether there is a note that was not logged yet.
bool has_origin_note(const std::string& data_dir);

/// Writes the note to the audit log, if there is one that was not logged yet.
void log_origin_note(const std::string& data_dir, log_output& lines);

} // namespace kvnode
