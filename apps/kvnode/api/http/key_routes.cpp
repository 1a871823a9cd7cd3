#include "kvnode/api/http/key_routes.hpp"

#include "kvnode/api/http/json_fields.hpp"
#include "kvnode/api/http/key_fields.hpp"
#include "kvnode/api/http/store_routes.hpp"
#include "kvnode/api/http/watch_routes.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace kvnode {

namespace {

http_answer key_not_found() {
  return error_answer(404, "not_found", "key not found");
}

/// The version of the key that a transaction has read; zero if it does not exist.
version_t version_in(const store_result& x) {
  auto& records = x.transaction.parts.at(0).records;
  return records.empty() ? version_t{} : records.front().modified;
}

// -- writes -------------------------------------------------------------------

/// The parameters `ttl` and `lease` of a write.
struct key_lifetime {
  int64_t seconds = 0;
  lease_id lease = 0;
};

raft::result_of<key_lifetime> parse_lifetime(const query_string& from) {
  auto ttl = from.find("ttl");
  auto lease = from.find("lease");
  if (ttl && lease)
    return raft::failure{raft::errc::invalid_argument,
                         "ttl and lease cannot be combined"};
  auto seconds = ttl ? parse_ttl(*ttl) : int64_t{0};
  auto id = lease ? parse_lease_id(*lease) : lease_id{0};
  if (!seconds || !id)
    return seconds ? id.error() : seconds.error();
  return key_lifetime{.seconds = *seconds, .lease = *id};
}

/// @param current The version of the key; zero: there is no such key.
http_answer precondition_failed(version_t current) {
  auto result = error_answer(412, "precondition_failed",
                             current ? "the key has a different version"
                                     : "key not found");
  if (current)
    result.version = current;
  return result;
}

http_answer write_answer(const store_result& from, bool is_put) {
  if (!from.transaction.succeeded)
    return precondition_failed(version_in(from));
  auto& part = from.transaction.parts.at(0);
  if (!is_put && part.count == 0)
    return key_not_found();
  http_answer result;
  result.status = 204;
  if (is_put)
    result.version = part.revision;
  return result;
}

struct key_write {
  std::string_view key;
  /// `nullopt` for a delete.
  std::optional<std::string_view> value;
  key_lifetime life;
};

/// @param only Null: always.
plan write_if(const server_facts& facts, const token_entry* token,
              const key_write& what, const key_comparison* only) {
  store_request request{std::in_place_type<transaction>};
  auto& parts = std::get<transaction>(request);
  if (what.value)
    parts.success.emplace_back(
      put_key{what.key, *what.value, what.life.lease, what.life.seconds});
  else
    parts.success.emplace_back(delete_keys{{what.key}});
  if (only != nullptr) {
    parts.comparisons.emplace_back(*only).keys = {what.key};
    parts.failure.emplace_back(
      read_keys{.keys = {what.key}, .keys_only = true});
  }
  auto show = [is_put = what.value.has_value()](const store_result& from) {
    return write_answer(from, is_put);
  };
  return store_plan({facts, token, request, {.is_brief = true}}, show);
}

/// Writes if the key has one of several versions. All comparisons of a transaction have
/// to hold, so the version is read first. That is safe, since a version that was replaced
/// never comes back.
plan write_over(const kv_request& x, const key_write& what,
                const std::vector<key_comparison>& versions) {
  // The rights and the limits are the same for each version.
  if (auto any = write_if(x.facts, x.token, what, &versions.front());
      any.answer)
    return any;
  auto next = [&facts = x.facts,
               token = x.token ? std::optional{*x.token} : std::nullopt,
               key = std::string{what.key},
               value = std::optional<std::string>{what.value}, life = what.life,
               versions](version_t current) -> plan {
    auto only = std::ranges::find(versions, static_cast<int64_t>(current.value),
                                  &key_comparison::number);
    if (only == versions.end())
      return precondition_failed(current);
    return write_if(facts, token ? &*token : nullptr, {key, value, life},
                    &*only);
  };
  auto result = with_version_of(x, what.key, std::move(next));
  result.kept_bytes = what.value.value_or("").size();
  return result;
}

/// @param value `nullopt` for a delete.
plan write(const kv_request& x, std::string_view encoded_key,
           std::optional<std::string_view> value) {
  auto key = decode_key(encoded_key);
  if (!key)
    return bad_request(key.error().text);
  auto only = parse_conditions(x.request);
  if (!only)
    return bad_request(only.error().text);
  auto life = value ? parse_lifetime(x.query) : key_lifetime{};
  if (!life)
    return bad_request(life.error().text);
  key_write what{*key, value, *life};
  if (only->size() > 1)
    return write_over(x, what, *only);
  return write_if(x.facts, x.token, what,
                  only->empty() ? nullptr : &only->front());
}

// -- reads --------------------------------------------------------------------

/// @param revision Zero: the newest.
store_request read_of(std::string_view key, version_t revision = {}) {
  store_request result{std::in_place_type<transaction>};
  std::get<transaction>(result).success.emplace_back(
    read_keys{.keys = {key}, .revision = revision});
  return result;
}

/// Makes the answer to a read of one key.
struct value_view {
  http_answer operator()(const store_result& from) const {
    auto& records = from.transaction.parts.at(0).records;
    if (records.empty())
      return key_not_found();
    http_answer result;
    result.version = records.front().modified;
    result.content = http_answer::content_t::octets;
    result.view = records.front().value;
    return only.applied_to(std::move(result));
  }

  read_conditions only;
};

/// Calls `use` with the `store_step` and the `value_view` of a read.
/// @param refuse Takes the answer to an invalid request.
template <class Use, class Refuse>
auto with_read(const kv_request& x, Use use, Refuse refuse) {
  auto key = decode_key(x.rest);
  if (!key)
    return refuse(bad_request(key.error().text));
  auto revision = parse_number(x.query, "revision", 0);
  if (!revision)
    return refuse(bad_request(revision.error().text));
  auto only = parse_read_conditions(x.request);
  if (!only)
    return refuse(bad_request(only.error().text));
  return use(store_step{x, read_of(*key, version_t{*revision}), true},
             value_view{std::move(*only)});
}

// -- lists --------------------------------------------------------------------

/// The first record that does not fit is `next`.
/// @param revision Zero if the store has no history.
std::string page_json(const part_result& from, uint64_t limit,
                      version_t revision) {
  json result{{"items", json::array()}};
  std::string next;
  // The store leaves out that record, too, if it lacks the memory for it.
  if (from.more && !from.records.empty())
    next = std::string{from.records.back().key} + '\0';
  size_t taken = 0;
  auto& items = result["items"];
  for (auto& x : from.records) {
    taken += x.key.size() + x.value.size();
    if (!x.modified || items.size() == limit
        || (taken > max_page_bytes && !items.empty())) {
      next = x.key;
      break;
    }
    auto& view = items.emplace_back();
    set_text(view, "key", x.key);
    view["value"] = base64(x.value);
    if (revision)
      set_numbers(view, x);
    else
      view["version"] = x.modified.value;
  }
  if (next.empty())
    result["next"] = nullptr;
  else
    set_text(result, "next", next);
  if (revision)
    result["revision"] = revision.value;
  return dump(result);
}

/// A member that has just started may learn only during the read that the store has a
/// history. It then reads again, since a brief page lacks the revisions.
template <class Show>
plan brief_page(const kv_request& x, const read_keys& page, Show show) {
  store_step brief{x, transaction{.success = {page}}, true};
  if (brief.refusal)
    return std::move(*brief.refusal);
  auto on_reply = [&facts = x.facts, brief, show, page,
                   first = std::string{page.keys.key},
                   end = std::string{page.keys.end},
                   token = x.token ? std::optional{*x.token} : std::nullopt](
                    const store_reply& y) -> plan {
    if (has_failed(y) || !facts.has_history())
      return answer_maker(brief, show)(y);
    auto again = page;
    again.keys = {first, end};
    store_step full{facts,
                    token ? &*token : nullptr,
                    transaction{.success = {again}},
                    {.mode = brief.request.mode}};
    full.is_stamped = brief.is_stamped;
    return store_plan(std::move(full), show);
  };
  auto result
    = plan_read([request = brief.request, on_reply](call_channel& to) {
        ask_store(to, request, [&to, on_reply](const store_reply& y) {
          carry_on(to, on_reply(y));
        });
      });
  result.may_be_large = true;
  return result;
}

/// @param revision Zero: the newest.
plan list_at(const kv_request& x, uint64_t limit, version_t revision) {
  auto prefix = x.query.find("prefix").value_or("");
  auto end = end_of_prefix(prefix);
  auto first = std::max(first_of_prefix(prefix),
                        x.query.find("start").value_or(""));
  // A start after the prefix gives an empty range, which a token must allow. An
  // end of one zero byte would mean no end.
  if (!first.starts_with(prefix))
    first = end = std::string{prefix} + '\0';
  read_keys page{.keys = {first, end},
                 .revision = revision,
                 .limit = limit + 1,
                 .page_bytes = max_page_bytes};
  auto show = [revision, limit](const store_result& from) {
    return json_answer(page_json(from.transaction.parts.at(0), limit,
                                 revision ? revision : from.revision));
  };
  if (!x.facts.has_history())
    return brief_page(x, page, show);
  return store_plan({x, transaction{.success = {page}}}, show);
}

/// Handles GET /kv: reads a page of keys, or what its parameters name.
plan list(const kv_request& x) {
  auto watches = parse_flag(x.query, "watch");
  auto wants_leases = parse_flag(x.query, "leases");
  if (!watches || !wants_leases)
    return bad_request((watches ? wants_leases : watches).error().text);
  if (*watches)
    return watch_keys(x);
  if (*wants_leases)
    return all_leases(x);
  if (auto id = x.query.find("lease"))
    return show_lease(x, *id);
  auto revision = parse_number(x.query, "revision", 0);
  auto limit = parse_page_limit(x.query);
  if (!revision || !limit)
    return bad_request((revision ? limit : revision).error().text);
  return list_at(x, *limit, version_t{*revision});
}

} // namespace

plan with_version_of(const kv_request& x, std::string_view key,
                     std::function<plan(version_t current)> next) {
  auto first = admit(x.facts, rights_of(x.token), read_of(key),
                     {.is_brief = true});
  if (first.refusal != store_error::none)
    return store_refusal(first.refusal);
  auto result = plan_change(
    [first, next = std::move(next)](call_channel& to) mutable {
      ask_store(to, first, [&to, next = std::move(next)](const store_reply& y) {
        carry_on(to, has_failed(y) ? store_failure(y, raft::request_kind::query)
                                   : next(version_in(y.result)));
      });
    });
  result.may_be_large = true;
  return result;
}

plan read(const kv_request& x) {
  return with_read(x, store_plan<value_view>,
                   [](http_answer y) { return plan{std::move(y)}; });
}

std::optional<key_read> plain_read(const kv_request& x) {
  auto use = [&x](const store_step& step,
                  const value_view& show) -> std::optional<key_read> {
    if (step.refusal || *parse_number(x.query, "revision", 0) != 0)
      return std::nullopt;
    return key_read{step.request, answer_maker(step, show)};
  };
  return with_read(x, use, [](const http_answer&) {
    return std::optional<key_read>{};
  });
}

bool is_missing(const store_reply& x) {
  return !has_failed(x) && !version_in(x.result);
}

plan write_segments(const kv_request& x) {
  // Some clients send a Content-Type with every GET.
  auto is_post = x.request.method == http_method::post;
  if (!x.request.body.empty() || (is_post && x.request.announces_body))
    return bad_request(
      "KEY/VALUE in the path cannot be combined with a body. Use PUT "
      "/kv/KEY to store the body");
  auto slash = x.rest.rfind('/');
  if (slash == x.rest.npos)
    return bad_request("expected KEY/VALUE");
  auto value = percent_decoded(x.rest.substr(slash + 1));
  if (!value)
    return bad_request("a % in the value is not followed by two hexadecimal "
                       "digits");
  return write(x, x.rest.substr(0, slash), *value);
}

plan by_key(const kv_request& x) {
  switch (x.request.method) {
    case http_method::put:
      return write(x, x.rest, x.request.body);
    case http_method::del:
      return write(x, x.rest, std::nullopt);
    case http_method::post:
      return write_segments(x);
    default:
      return read(x);
  }
}

kv_routes key_routes() {
  using namespace routing;
  static constexpr kv_route rows[] = {
    {"/kv", reading, readers, list},
    {"/kv/", any_method, of_keys, by_key},
  };
  return rows;
}

} // namespace kvnode
