#include "kvnode/serve/capacity_guard.hpp"

#include "kvnode/capacity/shares.hpp"
#include "kvnode/options/cli.hpp"
#include "kvnode/store/answer_budget.hpp"
#include "kvnode/store/kv_content.hpp"

#include <caf/raft/http/http_settings.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace kvnode {

namespace {

/// The log and each snapshot may map this part of a limited address space.
constexpr uint64_t address_space_per_map = 8;

/// A process cannot map much more than twice this.
constexpr uint64_t largest_mapped_data = uint64_t{1} << 43;

/// Each kind of buffer may take this part of the memory.
constexpr uint64_t memory_per_buffer = 16;

// The memory that allows one more connection: about four times what one takes at worst,
// with the few kilobytes that it may have whatever the others have.
constexpr uint64_t memory_per_plain_connection = 32 << 10;
constexpr uint64_t memory_per_large_connection = 256 << 10;

void scale_down(size_t& setting, uint64_t share, uint64_t least = 1) {
  setting = std::min<uint64_t>(setting, std::max(share, least));
}

} // namespace

void fit_to_machine(options& to, const machine_memory& memory,
                    const disk_usage& disk) {
  auto& group = to.group;
  group.frees_space = adds_no_data;
  scale_down(group.max_open_bytes, memory_to_share(memory) / memory_per_buffer,
             4 * group.max_command_bytes);
  // Smaller answers are in no budget.
  scale_down(group.max_open_requests,
             memory_to_share(memory) / 8 / answer_budget::large);
  auto map = memory.address_space / address_space_per_map;
  scale_down(to.node.map_bytes, map);
  to.node.snapshot_map_bytes = std::max<uint64_t>(
    to.node.snapshot_map_bytes, 2 * std::min(to.max_data, largest_mapped_data));
  scale_down(to.node.snapshot_map_bytes, map);
  if (to.max_data == 0)
    to.max_data = usual_max_data(disk, to.node.snapshot_map_bytes);
  // The log also holds kept entries, and those that come while a snapshot is written.
  auto bytes = std::min<uint64_t>(log_share(disk), to.node.map_bytes) / 4;
  if (bytes >= group.snapshot_bytes)
    return;
  group.snapshot_bytes = bytes;
  if (group.snapshot_ratio == raft::automatic_snapshot_ratio)
    group.snapshot_ratio = 1;
}

void fit_to_machine(http_settings& to, const machine_memory& memory,
                    bool has_tls) {
  auto large_connections = memory_to_share(memory)
                           / memory_per_large_connection;
  scale_down(to.max_http2_connections, large_connections);
  scale_down(to.max_connections,
             has_tls ? large_connections
                     : memory_to_share(memory) / memory_per_plain_connection);
  auto share = memory_to_share(memory) / memory_per_buffer;
  scale_down(to.max_pending_bytes, share, 8 * to.limits.max_body);
  // An answer is copied several times, and grows as JSON.
  scale_down(to.max_held_bytes, share / 2, 8 * to.limits.max_body);
  scale_down(to.max_all_waiting_bytes, share / 4);
}

capacity_guard::capacity_guard(options& opts, http_settings& http,
                               std::shared_ptr<const kv_content> content,
                               const raft::log_line_sink& say) {
  auto memory = measure_memory(opts.max_memory);
  auto disk = [directory = opts.node.data_dir,
               journal = opts.node.journal_bytes] {
    return measure_disk(directory, journal);
  };
  fit_to_machine(opts, memory, disk());
  if (auto safe = usual_max_data({}, opts.node.snapshot_map_bytes);
      opts.max_data > safe)
    say({raft::log_level::warning,
         {},
         fmt::format("--max-data {} is more than the {} whose snapshot fits "
                     "into the address space: "
                     "this member may be unable to send or receive the store",
                     opts.max_data, safe)});
  fit_to_machine(http, memory, opts.client_tls != raft::tls_mode::off);
  watch_ = std::make_shared<capacity_watch>(
    member_limits{.max_data = opts.max_data,
                  .by_memory = key_memory_share(memory)},
    memory_to_share(memory),
    [content = std::move(content)] { return content->usage(); });
  opts.node.max_log_bytes = [watch = watch_] { return watch->max_log_bytes(); };
  auto kept = memory_to_share(memory) / memory_per_buffer;
  auto measure = [watch = watch_, say, disk, kept] {
    release_freed_memory(kept);
    for (auto& x : watch->note(std::chrono::steady_clock::now(), disk(),
                               measure_used_memory()))
      say({x.level, {}, x.advice.empty() ? x.text : x.text + " " + x.advice});
  };
  measure();
  task_.emplace(capacity_watch::interval, measure);
}

size_t capacity_guard::max_watches() const {
  // A watch takes a tenth of this.
  constexpr size_t memory_per_watch = 8 << 10;
  return watch_->report().usable_memory / memory_per_watch;
}

} // namespace kvnode
