#pragma once

#include "kvctl/system/environment.hpp"

#include <optional>
#include <string>

namespace kvctl {

/// Describes `errno`.
std::string last_error();

/// Reads to the end of a file, but not much more than the largest value.
/// @returns `nullopt` if that fails; `errno` has the reason.
std::optional<std::string> read_all(int fd);

std::optional<std::string> read_file(const std::string& path);

/// Returns whether this is a name of stdin, and that can be read only once.
bool is_piped_stdin(const std::string& path);

/// Refuses a file, or `-` for stdin, that would seem empty since it has been read already.
command_result check_input(const std::string& file, const environment& env);

/// Reads the body of a request from a file, or from stdin if that is `-`.
command_result read_body(const std::string& file, const environment& env,
                         request& to);

} // namespace kvctl
