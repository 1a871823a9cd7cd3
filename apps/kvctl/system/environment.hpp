#pragma once

#include "kvctl/http/attempts.hpp"
#include "kvctl/system/process_control.hpp"

#include <chrono>
#include <functional>
#include <iosfwd>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kvctl {

/// The network, the clock and the process, as the commands use them.
struct environment {
  /// Sends a request once.
  std::function<reply(const endpoint&, const request&, const time_limits&)>
    send;
  /// The same to several endpoints at once.
  std::function<std::vector<reply>(const std::vector<endpoint>&, const request&,
                                   const time_limits&)>
    send_to_all;
  std::function<std::chrono::steady_clock::time_point()> now;
  std::function<void(std::chrono::milliseconds)> pause;
  /// Writes to stdout.
  /// @returns False if that takes no more.
  std::function<bool(std::string_view)> print;
  /// Writes a line to stderr.
  std::function<void(std::string_view)> warn;
  /// Whether stdout is a terminal.
  bool on_terminal = false;
  /// Reads stdin at once, like `read_all`.
  std::function<std::optional<std::string>()> read_stdin;
  /// The same input, to read it line by line.
  std::istream* input = nullptr;
  /// Whether stdin was already read for a token, a certificate or a key.
  bool has_drained_stdin = false;
  /// Takes over the signals. Call it before the first request.
  std::function<process_control&()> take_signals;
  /// Whether a host name may have an address: false only if the resolver knows of none.
  std::function<bool(const std::string&)> has_address;
};

/// How a command ended.
struct command_result {
  outcome code = outcome::done;
  /// An error message with advice; empty if `print` failed.
  std::string problem = {};
  /// If set, the exit status instead of `code`: that of the command of `lock`.
  std::optional<int> status = {};
};

} // namespace kvctl
