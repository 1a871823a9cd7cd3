#include "caf/raft/http/dry_run.hpp"

#include <boost/algorithm/string/predicate.hpp>

namespace caf::raft::admin {

bool asks_for_dry_run(const query_string& query) {
  for (auto& [name, value] : query.parameters())
    for (const auto* x : {"dry_run", "dry-run", "dryrun"})
      if (boost::iequals(name, x) && value != "false")
        return true;
  return false;
}

plan unless_dry_run(plan x, const query_string& query) {
  if (x.may_write && asks_for_dry_run(query))
    return bad_request("this route has no dry run; nothing was done");
  return x;
}

void refuse_dry_runs(route_row& row) {
  row.handle = [inner = row.handle](const routed_request& x) {
    return unless_dry_run(inner(x), x.query);
  };
}

} // namespace caf::raft::admin
