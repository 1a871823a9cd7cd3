#pragma once

#include "caf/raft/types.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace caf::raft {

enum class log_level : uint8_t { error, warning, info, debug };

constexpr std::string_view to_string(log_level x) {
  constexpr std::string_view names[] = {"error", "warning", "info", "debug"};
  return names[static_cast<size_t>(x)];
}

/// One line of the log.
struct log_line {
  log_level level = log_level::info;
  /// The group that it is about; none if it is about the node.
  group_id group;
  /// May contain what other nodes have sent, so it may have any characters.
  std::string_view text;
};

/// Receives the log lines of a node. Called from several threads at once.
using log_sink = std::function<void(log_level, std::string_view)>;

/// The same, with the group of each line.
using log_line_sink = std::function<void(const log_line&)>;

/// Sends log lines to a sink, with a prefix that tells where they come from.
/// Cheap to copy. Without a sink it does nothing.
class logger {
public:
  logger() = default;

  logger(const log_sink& sink, std::string prefix);

  logger(log_line_sink sink, std::string prefix);

  /// Returns a logger for the lines about one group.
  logger of_group(group_id group) const;

  void say(log_level level, std::string_view text) const;

  void error(std::string_view text) const {
    say(log_level::error, text);
  }

  void warning(std::string_view text) const {
    say(log_level::warning, text);
  }

  void info(std::string_view text) const {
    say(log_level::info, text);
  }

  void debug(std::string_view text) const {
    say(log_level::debug, text);
  }

private:
  std::shared_ptr<log_line_sink> sink_;
  std::string prefix_;
  group_id group_;
};

} // namespace caf::raft
