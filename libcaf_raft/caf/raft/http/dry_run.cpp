#include "caf/raft/http/dry_run.hpp"

#include <boost/algorithm/string/predicate.hpp>

namespace caf::raft::admin {

bool asks_for_dry_run(const query_string& query) {
  for (auto& [name, value] : query.parameters())
    for (const auto* x : {"dry_run", "dry-run", "dryrun"})
      if (boost::iequals(name, x) && value != "false" && value != "0")
        return true;
  return false;
}

void refuse_if_dry_run(plan& x, const query_string& query) {
  if (x.may_write && asks_for_dry_run(query))
    x = bad_request("this route has no dry run; nothing was done");
}

void refuse_dry_runs(route_row& row) {
  row.handle = [inner = row.handle](const routed_request& x) {
    auto result = inner(x);
    refuse_if_dry_run(result, x.query);
    return result;
  };
}

} // namespace caf::raft::admin
