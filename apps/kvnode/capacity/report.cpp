#include "kvnode/capacity/report.hpp"

#include <fmt/format.h>

#include <cmath>
#include <string_view>
#include <utility>

namespace kvnode {

namespace raft = caf::raft;

namespace {

/// Warnings begin at four fifths of a limit.
bool is_near_limit(uint64_t size, uint64_t limit) {
  return limit > 0 && size >= limit - limit / 5;
}

/// Returns a sentence if the store will be full within two days.
std::string forecast_of(const capacity_report& x) {
  if (x.growth.data <= 0 || x.store.data_bytes >= x.limit())
    return {};
  auto left = static_cast<double>(x.limit() - x.store.data_bytes);
  auto minutes = std::ceil(left / x.growth.data / 60);
  if (minutes > 48 * 60)
    return {};
  return minutes < 120
           ? fmt::format(" At this rate it is full in {:.0f} min.", minutes)
           : fmt::format(" At this rate it is full in {:.0f} h.", minutes / 60);
}

raft::finding finding_of(space_shortage x) {
  auto text = fmt::format(
    "The disk has no room for new values at {} of the members.", x.members);
  if (x.stops_values)
    text += " The others are no majority, so all members refuse values.";
  return {"members_lack_space",
          x.stops_values ? raft::log_level::error : raft::log_level::warning,
          text,
          "Run kvctl health with the endpoints of all members to see which "
          "ones. Free some space on their disks."};
}

bool is_at_limit(const store_usage& store) {
  auto reaches = [&](uint64_t size, uint64_t most) {
    return size >= most - most / 100
           || (store.is_refusing && is_near_limit(size, most));
  };
  return reaches(store.data_bytes, store.limit)
         || reaches(store.memory_bytes, store.memory_limit);
}

} // namespace

bool capacity_report::is_full() const {
  return is_at_limit(store) || store.shortage.stops_values
         || store.shortage.of_lone_member;
}

std::string size_for_people(uint64_t bytes) {
  auto size = static_cast<double>(bytes);
  auto result = fmt::format("{} B", bytes);
  for (auto* unit : {"KiB", "MiB", "GiB", "TiB"})
    if (size /= 1024; size >= 1)
      result = fmt::format("{:.1f} {}", size, unit);
  return result;
}

std::vector<raft::finding> findings_of(const capacity_report& x) {
  std::vector<raft::finding> result;
  auto sizes = fmt::format("its keys and leases take {} of {}",
                           size_for_people(x.store.data_bytes),
                           size_for_people(x.limit()));
  std::string advice = "Delete keys, or raise the limit. It is the smallest "
                       "--max-data of all members, or less if their disks are "
                       "short of space. The default of --max-data follows a "
                       "larger disk only after a restart.";
  if (x.store.limit != UINT64_MAX && x.store.memory_limit == UINT64_MAX)
    advice += " Until all members run a release after 0.3.0, the values must "
              "also fit into the memory of each.";
  auto is_near = is_near_limit(x.store.data_bytes, x.limit());
  auto forecast = forecast_of(x);
  if (is_near_limit(x.store.memory_bytes, x.key_memory_limit())) {
    auto of_memory = fmt::format(
      "without their values, its {} keys and {} leases take {} of the {} that "
      "the memory has for them",
      x.store.keys, x.store.leases, size_for_people(x.store.memory_bytes),
      size_for_people(x.key_memory_limit()));
    std::string more_memory = "The member with the least memory, or the "
                              "smallest --max-memory, sets the limit of keys.";
    sizes = is_near ? sizes + "; " + of_memory : of_memory;
    advice = (is_near ? advice
                      : "Delete keys, or give the members more memory.")
             + " " + more_memory;
    forecast = std::exchange(is_near, true) ? forecast : "";
  }
  if (is_at_limit(x.store))
    result.push_back({"store_full", raft::log_level::error,
                      fmt::format("The store is full: {}. Writes that add "
                                  "data are refused; reads and deletes work.",
                                  sizes),
                      advice});
  else if (is_near)
    result.push_back(
      {"store_nearly_full", raft::log_level::warning,
       fmt::format("The store is nearly full: {}.{}", sizes, forecast),
       advice});
  if (x.own.by_disk < x.own.max_data
      && is_near_limit(x.store.data_bytes, x.own.by_disk))
    result.push_back(
      {"disk_space_low", raft::log_level::warning,
       fmt::format("The disk of this member has {} free, and room for "
                   "{} of data. The store has {}.",
                   size_for_people(x.disk.free), size_for_people(x.own.by_disk),
                   size_for_people(x.store.data_bytes)),
       "Free some space on it, enlarge it, or delete keys."});
  if (x.store.shortage.members > 0)
    result.push_back(finding_of(x.store.shortage));
  return result;
}

void add_metrics(std::vector<raft::metric>& to, const capacity_report& x) {
  auto add = [&](std::string_view name, std::string_view help, auto value,
                 raft::metric_kind kind = raft::metric_kind::gauge) {
    to.push_back({name, help, kind, {{{}, static_cast<double>(value), 0, {}}}});
  };
  add("kvnode_store_keys", "Keys in the store.", x.store.keys);
  add("kvnode_store_leases", "Leases in the store.", x.store.leases);
  add("kvnode_store_data_bytes", "Size of the keys and leases.",
      x.store.data_bytes);
  add("kvnode_store_history_bytes", "Size of the history.",
      x.store.history_bytes);
  add("kvnode_store_limit_bytes", "The cluster's limit of keys and leases.",
      x.limit());
  add("kvnode_store_key_memory_bytes",
      "Size of the keys and leases without their values.",
      x.store.memory_bytes);
  add("kvnode_store_key_memory_limit_bytes",
      "The cluster's limit of that size.", x.key_memory_limit());
  add("kvnode_store_max_data_bytes", "The --max-data of this member.",
      x.own.max_data);
  add("kvnode_store_full", "1 if writes that add data are refused.",
      x.is_full());
  add("kvnode_store_refusals_total", "Writes that were refused for the limit.",
      x.store.refusals, raft::metric_kind::counter);
  add("kvnode_store_growth_keys_per_second",
      "Change of the number of keys in the last five minutes.", x.growth.keys);
  add("kvnode_store_growth_bytes_per_second",
      "Change of the size of the keys and leases in the last five minutes.",
      x.growth.data);
  add("kvnode_memory_used_bytes", "Memory of the process, without files.",
      x.used_memory);
  add("kvnode_memory_limit_bytes", "Memory that the process may use.",
      x.usable_memory);
  add("kvnode_memory_growth_bytes_per_second",
      "Change of the used memory in the last five minutes.", x.growth.memory);
  if (x.disk.size == 0)
    return;
  add("kvnode_disk_size_bytes", "Size of the file system.", x.disk.size);
  add("kvnode_disk_free_bytes", "Free space of the file system.", x.disk.free);
  add("kvnode_disk_used_bytes",
      "Space of the log, the snapshots and the values.",
      x.disk.log + x.disk.snapshots + x.disk.values);
  add("kvnode_disk_values_bytes",
      "Space of the values, with history and garbage.", x.disk.values);
  add("kvnode_disk_limit_bytes",
      "The size of keys and leases that this disk has room for.",
      x.own.by_disk);
  add("kvnode_disk_growth_bytes_per_second",
      "Loss of free space in the last five minutes.", x.growth.disk);
}

} // namespace kvnode
