#include "kvnode/requests/cluster_routes.hpp"

#include "kvnode/requests/audit.hpp"
#include "kvnode/requests/key_routes.hpp"
#include "kvnode/requests/member_routes.hpp"
#include "kvnode/requests/request_fields.hpp"

#include <caf/raft/net/plain_text.hpp>

#include <nlohmann/json.hpp>

#include <vector>

namespace kvnode {

namespace {

plan status(const routed_request& x) {
  plan result{ask_status{.connections = true}, answer_kind::status};
  result.then.history = x.access.history;
  return result;
}

plan metrics(const routed_request&) {
  return {ask_status{}, answer_kind::metrics};
}

/// Returns the member that has to exist for a change; null if there is none.
std::shared_ptr<const raft::wanted_member> subject_of(const raft::change& x) {
  using kind = raft::change_kind;
  if (x.kind == kind::add || x.kind == kind::set)
    return nullptr;
  return std::make_shared<raft::wanted_member>(x.members.front());
}

plan members(const routed_request& x) {
  switch (x.request.method) {
    case http_method::post:
      return change_plan(parse_new_member(x.request, x.query));
    case http_method::put:
      return change_all(parse_all_members(x.request, x.query));
    default:
      return with_tags({ask_status{.connections = true}, answer_kind::members},
                       x.request);
  }
}

/// `/members/ID`, or, as CKite has it, `/members/HOST:PORT`.
plan one_member(const routed_request& x) {
  auto member = percent_decoded(x.rest);
  if (!member)
    return bad_request(bad_encoding);
  if (x.request.method == http_method::del)
    return change_plan(parse_removal(x.request, *member, x.query));
  if (member->find(':') != member->npos)
    return change_plan(parse_new_address(x.request, *member, x.query));
  return change_plan(parse_member_change(x.request, *member, x.query));
}

/// Whether the member's I/O thread answers. Does not depend on the disk or on
/// others, since a restart would help neither.
plan live(const routed_request&) {
  return {ask_status{}, answer_kind::live};
}

/// Whether the member should get requests of clients.
plan ready(const routed_request& x) {
  plan result{ask_status{}, answer_kind::health};
  result.then.verbose = x.query.find("verbose").has_value();
  return result;
}

plan health(const routed_request& x) {
  return x.query.find("live") ? live(x) : ready(x);
}

plan explanation(const routed_request& x) {
  plan result{ask_status{.connections = true}, answer_kind::explanation};
  result.then.as_text = prefers_text(x.request.accept.value_or(""));
  return result;
}

plan log(const routed_request& x) {
  auto from = parse_number(x.query, "from", 0);
  if (!from)
    return bad_request(from.error().text);
  auto limit = parse_page_limit(x.query);
  if (!limit)
    return bad_request(limit.error().text);
  return {ask_log{raft::index_t{*from}, *limit}, answer_kind::log};
}

plan leadership(const routed_request& x) {
  static constexpr auto expected = R"(expected {"to":ID})";
  raft::server_id to;
  if (!x.request.body.empty()) {
    if (x.request.body.size() > 1024)
      return bad_request(expected);
    auto json = nlohmann::json::parse(raft::plain_text(x.request.body), nullptr,
                                      false);
    if (!json.is_object())
      return bad_request(expected);
    if (auto i = json.find("to"); i != json.end()) {
      if (!i->is_number_unsigned() || i->get<uint64_t>() == 0)
        return bad_request(expected);
      to = raft::server_id{i->get<uint64_t>()};
    }
  }
  plan result{ask_leadership{to}, answer_kind::leadership};
  result.then.to = to;
  result.then.audit = audit_action(action_of(to));
  return result;
}

plan snapshot(const routed_request&) {
  plan result{ask_snapshot{}, answer_kind::snapshot};
  result.then.audit = audit_action("take a snapshot");
  return result;
}

/// The options and the recent log.
plan support(const routed_request& x) {
  if (!x.options->support)
    return error_answer(404, "not_found", "this member keeps no log");
  plan result{json_answer(x.options->support())};
  result.then.audit = audit_action("read the log and the options");
  return result;
}

} // namespace

plan change_plan(raft::result_of<ask_change> wanted, answer_kind kind) {
  if (!wanted)
    return bad_request(wanted.error().text);
  auto only_at = wanted->change.only_at;
  auto member = kind == answer_kind::change ? subject_of(wanted->change)
                                            : nullptr;
  auto audit = wanted->change.dry_run ? nullptr
                                      : audit_action(action_of(wanted->change));
  plan result{std::move(*wanted), kind};
  result.then.audit = std::move(audit);
  result.then.only_at = only_at;
  result.then.member = std::move(member);
  return result;
}

plan change_all(raft::result_of<ask_change> wanted) {
  auto todo = change_plan(wanted);
  if (!wanted || check_addresses(wanted->change, {}))
    return todo;
  plan result{ask_status{}, answer_kind::status};
  result.then.audit = todo.then.audit;
  result.then.next_by_status = [=](const raft::status& current) -> plan {
    auto& members = current.members.value;
    auto ok = check_addresses(
      wanted->change, members ? members->members : std::vector<raft::member>{});
    if (!ok)
      return bad_request(ok.error().text);
    return todo;
  };
  return result;
}

route_rows cluster_routes() {
  using namespace routing;
  static constexpr route_row rows[] = {
    {"/status", reading, readers, status},
    {"/log", reading, readers, log},
    {"/members", changing, of_cluster, members},
    {"/members/", naming, of_cluster, one_member},
    {"/leadership", posting, admins, leadership},
    {"/snapshot", posting, admins, snapshot},
    {"/health", reading, for_all, health},
    {"/livez", reading, for_all, live},
    {"/readyz", reading, for_all, ready},
    {"/explain", reading, readers, explanation},
    {"/metrics", reading, readers, metrics},
    {"/support", posting, admins, support},
  };
  return rows;
}

} // namespace kvnode
