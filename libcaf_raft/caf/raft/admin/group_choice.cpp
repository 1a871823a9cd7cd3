#include "caf/raft/admin/group_choice.hpp"

#include "caf/raft/http/audit.hpp"

#include <fmt/format.h>

namespace caf::raft::admin {

std::optional<running_group> chosen_group(const routed_request& x,
                                          const running_groups& all) {
  auto name = x.query.find("group");
  if (!name)
    return all.first();
  auto id = parse_number(*name);
  return id ? all.find(group_id{*id}) : all.find(*name);
}

bool is_ambiguous(const routed_request& x, const running_groups& all) {
  return !x.query.find("group") && all.size() > 1;
}

http_answer no_such_group(const routed_request& x) {
  if (auto name = x.query.find("group"))
    return error_answer(404, "not_found",
                        fmt::format("this node has no member of group '{}'",
                                    *name));
  return error_answer(503, "no_group", "this node runs no group");
}

plan for_chosen_group(plan todo, const routed_request& x,
                      const running_groups& all) {
  auto group = chosen_group(x, all);
  if (!group)
    return no_such_group(x);
  if (todo.may_write && is_ambiguous(x, all))
    return bad_request(
      "this node runs several groups; nothing was done. Name one with "
      "?group=, or with kvctl's --group");
  todo.group = group->id;
  if (todo.audit)
    todo.audit->set_group(group->id);
  return todo;
}

} // namespace caf::raft::admin
