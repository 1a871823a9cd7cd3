#pragma once

// `kvnode certs` and `kvnode token`: they prepare certificates and tokens, and
// start no member (docs/operate/security.md).

#include <caf/raft/error.hpp>

#include <string>
#include <string_view>
#include <vector>

namespace kvnode {

namespace raft = caf::raft;

/// Whether this first argument names a command rather than an option.
bool is_command(std::string_view argument);

/// Runs a command.
/// @param args The arguments, beginning with its name.
/// @returns The text to print, or `invalid_argument` with one line.
raft::result_of<std::string> run_command(const std::vector<std::string>& args);

/// Call this before printing the result of a command. If that is a token, and
/// goes to an empty file as after `>FILE`, only the owner may read the file.
void protect_output(int fd, std::string_view text);

} // namespace kvnode
