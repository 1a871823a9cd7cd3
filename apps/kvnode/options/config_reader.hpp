#pragma once

#include <CLI/CLI.hpp>

#include <vector>

namespace kvnode {

/// Reads lines of the form `NAME = VALUE` from a file saved by any editor (see
/// `plain_text`). CLI11's own reader takes an IPv6 address for a list and does
/// not report the line of an error.
class config_reader : public CLI::ConfigTOML {
public:
  /// @param app Defines the options that a file may set. Must outlive this
  ///            object.
  explicit config_reader(const CLI::App& app) : app_(app) {
    // nop
  }

  /// @throws CLI::FileError with the number and the text of the invalid line.
  std::vector<CLI::ConfigItem> from_config(std::istream& from) const override;

private:
  const CLI::App& app_;
};

} // namespace kvnode
