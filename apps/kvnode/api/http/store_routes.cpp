#include "kvnode/api/http/store_routes.hpp"

#include "kvnode/api/http/json_fields.hpp"
#include "kvnode/api/http/key_fields.hpp"
#include "kvnode/api/http/store_plan.hpp"
#include "kvnode/api/http/transaction_json.hpp"

#include <caf/raft/http/guards.hpp>

#include <algorithm>
#include <list>
#include <string>
#include <utility>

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

http_answer granted_lease(const store_result& from) {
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

plan run_transaction(const kv_request& x) {
  // A client that sends these expects them to hold.
  if (x.request.if_match || x.request.if_none_match)
    return bad_request("If-Match and If-None-Match are not supported for "
                       "transactions. Use \"if\" in the body");
  std::list<std::string> texts;
  auto parsed = parse_transaction(x.request.body, texts);
  if (!parsed)
    return bad_request(parsed.error().text);
  auto show = [asked = outline_of(*parsed)](const store_result& from) {
    return json_answer(transaction_json(asked, from));
  };
  auto result = store_plan({x, std::move(*parsed)}, std::move(show));
  result.may_be_large = true;
  return result;
}

plan lease_collection(const kv_request& x) {
  if (routing::reading.has(x.request.method))
    return all_leases(x);
  auto wanted = parse_grant(x.request.body);
  if (!wanted)
    return bad_request(wanted.error().text);
  return store_plan({x.facts, x.token, *wanted, {}}, granted_lease);
}

plan one_lease(const kv_request& x) {
  if (routing::reading.has(x.request.method))
    return show_lease(x, x.rest);
  auto id = parse_lease_id(x.rest);
  if (!id)
    return bad_request(id.error().text);
  if (x.request.method == http_method::post) {
    if (!x.request.body.empty())
      return bad_request("a lease is renewed without a body; it keeps its ttl");
    return store_plan({x.facts, x.token, renew_lease{*id}, {}}, granted_lease);
  }
  return store_plan({x.facts, x.token, revoke_lease{*id}, {}},
                    [](const store_result&) {
                      http_answer result;
                      result.status = 204;
                      return result;
                    });
}

/// Leases have no entity tags.
template <auto Handle>
plan without_conditions(const kv_request& x) {
  auto result = Handle(x);
  refuse_if_conditional(result, x.request);
  return result;
}

} // namespace

plan show_lease(const kv_request& x, std::string_view id) {
  auto parsed = parse_lease_id(id);
  if (!parsed)
    return bad_request(parsed.error().text);
  auto show = [](const store_result& from) {
    if (from.leases.empty())
      return store_refusal(store_error::lease_not_found);
    auto result = lease_with_time(from.leases.front());
    auto& items = result["items"] = json::array();
    for (auto key : from.leases.front().keys)
      set_text(items.emplace_back(), "key", key);
    return json_answer(dump(result));
  };
  return store_plan({x, describe_lease{.id = *parsed, .wants_keys = true}},
                    show);
}

plan all_leases(const kv_request& x) {
  return store_plan({x, list_leases{}}, [](const store_result& from) {
    auto all = json::array();
    auto by_id = from.leases;
    std::ranges::sort(by_id, {}, &lease_record::id);
    for (auto& lease : by_id)
      all.push_back(lease_with_time(lease));
    return json_answer(dump({{"leases", std::move(all)}}));
  });
}

kv_routes store_routes() {
  using namespace routing;
  constexpr methods of_all{reading.bits | posting.bits,
                           "GET, HEAD, POST, OPTIONS"};
  constexpr methods of_one{reading.bits | naming.bits,
                           "GET, HEAD, POST, DELETE, OPTIONS"};
  static constexpr kv_route rows[] = {
    // The service refuses a reader one that writes.
    {"/txn", posting, readers, run_transaction},
    {"/leases", of_all, of_keys, without_conditions<lease_collection>},
    {"/leases/", of_one, of_keys, without_conditions<one_lease>},
  };
  return rows;
}

} // namespace kvnode
