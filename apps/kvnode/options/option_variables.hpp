#pragma once

#include "kvnode/process/environment.hpp"

#include <CLI/CLI.hpp>

#include <string>
#include <vector>

namespace kvnode {

/// The options that are set by environment variables: KVNODE_DATA_DIR stands
/// for `--data-dir`. An option on the command line takes precedence over its
/// variable, and a variable over the configuration file.
class option_variables {
public:
  /// @param app       Defines the options.
  /// @param arguments The command line.
  option_variables(const CLI::App& app,
                   const std::vector<std::string>& arguments,
                   const environment& variables);

  /// Returns the options as further arguments of the command line.
  const std::vector<std::string>& as_arguments() const {
    return arguments_;
  }

  /// Returns an error message with the names of variables instead of the
  /// options that they have set.
  std::string with_names(std::string message) const;

private:
  struct variable {
    std::string option;
    std::string name;
  };

  std::vector<variable> found_;
  std::vector<std::string> arguments_;
};

} // namespace kvnode
