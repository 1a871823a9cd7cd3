#pragma once

#include "kvctl/cli/parser.hpp"
#include "kvctl/commands/families.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace kvctl::testing {

using words = std::vector<std::string>;

/// Parses a command line that must be valid.
inline invocation parsed(const words& args, std::string_view endpoints = {}) {
  auto result = parse_command_line(all_commands(), args, endpoints);
  if (auto* error = std::get_if<usage_error>(&result))
    FAIL(error->text);
  REQUIRE(std::holds_alternative<invocation>(result));
  return std::get<invocation>(result);
}

/// Returns why a command line is not valid; empty if it is.
inline std::string refused(const words& args, std::string_view endpoints = {}) {
  auto result = parse_command_line(all_commands(), args, endpoints);
  auto* error = std::get_if<usage_error>(&result);
  return error != nullptr ? error->text : "";
}

inline command_result run_line(const words& args, std::string_view endpoints,
                               const environment& env) {
  auto x = parsed(args, endpoints);
  return run_command(x.wanted, x.opts, env);
}

} // namespace kvctl::testing
