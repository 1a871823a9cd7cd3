#include "kvnode/process/damage_counts.hpp"

namespace kvnode {

damage_counts& damage_so_far() {
  static damage_counts result;
  return result;
}

namespace raft = caf::raft;

namespace {

void add_damage_metrics(const value_damage& values,
                        std::vector<raft::metric>& to) {
  using enum caf::raft::metric_kind;
  auto& from = damage_so_far();
  auto add = [&](const char* name, const char* help, auto kind,
                 const auto& value) {
    to.push_back({name, help, kind, {{{}, static_cast<double>(value), 0, {}}}});
  };
  add("kvnode_scrubs_total", "Completed searches for damage on the disk.",
      counter, from.scrubs);
  add("kvnode_damage_found_total", "How often they have found new damage.",
      counter, from.found);
  add("kvnode_damaged", "1 while the disk has damage that is not mended.",
      gauge, from.is_damaged || values.extent != damage_extent::none);
  add("kvnode_damaged_values",
      "Values that are known to be damaged on the disk.", gauge,
      values.damaged);
  add("kvnode_repaired_values_total",
      "Damaged values that were repaired, or have left the store.", counter,
      values.repaired);
  add("kvnode_last_repair_timestamp_seconds",
      "When this member last set its files aside; 0 if never.", gauge,
      from.last_repair);
}

void add_damage_finding(const value_damage& values,
                        std::vector<raft::finding>& to) {
  if (values.damaged > 0)
    to.push_back(
      {"values_damaged", raft::log_level::warning,
       (values.extent == damage_extent::many ? "Many"
                                             : std::to_string(values.damaged))
         + " of the values on the disk of this member are damaged. It refuses "
           "reads that need them.",
       "Keep the other members running, since it gets the values from them. "
       "That fails with --repair off, and for values above their --max-value. "
       "If you have copied or moved its files, stop it, put the right files "
       "back, and start it. If no member has the values, write each key that "
       "its log names twice, and then compact the history."});
  else if (values.extent != damage_extent::none)
    to.push_back(
      {"values_damaged", raft::log_level::warning,
       "This member had damaged values, and has not checked all values since.",
       "Wait. The check needs a leader, and reads 32 MiB a second."});
  if (damage_so_far().is_damaged)
    to.push_back(
      {"disk_damaged", raft::log_level::warning,
       "The disk of this member has damage, or cannot be searched for it.",
       "Do not restart this member: its memory may have the only good copy. "
       "Take a backup, "
       "and keep the others running. Its log says what it does."});
}

} // namespace

raft::admin::reporter
damage_reporter(const std::function<value_damage()>& values) {
  return {
    .findings = [values](auto&, auto& to) { add_damage_finding(values(), to); },
    .metrics = [values](auto&, auto& to) { add_damage_metrics(values(), to); },
    .health =
      [values](auto&, auto& verdict) {
        if (values().extent == damage_extent::many)
          verdict = {"values_damaged",
                     "many values on this member's disk are damaged"};
      }};
}

} // namespace kvnode
