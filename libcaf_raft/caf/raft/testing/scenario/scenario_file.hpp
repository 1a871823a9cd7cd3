#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace caf::raft::testing {

/// The text of a scenario: blocks of commands, each followed by its expected
/// output (docs/internals/testing.md).
///
///     # Comments and empty lines between blocks.
///     command
///     another command
///     ----
///     expected output
///
/// An empty line ends a block.
class scenario_file {
public:
  /// Runs one command and returns its output, as lines.
  using executor = std::function<std::string(std::string_view command)>;

  /// Receives the output of each block when it ends.
  using block_listener = std::function<void(const std::string& output)>;

  explicit scenario_file(std::string text);

  /// Runs all commands.
  /// @returns The text with the actual outputs.
  std::string run(const executor& execute,
                  const block_listener& on_block = {}) const;

  const std::string& text() const {
    return text_;
  }

private:
  std::string text_;
};

/// Describes the first difference between two texts; empty if they are equal.
std::string first_difference(std::string_view expected,
                             std::string_view actual);

} // namespace caf::raft::testing
