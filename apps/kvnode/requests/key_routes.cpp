#include "kvnode/requests/key_routes.hpp"

#include "kvnode/requests/answers.hpp"
#include "kvnode/requests/json_views.hpp"
#include "kvnode/requests/request_fields.hpp"
#include "kvnode/requests/store_routes.hpp"
#include "kvnode/requests/watch_routes.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace kvnode {

namespace {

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

std::vector<key_comparison> comparisons_of(const command& cmd) {
  using enum key_comparison::relation_t;
  // A missing key has 0 in all numbers, and none has a negative one.
  auto version = static_cast<int64_t>(cmd.only.version.value);
  switch (cmd.only.kind) {
    case condition::kind_t::always:
      return {};
    case condition::kind_t::present:
      return {{{cmd.key}, key_field::modified, greater, 0}};
    default:
      return {{{cmd.key}, key_field::modified, equal, version}};
  }
}

http_answer put_with_lease(const reply_plan& plan, const store_result& from) {
  auto& part = from.transaction.parts.at(0);
  if (from.transaction.succeeded)
    return key_answer(plan, {.version = part.revision});
  return precondition_failed(part.records.empty() ? version_t{}
                                                  : part.records[0].modified);
}

plan write_if(const command& cmd, key_lifetime life,
              const store_access& access) {
  if (life.seconds == 0 && life.lease == 0)
    return ask_store{raft::request_kind::command, encode(cmd)};
  put_key put{.key = cmd.key,
              .value = raft::as_text(cmd.value),
              .lease = life.lease,
              .own_lease_seconds = life.seconds};
  read_keys current{.keys = {cmd.key}, .keys_only = true};
  return store_plan(access, transaction{comparisons_of(cmd), {put}, {current}},
                    put_with_lease);
}

/// Writes if the key has one of several versions. A command has a single
/// condition, so the version is read first. That is safe, since a version that
/// was replaced never comes back.
plan write_over(command::op_t op, const std::string& key,
                const std::string& value,
                const std::vector<condition>& versions, key_lifetime life,
                const store_access& access) {
  auto next = [=](version_t current) -> plan {
    for (auto& x : versions)
      if (x.version == current)
        return write_if({op, key, raft::as_bytes(value), x}, life, access);
    return precondition_failed(current);
  };
  auto result = with_version_of(key, next);
  result.then.kept_bytes = value.size();
  return result;
}

plan write(const routed_request& x, command::op_t op,
           std::string_view encoded_key, std::string_view value) {
  auto key = decode_key(encoded_key);
  if (!key)
    return bad_request(key.error().text);
  auto only = parse_conditions(x.request);
  if (!only)
    return bad_request(only.error().text);
  auto life = op == command::op_t::put ? parse_lifetime(x.query)
                                       : key_lifetime{};
  if (!life)
    return bad_request(life.error().text);
  if (only->size() > 1)
    return write_over(op, *key, std::string{value}, *only, *life, x.access);
  return write_if({op, *key, raft::as_bytes(value), only->front()}, *life,
                  x.access);
}

/// Only a client that names a consistency gets the headers that describe it.
template <class Step>
plan read_plan(Step first, answer_kind kind, const query_string& parameters) {
  auto is_local = first.mode.kind == raft::read_as::kind::local;
  plan result{std::move(first), kind};
  result.then.is_local = is_local;
  result.then.stamped = parameters.find("consistency").has_value();
  return result;
}

http_answer past_value(const reply_plan& plan, const store_result& from) {
  auto& records = from.transaction.parts.at(0).records;
  if (records.empty())
    return key_answer(plan, {.kind = answer::kind_t::not_found});
  return key_answer(plan, {.kind = answer::kind_t::found,
                           .version = records[0].modified,
                           .value = raft::as_bytes(records[0].value)});
}

/// @param revision Zero: the newest.
plan list_at(const routed_request& x, const query& wanted, version_t revision) {
  auto end = end_of_prefix(wanted.prefix);
  auto first = std::max(first_of_prefix(wanted.prefix), wanted.start);
  // A start after the prefix gives an empty range, which a token must allow. An
  // end of one zero byte would mean no end.
  if (!first.starts_with(wanted.prefix))
    first = end = std::string{wanted.prefix} + '\0';
  read_keys page{.keys = {first, end},
                 .revision = revision,
                 .limit = wanted.limit + 1,
                 .page_bytes = max_page_bytes};
  auto show = [revision, limit = wanted.limit](const reply_plan&,
                                               const store_result& from) {
    return json_answer(page_json(from.transaction.parts.at(0), limit,
                                 revision ? revision : from.revision));
  };
  return store_plan(x, transaction{.success = {page}}, show);
}

} // namespace

plan with_version_of(std::string_view key,
                     std::function<plan(version_t current)> next) {
  plan result{ask_key{raft::request_kind::query, std::string{key}},
              answer_kind::read};
  result.then.next = std::move(next);
  return result;
}

plan with_tags(plan result, const http_request& request) {
  if (request.if_match) {
    auto tags = parse_etags(*request.if_match);
    if (!tags)
      return bad_request(tags.error().text);
    result.then.only = *tags;
  }
  if (request.if_none_match) {
    auto tags = parse_etags(*request.if_none_match);
    if (!tags)
      return bad_request(tags.error().text);
    result.then.known = *tags;
  }
  return result;
}

plan read(const routed_request& x) {
  auto key = decode_key(x.rest);
  if (!key)
    return bad_request(key.error().text);
  auto revision = parse_number(x.query, "revision", 0);
  if (!revision)
    return bad_request(revision.error().text);
  if (*revision != 0) {
    read_keys past{.keys = {*key}, .revision = version_t{*revision}};
    return with_tags(store_plan(x, transaction{.success = {past}}, past_value),
                     x.request);
  }
  auto mode = parse_consistency(x.query);
  if (!mode)
    return bad_request(mode.error().text);
  ask_key step{request_kind_for(*mode), std::move(*key), *mode};
  return with_tags(read_plan(std::move(step), answer_kind::read, x.query),
                   x.request);
}

plan write_segments(const routed_request& x) {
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
  return write(x, command::op_t::put, x.rest.substr(0, slash), *value);
}

plan by_key(const routed_request& x) {
  switch (x.request.method) {
    case http_method::put:
      return write(x, command::op_t::put, x.rest, x.request.body);
    case http_method::del:
      return write(x, command::op_t::del, x.rest, {});
    case http_method::post:
      return write_segments(x);
    default:
      return read(x);
  }
}

plan list(const routed_request& x) {
  if (x.query.find("watch"))
    return watch_keys(x);
  if (x.query.find("leases"))
    return all_leases(x);
  if (auto id = x.query.find("lease"))
    return show_lease(x, *id);
  auto revision = parse_number(x.query, "revision", 0);
  if (!revision)
    return bad_request(revision.error().text);
  auto mode = parse_consistency(x.query);
  if (!mode)
    return bad_request(mode.error().text);
  auto limit = parse_page_limit(x.query);
  if (!limit)
    return bad_request(limit.error().text);
  query wanted;
  wanted.op = query::op_t::list;
  wanted.prefix = x.query.find("prefix").value_or("");
  wanted.start = x.query.find("start").value_or("");
  wanted.limit = static_cast<uint32_t>(*limit);
  if (*revision != 0 || x.access.has_history())
    return list_at(x, wanted, version_t{*revision});
  ask_store step{request_kind_for(*mode), encode(wanted), *mode};
  return read_plan(std::move(step), answer_kind::list, x.query);
}

route_rows key_routes() {
  using namespace routing;
  static constexpr route_row rows[] = {
    {"/kv", reading, readers, list},
    {"/kv/", any_method, of_keys, by_key},
  };
  return rows;
}

} // namespace kvnode
