#include "kvnode/process/damage_counts.hpp"

namespace kvnode {

damage_counts& damage_so_far() {
  static damage_counts result;
  return result;
}

namespace raft = caf::raft;

namespace {

void add_damage_metrics(const std::vector<raft::status>&,
                        std::vector<raft::metric>& to) {
  using enum caf::raft::metric_kind;
  auto& from = damage_so_far();
  auto add = [&](const char* name, const char* help, auto kind, auto& value) {
    to.push_back(
      {name, help, kind, {{{}, static_cast<double>(value.load()), 0, {}}}});
  };
  add("kvnode_scrubs_total", "Completed searches for damage on the disk.",
      counter, from.scrubs);
  add("kvnode_damage_found_total", "How often they have found new damage.",
      counter, from.found);
  add("kvnode_damaged", "1 while the disk has damage that is not mended.",
      gauge, from.is_damaged);
  add("kvnode_last_repair_timestamp_seconds",
      "When this member last set its files aside; 0 if never.", gauge,
      from.last_repair);
}

void add_damage_finding(const raft::status&, std::vector<raft::finding>& to) {
  if (damage_so_far().is_damaged)
    to.push_back(
      {"disk_damaged", raft::log_level::warning,
       "The disk of this member has damage, or cannot be searched for it.",
       "Do not restart this member: its memory has a good copy. Take a backup, "
       "and keep the others running. Its log says what it does."});
}

} // namespace

raft::admin::reporter damage_reporter() {
  return {.findings = add_damage_finding, .metrics = add_damage_metrics};
}

} // namespace kvnode
