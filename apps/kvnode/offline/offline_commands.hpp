#pragma once

// The commands of kvnode that work on files while no member runs in them.

#include <optional>
#include <string>
#include <vector>

namespace CLI { // NOLINT(readability-identifier-naming): the name is CLI11's

class App;

} // namespace CLI

namespace kvnode {

/// Runs such a command, which prints its results and complaints itself.
/// @param args The arguments, beginning with its name.
/// @returns The exit status; nothing if there is no such command.
std::optional<int> run_offline_command(const std::vector<std::string>& args);

/// Parses the arguments of a command, beginning with its name.
/// @returns The exit status if it has printed the help or a complaint.
std::optional<int> parse_arguments(CLI::App& app,
                                   const std::vector<std::string>& args);

/// Lets only its owner read stdout if that is an empty file, as after `>FILE`. Call it
/// before printing keys or values.
void make_output_private();

} // namespace kvnode
