#pragma once

// Takes a snapshot out of a running store. Only the store's thread may read the
// keys in order, so it copies one piece for each query that it gets from the reader.

#include "kvnode/store/data_limit.hpp"
#include "kvnode/store/kv_codec.hpp"
#include "kvnode/values/value_fetch.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

namespace kvnode {

class kv_export;
class kv_state;
class kv_view;

/// The exports of a store. Its functions are for the store's thread.
class export_table {
public:
  /// Says if a payload is the query of an export. No other query has its size.
  static bool is_query(raft::bytes_view payload) {
    return payload.size() == sizeof(uint64_t) + 1;
  }

  /// Begins the export if it is new, and copies its next piece.
  /// @param has_diverged Ends the export instead: its backup would replace good ones.
  /// @returns What the export waits for if it has no bytes for that reason, and else null.
  value_fetch_ptr serve(raft::bytes_view query,
                        const std::shared_ptr<kv_state>& state,
                        bool has_diverged);

  /// Ends the exports that keep too many old values in memory.
  void limit_memory(const kv_state& state) {
    if (is_in_use_.load(std::memory_order_relaxed)) [[unlikely]]
      count_pinned(state);
  }

  /// Ends the exports that have begun, before the store changes its version.
  void end_all();

private:
  friend class kv_export;

  void count_pinned(const kv_state& state);

  /// Also protects the exports.
  std::mutex mutex_;
  std::map<uint64_t, kv_export*> open_;
  uint64_t last_id_ = 0;
  std::atomic<bool> is_in_use_{false};
};

struct export_limits {
  /// The store's thread copies this in less than a millisecond.
  size_t piece_bytes = 128 << 10;
  /// See `kv_export`.
  uint64_t pinned_bytes = 64 << 20;
};

/// The bytes of one `kv_view`, for a reader on any thread. The reader sends `query`
/// to this member, calls `take` after the outcome, and repeats that until the end.
///
/// Versions that are replaced meanwhile stay in memory, and their values on the disk. The export
/// fails once they exceed both the size of the store at its beginning and `pinned_bytes`, or
/// `kv_state::spare_memory`.
class kv_export {
public:
  struct piece {
    raft::bytes content{};
    bool is_last = false;
    // These describe the whole state.
    version_t revision{};
    uint64_t keys = 0;
  };

  /// @param table Must outlive the export.
  explicit kv_export(export_table& table, export_limits limits = {});

  ~kv_export();

  kv_export(const kv_export&) = delete;
  kv_export& operator=(const kv_export&) = delete;

  /// The first such query chooses the state, so its outcome has the index.
  raft::bytes query() const;

  /// Returns the bytes that the store has copied since the last call; maybe none.
  raft::result_of<piece> take();

private:
  friend class export_table;

  value_fetch_ptr go_on(const std::shared_ptr<kv_state>& state);
  void count_pinned(const kv_state& present);

  bool fail_if_replaced(const kv_state& present);
  void fail(std::string reason);

  export_table& table_;
  uint64_t id_;
  /// Null until the first query.
  std::shared_ptr<kv_state> state_;
  /// Null after the last piece and after a failure.
  std::unique_ptr<kv_view> view_;
  piece next_;
  std::optional<raft::failure> failure_;
  /// The view alone keeps the changes of the history before this position.
  uint64_t counted_ = 0;
  store_size pinned_;
  store_size most_pinned_;
  export_limits limits_;
};

} // namespace kvnode
