#pragma once

#include "kvnode/store/kv_content.hpp"
#include "kvnode/store/kv_view.hpp"

#include <caf/raft/state_machine.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string_view>

namespace kvnode {

/// What the process around a store has to know. Called on the store's thread; each may be null.
struct store_listener {
  /// Is called before each piece of a whole snapshot, with the state so far.
  std::function<void(const kv_state&)> on_loading{};
  /// A checkpoint needs a file that is missing. If this returns, the loader throws.
  std::function<void(const std::string&)> on_lost{};
};

/// Builds a state from the bytes of a kv_view (docs/internals/formats.md has the
/// formats) beside the current one. Both take memory and disk space until the loader is
/// destroyed.
class kv_loader final : public raft::state_loader {
public:
  /// @param of Where `finish` puts the new state. Must outlive the loader,
  ///           which then owns the old state.
  /// @param form `whole`, or `reference` for a checkpoint (checkpoint_view.hpp).
  kv_loader(kv_content& of, store_clock clock,
            value_form form = value_form::whole, store_listener listener = {});

  /// @throws std::runtime_error if the format is unknown, or no store can have
  ///         written these bytes.
  void write(raft::bytes_view from) override;

  /// Gives all leases their full time.
  /// @throws std::runtime_error if the snapshot is incomplete.
  void finish() override;

  bool has_room() const override {
    return fresh_->values->has_room();
  }

private:
  /// Each has some numbers. Those of a member record, a user, a record or a lease with
  /// owners begin with the sizes of two texts, which follow.
  enum class item { format, head, lease, member, user, record, end };

  size_t numbers_of_next() const;
  bool gather(raft::bytes_view& from, size_t size, raft::bytes_view& whole);
  void take_numbers(raft::bytes_view from);
  void take_item(std::string_view first, std::string_view second);
  void take_format();
  void take_head();
  void take_lease(std::string_view owner);
  void take_user_change(std::string_view name, std::string_view rest);
  void take_record(std::string_view key, std::string_view value);
  void open_files();
  value_ref stored_value(std::string_view value);
  void check_change(const stored_record& x, const stored_key* known) const;
  void move_between_leases(const stored_change& x);

  kv_content& of_;
  store_clock clock_;
  bool is_checkpoint_;
  store_listener listener_;
  std::shared_ptr<kv_state> fresh_;
  change_source::bounds bounds_;
  bool has_limits_ = false;
  bool has_owners_ = false;
  bool has_memory_ = false;
  item next_ = item::format;
  /// The numbers of the next item, if they are complete.
  std::array<uint64_t, 8> numbers_{};
  bool has_numbers_ = false;
  /// The first bytes of its numbers or texts.
  raft::bytes begun_;
  uint64_t leases_left_ = 0;
  uint64_t member_records_left_ = 0;
  bool has_users_left_ = false;
  /// Only format 1 states how many there are.
  uint64_t records_left_ = UINT64_MAX;
  /// The revision of the last change; zero before the first one.
  version_t last_change_;
  /// The keys with a lease that has ended. Later changes must take them off.
  uint64_t orphans_ = 0;
  /// The values of a checkpoint, and the bytes that follow its last record.
  std::deque<value_range> living_;
  raft::bytes file_list_;
};

} // namespace kvnode
