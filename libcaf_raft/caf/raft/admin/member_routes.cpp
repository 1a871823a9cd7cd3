#include "caf/raft/admin/member_routes.hpp"

#include "caf/raft/admin/json.hpp"
#include "caf/raft/admin/json_views.hpp"
#include "caf/raft/admin/member_changes.hpp"
#include "caf/raft/http/audit.hpp"
#include "caf/raft/http/failures.hpp"
#include "caf/raft/http/guards.hpp"
#include "caf/raft/http/request_fields.hpp"
#include "caf/raft/http/text.hpp"
#include "caf/raft/support/plain_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

namespace caf::raft::admin {

namespace {

/// Returns true if this member knows the configuration at this index, and the
/// wanted member is not in it.
bool lacks(const raft::status& own, index_t newest,
           const wanted_member& member) {
  auto& known = own.members;
  // An uncommitted one may differ from that of the leader.
  if (known.value == nullptr || known.index != newest
      || newest > own.commit_index)
    return false;
  auto& all = known.value->members;
  return std::none_of(all.begin(), all.end(), [&](const raft::member& x) {
    return member.id ? x.id == member.id : x.address == member.address;
  });
}

http_answer change_answer(const raft::change& asked, const members_changed& x,
                          change_reply reply) {
  http_answer result;
  // Only a leader's answer has an index to compare with.
  if (x.code == errc::rejected && asked.only_at && *asked.only_at != x.index)
    result = error_answer(412, "precondition_failed", x.text);
  else if (x.code != errc::none)
    return failure_answer(x.code, request_effect::changes, x.text);
  else if (reply == change_reply::empty)
    result.status = 204;
  else
    result = json_answer(change_json(x));
  result.version = x.index;
  return result;
}

/// A change may be refused because there is no such member. The leader has no code for
/// that, so the status of this member has to tell.
/// @param newest The index of the leader's newest configuration.
void refuse_or_miss(call_channel& to, const wanted_member& wanted,
                    index_t newest, const http_answer& refusal) {
  to.ask(ask_status{}, [&to, wanted, newest, refusal](const raft::status* x) {
    if (x == nullptr || !lacks(*x, newest, wanted))
      return to.answer(refusal);
    to.answer(error_answer(
      404, "not_found",
      wanted.id ? fmt::format("there is no member {}", wanted.id.value)
                : fmt::format("there is no member at {}", wanted.address)));
  });
}

void send_change(call_channel& to, const ask_change& wanted,
                 change_reply reply) {
  to.ask(wanted, [&to, asked = wanted.change, reply](const members_changed& x) {
    auto answer = change_answer(asked, x, reply);
    auto needs_member = asked.kind != change_kind::add
                        && asked.kind != change_kind::set;
    if (answer.status == 409 && needs_member && reply == change_reply::members)
      refuse_or_miss(to, asked.members.front(), x.index, answer);
    else
      to.answer(answer);
  });
}

void check_then_change(call_channel& to, const ask_change& wanted,
                       change_reply reply) {
  to.ask(ask_status{}, [&to, wanted, reply](const raft::status* x) {
    if (x == nullptr)
      return to.answer(
        failure_answer(errc::outcome_unknown, request_effect::reads));
    auto& known = x->members.value;
    auto ok = check_addresses(
      wanted.change, known ? known->members : std::vector<raft::member>{});
    if (ok)
      send_change(to, wanted, reply);
    else
      to.answer(bad_request(ok.error().text));
  });
}

/// Parses `{"to":ID}`; no id if the body names none.
std::optional<server_id> parse_new_leader(std::string_view body) {
  if (body.empty())
    return server_id{};
  if (body.size() > 1024)
    return std::nullopt;
  auto parsed = json::parse(for_json_parser(plain_text(body)), nullptr, false);
  if (!parsed.is_object())
    return std::nullopt;
  auto i = parsed.find("to");
  if (i == parsed.end())
    return server_id{};
  if (!i->is_number_unsigned() || i->get<uint64_t>() == 0)
    return std::nullopt;
  return server_id{i->get<uint64_t>()};
}

/// @param show Makes the JSON of a success.
template <class Show>
plan plan_action(const routed_request& from, group_request what,
                 std::string action, Show show) {
  auto result = plan_change([what = std::move(what), show](call_channel& to) {
    to.ask(what, [&to, show](const outcome& x) {
      to.answer(x.code == errc::none
                  ? json_answer(show(x))
                  : failure_answer(x.code, request_effect::changes, x.text));
    });
  });
  result.audit = audit_action(std::move(action));
  refuse_if_guarded(result, from.request, from.query);
  return result;
}

/// In a group, a member has the id of its node, which the next free one need not be.
result_of<ask_change> with_ids(result_of<ask_change> wanted,
                               const operations& of) {
  auto lacks_id = [](const wanted_member& x) { return !x.id; };
  if (wanted && of.groups
      && std::ranges::any_of(wanted->change.members, lacks_id))
    return failure{errc::invalid_argument,
                   "a member of a group needs the id of its node: give the "
                   "field id, or kvctl's --id"};
  return wanted;
}

} // namespace

plan plan_members(result_of<ask_change> wanted, change_reply reply) {
  if (!wanted)
    return bad_request(wanted.error().text);
  auto begin = check_addresses(wanted->change, {}) ? send_change
                                                   : check_then_change;
  auto result = plan_change(
    [begin, x = *wanted, reply](call_channel& to) { begin(to, x, reply); });
  if (!wanted->change.dry_run)
    result.audit = audit_action(action_of(wanted->change));
  return result;
}

plan change_members_route(const routed_request& x, const operations& of) {
  return plan_members(with_ids(x.request.method == http_method::post
                                 ? parse_new_member(x.request, x.query)
                                 : parse_all_members(x.request, x.query),
                               of));
}

plan one_member_route(const routed_request& x, const operations& of) {
  auto name = percent_decoded(x.rest);
  if (!name)
    return bad_request(bad_encoding);
  if (x.request.method == http_method::del)
    return plan_members(parse_removal(x.request, *name, x.query));
  if (name->find(':') != name->npos)
    return plan_members(
      with_ids(parse_new_address(x.request, *name, x.query), of));
  return plan_members(parse_member_change(x.request, *name, x.query));
}

plan leadership_route(const routed_request& x, const operations&) {
  auto to = parse_new_leader(x.request.body);
  if (!to)
    return bad_request(R"(expected {"to":ID})");
  return plan_action(
    x, ask_leadership{*to}, action_of(*to), [id = *to](const outcome&) {
      return id ? fmt::format(R"({{"leader":{}}})", id.value) : "{}";
    });
}

plan snapshot_route(const routed_request& x, const operations&) {
  return plan_action(
    x, ask_snapshot{}, "take a snapshot", [](const outcome& y) {
      return fmt::format(R"({{"index":{}}})", y.entry.index.value);
    });
}

} // namespace caf::raft::admin
