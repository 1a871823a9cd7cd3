#pragma once

// Validators for the values of options. Each trims white space, such as the
// carriage return of a variable from a file saved on Windows, and reports an
// error as one sentence with the value and what was expected.

#include <CLI/CLI.hpp>

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace kvnode {

/// Accepts an integer, decimal or hexadecimal with `0x`.
CLI::Validator number_between(uint64_t least, uint64_t most);

/// Accepts a time as `parse_time` does, and gives its milliseconds.
CLI::Validator time_between(std::chrono::milliseconds least,
                            std::chrono::milliseconds most);

/// The same for a time after which data is removed. It refuses a bare number that was
/// probably not meant as milliseconds: 24 for hours, or 3600 for seconds.
CLI::Validator retention_up_to(std::chrono::milliseconds most);

/// Accepts a size as `parse_size` does, and gives its bytes.
CLI::Validator size_between(uint64_t least, uint64_t most);

/// Accepts one of several names, in any case.
/// @param names The spellings of each name; the first one is the result.
CLI::Validator one_of(std::vector<std::vector<std::string>> names);

/// Accepts any text that is not empty.
/// @param expected A description for error messages.
CLI::Validator text_of(const std::string& expected);

/// Accepts the name of a file or directory. Refuses one in quotes, which
/// `docker --env-file` and word processors leave there: it would name another
/// file, or an empty directory.
/// @param expected A description for error messages.
CLI::Validator path_of(const std::string& expected);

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
