#pragma once

#include "kvnode/store/kv_content.hpp"

#include <caf/raft/state_machine.hpp>

#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace kvnode {

/// Builds a state from the bytes of a kv_view (kv_view.hpp has the format)
/// beside the current one. Both are in memory until the loader is destroyed.
class kv_loader final : public raft::state_loader {
public:
  /// @param of Where `finish` puts the new state. Must outlive the loader,
  ///           which then owns the old state.
  explicit kv_loader(kv_content& of);

  /// @throws std::runtime_error if the format is unknown, keys are not in
  ///         order, or data follows the last key.
  void write(raft::bytes_view from) override;

  /// @throws std::runtime_error if the snapshot is incomplete.
  void finish() override;

private:
  enum class part { head, record_head, key, value, end };

  bool take(raft::bytes_view& from);
  void take_head(raft::bytes_view head);
  void take_record_head(raft::bytes_view head);
  void take_key(raft::bytes_view from);
  bool take_value(raft::bytes_view& from);
  size_t size_of_next() const;
  bool gather(raft::bytes_view& from, raft::bytes_view& whole);
  void next_record();
  void place_all();

  kv_content& of_;
  std::shared_ptr<kv_state> fresh_;
  part next_ = part::head;
  /// The first bytes of the next part, unless that is a value.
  raft::bytes begun_;
  /// How many records are incomplete, including the current one.
  uint64_t left_ = 0;
  uint64_t key_size_ = 0;
  uint64_t value_size_ = 0;
  version_t version_;
  /// The newest records, in order and not yet in the maps. The last one may be
  /// incomplete.
  std::vector<std::pair<std::string, kv_record>> newest_;
};

} // namespace kvnode
