#pragma once

#include "kvnode/store/kv_content.hpp"

#include <caf/raft/state_machine.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

namespace kvnode {

/// Builds a state from the bytes of a kv_view (docs/internals/formats.md has the
/// formats) beside the current one. Both are in memory until the loader is
/// destroyed.
class kv_loader final : public raft::state_loader {
public:
  /// @param of Where `finish` puts the new state. Must outlive the loader,
  ///           which then owns the old state.
  kv_loader(kv_content& of, store_clock clock);

  /// @throws std::runtime_error if the format is unknown, or no store can have
  ///         written these bytes.
  void write(raft::bytes_view from) override;

  /// Gives all leases their full time.
  /// @throws std::runtime_error if the snapshot is incomplete.
  void finish() override;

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
  void check_change(const key_record& x, const stored_key* known) const;
  void move_between_leases(const stored_change& x);

  kv_content& of_;
  store_clock clock_;
  std::shared_ptr<kv_state> fresh_;
  change_source::bounds bounds_;
  bool has_limits_ = false;
  bool has_owners_ = false;
  item next_ = item::format;
  /// The numbers of the next item, if they are complete.
  std::array<uint64_t, 6> numbers_{};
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
};

} // namespace kvnode
