#include "kvnode/capacity/shares.hpp"

#include "kvnode/store/kv_requests.hpp"

#include <algorithm>
#include <variant>

namespace kvnode {

namespace {

/// The memory of the program, its threads and the newest entries.
constexpr uint64_t memory_of_program = 64 << 20;

/// The keys get so many fifths of the other memory. The rest is for the history, the newest
/// values, the buffers and the page cache.
constexpr uint64_t fifths_for_keys = 3;

/// The files of the values with their history and garbage, and a snapshot for another member.
/// At times they need more, up to the quarter of the space that the log leaves of its half.
constexpr uint64_t snapshot_space_per_data = 3;

/// With less, the log would have no room for a large value.
constexpr uint64_t least_log_share = 12 << 20;

uint64_t space_of_member(const disk_usage& x) {
  return x.free + x.log + x.snapshots + x.values;
}

bool has_puts(const transaction& x) {
  auto puts = [](const transaction_part& part) {
    auto* nested = std::get_if<transaction>(&part);
    return nested != nullptr ? has_puts(*nested)
                             : std::holds_alternative<put_key>(part);
  };
  return std::any_of(x.success.begin(), x.success.end(), puts)
         || std::any_of(x.failure.begin(), x.failure.end(), puts);
}

} // namespace

uint64_t memory_to_share(const machine_memory& memory) {
  // Files take half of the address space, and stacks some more.
  return std::min(memory.usable, memory.address_space / 4);
}

uint64_t key_memory_share(const machine_memory& memory) {
  auto all = memory_to_share(memory);
  return (all - std::min(memory_of_program, all / 2)) / 5 * fifths_for_keys;
}

uint64_t recent_values_share(const machine_memory& memory) {
  return std::clamp<uint64_t>(memory_to_share(memory) / 32, 4 << 20, 64 << 20);
}

uint64_t usual_max_data(const disk_usage& disk, uint64_t snapshot_limit) {
  // A snapshot also has the history.
  auto result = snapshot_limit / 2;
  if (disk.size == 0)
    return result;
  return std::min(result, data_share({.size = disk.size, .free = disk.size}));
}

uint64_t log_share(const disk_usage& disk) {
  if (disk.size == 0)
    return UINT64_MAX;
  return std::max(space_of_member(disk) / 4, least_log_share);
}

uint64_t data_share(const disk_usage& disk) {
  if (disk.size == 0)
    return 0;
  // The file of the log never shrinks.
  auto all = space_of_member(disk);
  auto rest = all
              - std::min(all, std::max({disk.log, all / 2, least_log_share}));
  return std::max<uint64_t>(rest / snapshot_space_per_data, 1);
}

uint64_t share_without_checkpoints(uint64_t share, const disk_usage& disk) {
  // The share leaves enough if the log has only its quarter. That of 0.3.0 may have half.
  // A member that sends or gets a snapshot has one more for a while.
  auto all = space_of_member(disk);
  // A log that has filled its quarter measures slightly more.
  if (share <= 1 || disk.log <= all / 4 + all / 64)
    return share;
  return std::clamp((all - disk.log) / 6, share - share / 2, share);
}

uint64_t space_for_migration(uint64_t bytes, uint64_t least_file_bytes,
                             bool is_alone) {
  // A few values can wait in memory. More need the reserve of the disk beside them.
  if (bytes < least_file_bytes)
    return 0;
  auto garbage = bytes / (is_alone ? 8 : 2);
  auto next_snapshot = is_alone ? 0 : bytes;
  return bytes + garbage + next_snapshot + 3 * least_file_bytes;
}

bool adds_no_data(raft::bytes_view command) {
  auto any = decode_any_command(command);
  if (!any)
    return false;
  if (auto* plain = std::get_if<kvnode::command>(&*any))
    return plain->op == kvnode::command::op_t::del;
  auto& request = std::get<store_request>(*any);
  if (auto* parts = std::get_if<transaction>(&request))
    return !has_puts(*parts);
  // A user who cannot log in can delete nothing. Access must be revocable, too.
  if (auto* x = std::get_if<user_change>(&request))
    return x->op != user_change::op_t::add_user
           && x->op != user_change::op_t::add_role
           && x->op != user_change::op_t::grant_role
           && x->op != user_change::op_t::grant_range;
  return std::holds_alternative<revoke_lease>(request)
         || std::holds_alternative<expire_lease>(request)
         || std::holds_alternative<renew_lease>(request)
         || std::holds_alternative<compact_history>(request)
         || is_any_of<member_record, value_repair>(request);
}

} // namespace kvnode
