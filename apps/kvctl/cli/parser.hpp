#pragma once

#include "kvctl/cli/command.hpp"

#include <string>
#include <variant>
#include <vector>

namespace kvctl {

/// A valid command line.
struct invocation {
  action wanted;
  options opts;
};

/// The result of --help and --version.
struct text_wanted {
  std::string text;
};

struct usage_error {
  /// One line.
  std::string text;
};

/// Parses the command line.
/// @param args The arguments without the program's name.
/// @param usual_endpoints The endpoints that count without `--endpoints`: the
///                        value of KVCTL_ENDPOINTS. Empty: a member on this
///                        machine, at kvnode's default port.
/// @param usual_group The same for `--group`: the value of KVCTL_GROUP.
std::variant<invocation, text_wanted, usage_error>
parse_command_line(const command_list& commands, std::vector<std::string> args,
                   std::string_view usual_endpoints,
                   std::string_view usual_group = {});

} // namespace kvctl
