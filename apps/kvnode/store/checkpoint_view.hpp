#pragma once

// The checkpoint of a store (docs/internals/values.md): a snapshot that has references in place
// of its values, and then the list of the files that have them.

#include "kvnode/store/kv_view.hpp"

#include <memory>
#include <optional>
#include <vector>

namespace kvnode {

class checkpoint_view final : public raft::state_view {
public:
  /// Begins to flush the values.
  /// @param listed Gets the numbers of the files before the view ends.
  checkpoint_view(const std::shared_ptr<kv_state>& of,
                  value_folder::number_set& listed);

  /// Does not end before all values are durable.
  /// @throws raft::in_machine::snapshot_postponed if the disk is full, or a new file is lost.
  bool read(raft::bytes& to, size_t wanted) override;

private:
  void list_files(raft::bytes& to);

  std::shared_ptr<value_store> values_;
  value_folder::number_set& listed_;
  /// The position after the last value.
  uint64_t end_;
  /// Until the files are listed, its pin keeps the cleaner from dropping any of its values.
  kv_view keys_;
  bool has_all_keys_ = false;
  std::optional<std::vector<listed_file>> files_;
  size_t next_file_ = 0;
  size_t next_extent_ = 0;
};

struct file_list {
  uint64_t end = 0;
  std::vector<listed_file> files{};
};

/// Reads the bytes after the last record of a checkpoint.
/// @throws std::runtime_error if no store can have written them.
file_list read_file_list(const raft::bytes& from);

} // namespace kvnode
