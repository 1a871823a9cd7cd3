#pragma once

#include <caf/raft/time.hpp>

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

namespace kvnode {

namespace raft = caf::raft;

/// Writes lines to stdout and stderr from its own thread, so that a terminal,
/// container or log shipper that stops reading does not block the member. Lines
/// beyond `max_waiting` are dropped, and so are those that cannot be written, as on a full
/// disk. A notice in their place says how many.
class program_output {
public:
  /// Limit of the text that waits to be written, in bytes.
  static constexpr size_t max_waiting = 1 << 20;

  /// Returns the line that tells how many lines were dropped.
  using notice_maker = std::function<std::string(size_t dropped)>;

  /// Returns the words of that line.
  static std::string loss_text(size_t dropped);

  explicit program_output(notice_maker make_notice = &usual_notice);

  /// Does not wait for the remaining lines to be written; see `flush`.
  ~program_output();

  program_output(const program_output&) = delete;
  program_output& operator=(const program_output&) = delete;

  /// Queues text. Never blocks.
  /// @param fd The file descriptor to write to.
  /// @param text Complete lines, each with its line end.
  void write(int fd, std::string text);

  /// Waits until everything is written.
  /// @returns False if that took longer than `limit`.
  bool flush(raft::timespan limit);

private:
  static std::string usual_notice(size_t dropped);

  struct item {
    int fd;
    std::string text;
    /// How many lines there was no room for after these.
    size_t dropped = 0;
  };

  /// Shared with the thread, which may still be blocked when this object is
  /// destroyed.
  struct state {
    std::mutex mutex;
    std::condition_variable changed;
    std::deque<item> lines;
    size_t waiting = 0;
    bool writing = false;
    bool over = false;
  };

  static void run(const std::shared_ptr<state>& shared,
                  const notice_maker& make_notice);

  std::shared_ptr<state> state_ = std::make_shared<state>();
};

} // namespace kvnode
