#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>

namespace caf::raft::test {

/// Runs a function in a process of its own. The destructor kills the process if
/// it still runs. The process sees a copy of this one's memory; only the bytes
/// that it writes come back.
class child {
public:
  /// @param body Gets a descriptor to which it may write.
  explicit child(const std::function<void(int)>& body);

  child(const child&) = delete;

  ~child();

  /// Waits for the next byte that the child writes.
  /// @returns -1 if there are no more.
  int read();

  /// Lets the child continue after `child::wait`.
  void go_on();

  /// For the child: waits until the parent calls `go_on`.
  static void wait();

  void kill();

  /// Waits until the process has ended.
  /// @returns The signal that killed it; zero if there was none.
  int join();

private:
  int pid_ = -1;
  int from_ = -1;
  int to_ = -1;
};

/// How many cases had which outcome: 'x' if the process crashed, 'h' if it had
/// to be killed because it hung.
using outcomes = std::map<char, size_t>;

size_t count(const outcomes& xs, char outcome);

/// In the form "1200 ok, 3 lost".
std::string to_string(const outcomes& xs,
                      const std::map<char, std::string>& names);

/// Runs `count` cases in child processes, without their output: LMDB may crash
/// on a damaged file.
/// @param run Returns the outcome of a case.
/// @param order Gets the outcome of each case, unless it is null.
void run_cases(size_t count, const std::function<char(size_t)>& run,
               outcomes& result, std::string* order = nullptr);

} // namespace caf::raft::test
