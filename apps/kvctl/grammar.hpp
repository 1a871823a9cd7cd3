#pragma once

// The commands and options of kvctl, with their help.

#include "kvctl/options.hpp"

#include <CLI/CLI.hpp>

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace kvctl {

/// The values as given, before they are converted and checked.
struct raw_options {
  std::string endpoints;
  std::string timeout;
  bool json = false;
  std::string output;
  std::string subject;
  bool is_prefix = false;
  /// The command that `help` is about.
  std::vector<std::string> topic;
  /// May be empty, but not missing.
  std::optional<std::string> value;
  std::string file;
  bool if_absent = false;
  bool if_present = false;
  std::string if_version;
  std::string if_index;
  std::string consistency;
  std::string limit;
  std::string id;
  bool overwrites = false;
  bool learner = false;
  bool wait = false;
  bool dry_run = false;
  std::string ttl;
  std::string max_wait;
  std::string lease;
  std::string from;
  bool with_previous = false;
  bool keys_only = false;
  std::string tls_ca;
  std::string tls_cert;
  std::string tls_key;
  std::string token_file;
};

/// Each command with its part of the parser. A command within another one comes
/// after it.
using command_list = std::vector<std::pair<const CLI::App*, command_t>>;

/// Tells the parser all commands. It writes their values to `xs`.
command_list describe_commands(CLI::App& app, raw_options& xs);

} // namespace kvctl
