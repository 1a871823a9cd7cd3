#pragma once

// Reads the arguments of kvnode and of each of its commands, as a table describes them.

#include "kvnode/options/option_values.hpp"
#include "kvnode/process/environment.hpp"
#include "kvnode/process/recent_lines.hpp"

#include <stdexcept>
#include <string>
#include <vector>

namespace kvnode {

/// The words after the name of the program or command.
using argument_list = std::vector<std::string>;

struct option_row {
  /// Without dashes, it names a required argument that is given by position.
  std::string name;
  option_value value;
  /// If it ends with `[...]`, that describes the default.
  std::string help;
  bool is_required = false;
  /// Earlier rows that cannot be used with this one.
  std::vector<std::string> excludes{};
};

using option_rows = std::vector<option_row>;

struct option_table {
  /// Such as `kvnode log`.
  std::string command;
  std::string purpose;
  option_rows rows;
  /// The end of the help.
  std::string footer{};
  /// Whether it also has `--config` and `--version`.
  bool is_main = false;
};

/// The result of `--help` and `--version`: text to print, after which the program exits.
struct text_wanted : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Sets the variables of the table from `--opt VALUE` and `--opt=VALUE`, variables like
/// `KVNODE_OPT`, and the file of `--config`, in this order of precedence.
/// @param finish Gets the options that were given, to check them against each other.
/// @throws text_wanted, or `invalid_option` with one line.
void read_arguments(const option_table& table, const argument_list& args,
                    const environment& variables = {},
                    const std::function<void(const option_list&)>& finish = {});

} // namespace kvnode
