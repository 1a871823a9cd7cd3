#include "caf/raft/http/guards.hpp"

#include <boost/algorithm/string/predicate.hpp>

namespace caf::raft::admin {

bool asks_for_dry_run(const query_string& query) {
  for (auto& [name, value] : query.parameters())
    for (const auto* x : {"dry_run", "dry-run", "dryrun"})
      if (boost::iequals(name, x) && parse_flag(value).value_or(true))
        return true;
  return false;
}

void refuse_if_dry_run(plan& x, const query_string& query) {
  if (x.may_write && asks_for_dry_run(query))
    x = bad_request("this route has no dry run; nothing was done");
}

void refuse_if_conditional(plan& x, const http_request& request) {
  if (x.may_write && (request.if_match || request.if_none_match))
    x = bad_request("this route does not support If-Match and If-None-Match; "
                    "nothing was done");
}

void refuse_if_guarded(plan& x, const http_request& request,
                       const query_string& query) {
  refuse_if_dry_run(x, query);
  refuse_if_conditional(x, request);
}

void refuse_guards(route_row& row) {
  row.handle = [inner = row.handle](const routed_request& x) {
    auto result = inner(x);
    refuse_if_guarded(result, x.request, x.query);
    return result;
  };
}

} // namespace caf::raft::admin
