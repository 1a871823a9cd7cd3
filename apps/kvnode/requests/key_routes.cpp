#include "kvnode/requests/key_routes.hpp"

#include "kvnode/requests/request_fields.hpp"

#include <utility>
#include <vector>

namespace kvnode {

namespace {

plan write_if(const command& cmd) {
  return ask_store{raft::request_kind::command, encode(cmd)};
}

/// Writes if the key has one of several versions. A command has a single
/// condition, so the version is read first. That is safe, since a version that
/// was replaced never comes back.
plan write_over(command::op_t op, const std::string& key,
                const std::string& value,
                const std::vector<condition>& versions) {
  auto next = [=](version_t current) -> plan {
    for (auto& x : versions)
      if (x.version == current)
        return write_if({op, key, raft::as_bytes(value), x});
    return precondition_failed(current);
  };
  auto result = with_version_of(key, next);
  result.then.kept_bytes = value.size();
  return result;
}

plan write(const call& x, command::op_t op, std::string_view encoded_key,
           std::string_view value) {
  auto key = decode_key(encoded_key);
  if (!key)
    return bad_request(key.error().text);
  auto only = parse_conditions(x.request);
  if (!only)
    return bad_request(only.error().text);
  if (only->size() > 1)
    return write_over(op, *key, std::string{value}, *only);
  return write_if({op, *key, raft::as_bytes(value), only->front()});
}

raft::request_kind request_kind_for(const raft::read_as::mode& mode) {
  return mode.kind == raft::read_as::kind::local
           ? raft::request_kind::local_query
           : raft::request_kind::query;
}

/// Only a client that names a consistency gets the headers that describe it.
template <class Step>
plan read_plan(Step first, answer_kind kind, const query_string& parameters) {
  plan result{std::move(first), kind};
  result.then.stamped = parameters.find("consistency").has_value();
  return result;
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

plan read(const call& x) {
  auto key = decode_key(x.rest);
  if (!key)
    return bad_request(key.error().text);
  auto mode = parse_consistency(x.query);
  if (!mode)
    return bad_request(mode.error().text);
  ask_key step{request_kind_for(*mode), std::move(*key), *mode};
  return with_tags(read_plan(std::move(step), answer_kind::read, x.query),
                   x.request);
}

plan write_segments(const call& x) {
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

plan by_key(const call& x) {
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

plan list(const call& x) {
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
  ask_store step{request_kind_for(*mode), encode(wanted), *mode};
  return read_plan(std::move(step), answer_kind::list, x.query);
}

} // namespace kvnode
