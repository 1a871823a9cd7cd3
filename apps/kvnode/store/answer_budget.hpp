#pragma once

#include <caf/raft/requests.hpp>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <unordered_map>

namespace kvnode {

/// Bounds the memory of the large answers that the store has made and clients have
/// not read. Their size is not known before, and thousands of requests may run at
/// once. For all threads.
class answer_budget {
public:
  /// Smaller answers do not count: the number of open requests bounds them.
  static constexpr size_t large = 8 << 10;

  /// @param lifetime The time after which an answer counts as gone. That of a late
  ///                 request never reaches its client.
  answer_budget(size_t limit, caf::raft::timespan lifetime)
    : limit_(limit),
      lifetime_(lifetime) {
    // nop
  }

  // Every member applies each command, but only that of its client needs the result.

  /// A client of this member has sent a command.
  /// @returns The argument for `end_command`.
  size_t begin_command(caf::raft::bytes_view payload);

  void end_command(size_t hash);

  /// Returns whether a client of this member may be waiting for this command.
  bool is_awaited(caf::raft::bytes_view payload);

  /// Counts a large answer, unless the others have reached the limit. Commands have
  /// twice the limit, since they have taken effect and cannot be repeated.
  bool take(size_t size, caf::raft::request_kind kind,
            caf::raft::time_point now);

  /// Whether `take` would count the answer to a query.
  bool has_room(caf::raft::time_point now);

  size_t limit() const {
    return limit_;
  }

  /// How often `take` has returned false.
  uint64_t refusals() const {
    return refusals_;
  }

  /// The server has received an answer of this size.
  void give_back(size_t size);

  /// Sets the source of the size of the answers that the server still has. With a
  /// null function, returns when no call of the earlier one is under way.
  void count_unread(std::function<size_t()> unread);

private:
  struct taken {
    size_t size;
    caf::raft::time_point ends;
  };

  /// @pre The mutex is locked.
  size_t used(caf::raft::time_point now);

  size_t limit_;
  std::atomic<uint64_t> refusals_ = 0;
  caf::raft::timespan lifetime_;
  std::mutex mutex_;
  std::function<size_t()> unread_;
  /// Oldest first.
  std::deque<taken> underway_;
  size_t sum_ = 0;
  /// The number of open commands, by their hash.
  std::unordered_map<size_t, size_t> commands_;
};

} // namespace kvnode
