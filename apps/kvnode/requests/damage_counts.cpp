#include "kvnode/requests/damage_counts.hpp"

namespace kvnode {

damage_counts& damage_so_far() {
  static damage_counts result;
  return result;
}

void add_damage_metrics(std::vector<caf::raft::metric>& to) {
  using enum caf::raft::metric_kind;
  auto& from = damage_so_far();
  if (!from.is_used)
    return;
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

} // namespace kvnode
