#include "kvnode/requests/store_routes.hpp"

#include "kvnode/requests/json_fields.hpp"
#include "kvnode/requests/request_fields.hpp"
#include "kvnode/requests/rights.hpp"
#include "kvnode/requests/transaction_json.hpp"

#include <list>
#include <string>
#include <utility>
#include <variant>

namespace kvnode {

namespace {

json lease_view(const lease_record& from) {
  return {{"id", std::to_string(from.id)}, {"ttl", from.granted_seconds}};
}

json lease_with_time(const lease_record& from) {
  auto result = lease_view(from);
  result["remaining"] = from.seconds_left;
  return result;
}

http_answer granted_lease(const reply_plan&, const store_result& from) {
  if (from.leases.empty())
    return store_refusal(store_error::lease_not_found);
  return json_answer(dump(lease_view(from.leases.front())));
}

raft::result_of<grant_lease> parse_grant(std::string_view body) {
  raft::failure expected{raft::errc::invalid_argument,
                         R"(expected {"ttl":SECONDS}, or with "id":"ID")"};
  auto parsed = parse_strictly(body);
  if (!parsed || !parsed->is_object())
    return expected;
  grant_lease result;
  for (auto& [name, value] : parsed->items()) {
    if (name == "ttl" && value.is_number_unsigned()) {
      auto seconds = parse_ttl(value.dump());
      if (!seconds)
        return seconds.error();
      result.seconds = *seconds;
    } else if (name == "id" && value.is_string()) {
      auto id = parse_lease_id(value.get<std::string>());
      if (!id)
        return id.error();
      result.id = *id;
    } else {
      return expected;
    }
  }
  if (result.seconds == 0)
    return expected;
  return result;
}

plan run_transaction(const routed_request& x) {
  // A client that sends these expects them to hold.
  if (x.request.if_match || x.request.if_none_match)
    return bad_request("If-Match and If-None-Match are not supported for "
                       "transactions. Use \"if\" in the body");
  std::list<std::string> texts;
  auto parsed = parse_transaction(x.request.body, texts);
  if (!parsed)
    return bad_request(parsed.error().text);
  auto show = [asked = outline_of(*parsed)](const reply_plan&,
                                            const store_result& from) {
    return json_answer(transaction_json(asked, from));
  };
  auto result = store_plan(x, std::move(*parsed), std::move(show));
  if (result.then.show && result.then.kind == answer_kind::write)
    result.then.kind = answer_kind::transaction;
  return result;
}

plan lease_collection(const routed_request& x) {
  if (routing::reading.has(x.request.method))
    return all_leases(x);
  auto wanted = parse_grant(x.request.body);
  if (!wanted)
    return bad_request(wanted.error().text);
  return store_plan(x.access, *wanted, granted_lease);
}

plan one_lease(const routed_request& x) {
  if (routing::reading.has(x.request.method))
    return show_lease(x, x.rest);
  auto id = parse_lease_id(x.rest);
  if (!id)
    return bad_request(id.error().text);
  if (x.request.method == http_method::post) {
    if (!x.request.body.empty())
      return bad_request("a lease is renewed without a body; it keeps its ttl");
    return store_plan(x.access, renew_lease{*id}, granted_lease);
  }
  return store_plan(x.access, revoke_lease{*id},
                    [](const reply_plan&, const store_result&) {
                      http_answer result;
                      result.status = 204;
                      return result;
                    });
}

} // namespace

plan store_plan(const store_access& access, const store_request& request,
                result_view show) {
  if (auto* x = std::get_if<transaction>(&request))
    if (auto why = check(*x); why != store_error::none)
      return store_refusal(why);
  // The table of routes checks the role, and has the better message for that.
  store_rights client{.prefix = access.prefix};
  if (!may_send(client, request))
    return refuse_keys(access.prefix);
  if (!access.has_history())
    return store_refusal(store_error::not_switched);
  auto kind = kind_of(request);
  plan result{ask_store{kind, encode_for(client, request, *access.history)},
              kind == raft::request_kind::command ? answer_kind::write
                                                  : answer_kind::read};
  result.then.show = std::move(show);
  result.then.has_checked_keys = true;
  return result;
}

plan store_plan(const routed_request& x, const store_request& request,
                result_view show) {
  auto mode = parse_consistency(x.query);
  if (!mode)
    return bad_request(mode.error().text);
  auto result = store_plan(x.access, request, std::move(show));
  auto* step = std::get_if<ask_store>(&result.first);
  if (step != nullptr && step->kind != raft::request_kind::command) {
    step->kind = request_kind_for(*mode);
    step->mode = *mode;
    result.then.is_local = mode->kind == raft::read_as::kind::local;
    result.then.stamped = x.query.find("consistency").has_value();
  }
  return result;
}

http_answer store_refusal(store_error why) {
  auto text = to_string(why);
  switch (why) {
    case store_error::not_switched:
      return error_answer(503, "update_pending", text);
    case store_error::lease_not_found:
      return error_answer(404, "not_found", "lease not found");
    case store_error::lease_exists:
    case store_error::future_revision:
      return error_answer(409, "rejected", text);
    case store_error::compacted:
      return error_answer(410, "compacted", text);
    case store_error::too_much:
      return error_answer(413, "too_large", text);
    case store_error::denied:
      return error_answer(403, "forbidden", text);
    case store_error::no_space:
      return error_answer(503, "no_space", text);
    case store_error::busy:
      return error_answer(429, "overloaded", text);
    case store_error::result_dropped:
      return error_answer(504, "outcome_unknown", text);
    default:
      return bad_request(text);
  }
}

plan show_lease(const routed_request& x, std::string_view id) {
  auto parsed = parse_lease_id(id);
  if (!parsed)
    return bad_request(parsed.error().text);
  auto show = [](const reply_plan&, const store_result& from) {
    if (from.leases.empty())
      return store_refusal(store_error::lease_not_found);
    auto result = lease_with_time(from.leases.front());
    auto& items = result["items"] = json::array();
    for (auto key : from.leases.front().keys)
      set_text(items.emplace_back(), "key", key);
    return json_answer(dump(result));
  };
  return store_plan(x, describe_lease{.id = *parsed, .wants_keys = true}, show);
}

plan all_leases(const routed_request& x) {
  return store_plan(x, list_leases{},
                    [](const reply_plan&, const store_result& from) {
                      auto all = json::array();
                      for (auto& lease : from.leases)
                        all.push_back(lease_with_time(lease));
                      return json_answer(dump({{"leases", std::move(all)}}));
                    });
}

route_rows store_routes() {
  using namespace routing;
  constexpr methods of_all{reading.bits | posting.bits,
                           "GET, HEAD, POST, OPTIONS"};
  constexpr methods of_one{reading.bits | naming.bits,
                           "GET, HEAD, POST, DELETE, OPTIONS"};
  static constexpr route_row rows[] = {
    // One that writes needs more: see `handle` in routes.cpp.
    {"/txn", posting, readers, run_transaction},
    {"/leases", of_all, of_keys, lease_collection},
    {"/leases/", of_one, of_keys, one_lease},
  };
  return rows;
}

} // namespace kvnode
