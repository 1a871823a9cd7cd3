#pragma once

// Reads values that are in no cache, on other threads.

#include "kvnode/values/disk_tasks.hpp"
#include "kvnode/values/value_disk.hpp"

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <vector>

namespace kvnode {

/// Bytes in a file. They stay readable if the file is replaced meanwhile.
struct file_place {
  value_file_ptr file{};
  uint32_t offset = 0;
  uint32_t size = 0;
};

class value_fetch;

using value_fetch_ptr = std::shared_ptr<value_fetch>;

/// The fetches of a member, for any thread.
///
/// A request that has waited for a fetch is repeated from its beginning. It usually finds its
/// values in the page cache then. If the kernel has dropped them again, or cannot read without
/// waiting at all, it finds them here.
class fetch_table {
public:
  /// @param most_bytes While the fetches of `fetch_kind::in_turn` hold this much, further ones wait.
  fetch_table(task_runner runner, uint64_t most_bytes)
    : runner_(std::move(runner)),
      most_bytes_(most_bytes) {
    // nop
  }

  /// Returns a finished fetch that has these bytes; null if there is none.
  value_fetch_ptr find(const file_place& wanted) const;

private:
  friend class value_fetch;

  task_runner runner_;
  uint64_t most_bytes_;
  std::atomic<uint64_t> held_bytes_ = 0;
  mutable std::mutex mutex_;
  std::vector<std::weak_ptr<value_fetch>> finished_;
};

enum class fetch_kind : uint8_t {
  /// For the requests of clients, of which there may be thousands.
  in_turn,
  at_once,
  /// Bypasses the page cache, and is not listed in the table.
  from_disk,
};

/// One read of several values. A value that cannot be read is empty, and so fails its check.
class value_fetch : public std::enable_shared_from_this<value_fetch> {
public:
  /// @param earlier Other fetches that the same request needs. This one keeps them, so each
  ///                repetition of the request gets further than the one before.
  value_fetch(std::shared_ptr<fetch_table> table,
              std::vector<file_place> places, fetch_kind kind,
              std::vector<value_fetch_ptr> earlier = {});

  ~value_fetch();

  value_fetch(const value_fetch&) = delete;
  value_fetch& operator=(const value_fetch&) = delete;

  /// Begins the work as soon as that is allowed. For one thread.
  bool is_finished();

  /// @pre It is finished.
  std::optional<raft::bytes_view> find(const file_place& wanted) const;

private:
  void read_all();

  std::shared_ptr<fetch_table> table_;
  /// Ordered by file and offset.
  std::vector<file_place> places_;
  /// Where each of them is in `content_`, and the end of the last one.
  std::vector<size_t> starts_;
  fetch_kind kind_;
  std::vector<value_fetch_ptr> earlier_;
  raft::bytes content_;
  /// Positions in `places_`. Zeros could not stand for these: they may be the true content.
  std::set<size_t> unreadable_;
  bool has_begun_ = false;
  std::atomic<bool> is_finished_ = false;
};

} // namespace kvnode
