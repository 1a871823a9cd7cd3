#include "caf/raft/admin/request_routes.hpp"

#include "caf/raft/admin/json.hpp"
#include "caf/raft/admin/openapi.hpp"
#include "caf/raft/admin/request_router.hpp"
#include "caf/raft/data/key_verdict.hpp"
#include "caf/raft/data/operation.hpp"
#include "caf/raft/detail/thrown_by.hpp"
#include "caf/raft/http/access.hpp"
#include "caf/raft/http/failures.hpp"
#include "caf/raft/http/request_fields.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <set>

namespace caf::raft::admin {

namespace {

// -- answers ------------------------------------------------------------------

/// Runs a codec, which may be the application's and throw anything.
template <class F>
std::optional<json_error> error_of_codec(F run) {
  try {
    run();
    return std::nullopt;
  } catch (const json_error& x) {
    return x;
  } catch (...) {
    return json_error{{}, thrown_by([] { throw; }).value_or("")};
  }
}

http_answer field_error(unsigned status, std::string_view code,
                        const json_error& x, const std::string& preface = {}) {
  auto result = json_answer(dump(
    {{"error", code}, {"message", preface + x.what()}, {"field", x.field}}));
  result.status = status;
  return result;
}

/// A command that was applied gets 2xx even without its answer: its client must not
/// send it again.
http_answer machine_answer(const offered_request& type, bytes_view encoded) {
  auto result = json_answer({});
  auto error
    = error_of_codec([&] { type.write_answer(encoded, {result.text}); });
  if (!error)
    return result;
  return type.is_command ? field_error(
           202, "answer_lost", *error,
           "the command was applied, but its answer cannot be sent: ")
                         : field_error(500, "internal", *error,
                                       "the answer cannot be sent: ");
}

http_answer keyed_answer(const offered_request& type, bytes_view encoded) {
  if (encoded.empty())
    return failure_answer(errc::outcome_unknown, request_effect::changes);
  auto content = encoded.first(encoded.size() - 1);
  auto replayed = [](http_answer x) {
    x.header = "Idempotent-Replayed: true\r\n";
    return x;
  };
  switch (static_cast<key_verdict>(encoded.back())) {
    case key_verdict::applied:
      return machine_answer(type, content);
    case key_verdict::repeated:
      return replayed(machine_answer(type, content));
    case key_verdict::answer_lost:
      return replayed(error_answer(
        202, "answer_lost",
        "the command was applied before, but its answer is not kept"));
    case key_verdict::other_request:
      return error_answer(
        422, "key_reused",
        "this Idempotency-Key belongs to another request; nothing was done");
    case key_verdict::no_room:
      return error_answer(429, "too_many_keys",
                          "the group cannot remember another Idempotency-Key "
                          "until older ones expire; nothing was done");
    case key_verdict::skipped:
      return error_answer(
        409, "rejected",
        "the operator has skipped this command; nothing was done");
  }
  return failure_answer(errc::outcome_unknown, request_effect::changes);
}

http_answer unknown_group() {
  return error_answer(404, "not_found", request_router::no_such_group);
}

http_answer outcome_answer(const offered_request& type, bool has_key,
                           const outcome& x) {
  auto effect = type.is_command ? request_effect::changes
                                : request_effect::reads;
  if (x.code == errc::rejected && x.text == request_router::no_such_group)
    return unknown_group();
  // A member with 0.3.0 says this of an operation that it does not know.
  if (has_key && x.code == errc::invalid_argument && x.text.empty())
    return failure_answer(errc::update_pending, effect);
  if (x.code != errc::none)
    return failure_answer(x.code, effect, x.text);
  auto result = has_key ? keyed_answer(type, x.answer)
                        : machine_answer(type, x.answer);
  if (result.status < 300)
    result.stamp = type.is_command ? read_as::stamp{x.entry.index} : x.stamp;
  return result;
}

// -- requests -----------------------------------------------------------------

/// Unknown parameters are refused, since a client may take them for fields.
result_of<read_as::mode> mode_in(const query_string& query, bool is_command) {
  for (auto& [name, value] : query.parameters())
    if (name != "timing" && (is_command || name != "consistency"))
      return failure{
        errc::invalid_argument,
        fmt::format("{:.128}: unknown parameter; fields belong in the body",
                    on_one_line(name))};
  auto asked = query.find("consistency");
  if (auto result = asked ? read_mode_named(*asked) : read_as::mode{})
    return *result;
  return failure{errc::invalid_argument,
                 "consistency: expected linearizable, lease, at-least:INDEX, "
                 "at-most:MS or local"};
}

/// Nodes of all releases must get the same digests.
/// @param token   As it was sent: only some nodes may check tokens yet.
/// @param request Its name and its body, with sorted fields and no white space. The
///                encoded command would differ when an update adds a field.
op::keyed keyed_by(std::string_view token, std::string_view key,
                   std::string_view request, timespan lifetime) {
  auto owner = hash_of(token);
  auto of_key = hash_of(std::string{owner.begin(), owner.end()}.append(key));
  op::keyed result{.lifetime = lifetime};
  std::memcpy(result.key.data(), of_key.data(), sizeof(result.key));
  std::memcpy(&result.request, hash_of(request).data(), sizeof(result.request));
  return result;
}

plan plan_sending(const offered_request& type, ask_machine what) {
  auto size = what.payload.size();
  auto result
    = plan_read([&type, what = std::move(what)](call_channel& to) mutable {
        auto has_key = what.kind == request_kind::operation;
        to.ask(std::move(what), [&to, &type, has_key](const outcome& x) {
          to.answer(outcome_answer(type, has_key, x));
        });
      });
  result.may_write = type.is_command;
  result.may_be_large = true;
  result.kept_bytes = size;
  return result;
}

plan plan_offered(const server_settings& cfg, const routed_request& x,
                  const offered_request& type, std::string_view group) {
  auto mode = mode_in(x.query, type.is_command);
  if (!mode)
    return bad_request(mode.error().text);
  auto key = type.is_command ? x.request.idempotency_key : std::nullopt;
  if (key && (key->empty() || key->size() > max_idempotency_key_bytes))
    return bad_request(
      fmt::format("Idempotency-Key: expected from 1 to {} bytes",
                  max_idempotency_key_bytes));
  ask_machine what{.payload = {}, .mode = *mode};
  nlohmann::json body;
  if (auto error = error_of_codec([&] {
        body = parse_strictly(x.request.body.empty() ? "{}" : x.request.body);
        what.payload = type.encode({body});
      }))
    return field_error(400, "bad_request", *error);
  if (key) {
    what.kind = request_kind::operation;
    what.payload = encode_operation(
      {keyed_by(bearer_in(x.request), *key, type.name + " " + body.dump(),
                cfg.key_lifetime),
       what.payload});
  } else if (!type.is_command) {
    what.kind = mode->kind == read_as::kind::local ? request_kind::local_query
                                                   : request_kind::query;
  }
  request_router::address(what.payload, group);
  return plan_sending(type, std::move(what));
}

plan offered_route(const server_settings& cfg, const routed_request& x) {
  // The name of a group may have slashes.
  auto slash = x.rest.rfind('/');
  if (slash == x.rest.npos || slash == 0)
    return error_answer(404, "not_found", "expected /groups/GROUP/REQUEST");
  auto group = percent_decoded(x.rest.substr(0, slash));
  auto name = percent_decoded(x.rest.substr(slash + 1));
  if (!group || !name)
    return bad_request(bad_encoding);
  if (!group->starts_with(x.prefix()))
    return error_answer(
      403, "forbidden",
      fmt::format("the token is only for groups whose names begin with '{}'",
                  x.prefix()));
  auto* offer = find_offer(cfg.json, *group);
  if (offer == nullptr || group->size() > request_router::max_name_bytes)
    return unknown_group();
  auto type = std::ranges::find(offer->requests, *name, &offered_request::name);
  if (type == offer->requests.end())
    return error_answer(
      404, "not_found",
      "no command or query of this name is offered; see /openapi.json");
  if (type->is_command && x.token != nullptr
      && x.token->role < token_role::write)
    return refuse_role(*x.token, token_role::write);
  if (type->is_command && x.request.method != http_method::post) {
    auto result = error_answer(405, "method_not_allowed",
                               "a command needs POST");
    result.allow = routing::posting.names;
    return result;
  }
  return plan_offered(cfg, x, *type, *group);
}

// -- settings -----------------------------------------------------------------

// These return what is wrong; nothing if all is well.

std::string problem_of_shape(const json_shape& x,
                             std::set<const json_shape*>& seen) {
  if (!seen.insert(&x).second)
    return {};
  for (auto& name : x.names)
    if (name.empty() || std::ranges::count(x.names, name) > 1)
      return fmt::format(
        "the members of '{}' need different names: list them in json_fields",
        x.name);
  for (auto part : x.parts)
    if (auto result = problem_of_shape(part(), seen); !result.empty())
      return result;
  return {};
}

std::string problem_of_requests(const std::vector<offered_request>& all) {
  std::set<const json_shape*> seen;
  for (auto& x : all) {
    if (std::ranges::count(all, x.name, &offered_request::name) > 1)
      return fmt::format("two requests are named '{}': give one a json_name",
                         x.name);
    for (auto shape : {x.shape, x.answer_shape})
      if (auto result = problem_of_shape(shape(), seen); !result.empty())
        return result;
  }
  return {};
}

std::string problem_of_offers(const json_offers& all) {
  std::set<std::string> names;
  for (auto& x : all) {
    if (!x || !x->target)
      return "a handle is invalid";
    if (x->open == nullptr
        && (x->name.empty() || x->name.size() > request_router::max_name_bytes))
      return "the name of a group has from 1 to 255 bytes";
    if (!names.insert(x->name).second)
      return x->open != nullptr
               ? "only one catalog can be offered"
               : fmt::format("two groups are named '{}'", x->name);
    if (auto result = problem_of_requests(x->requests); !result.empty())
      return result;
  }
  return {};
}

} // namespace

result_of<route_rows> request_routes(const server_settings& cfg) {
  using namespace routing;
  if (auto problem = problem_of_offers(cfg.json); !problem.empty())
    return failure{errc::invalid_argument, "server_settings::json: " + problem};
  if (cfg.key_lifetime < std::chrono::seconds(1)
      || cfg.key_lifetime > op::keyed::max_lifetime)
    return failure{errc::invalid_argument,
                   "key_lifetime must be from a second to a week"};
  auto describe = [&cfg](const routed_request& x) -> plan {
    return json_answer(openapi_document(cfg, x.prefix()));
  };
  return route_rows{
    {.path = "/groups/",
     .allowed = {reading.bits | posting.bits, "GET, HEAD, POST, OPTIONS"},
     .roles = readers,
     .handle
     = [&cfg](const routed_request& x) { return offered_route(cfg, x); },
     .checks_prefix = true},
    {.path = "/openapi.json",
     .allowed = reading,
     .roles = readers,
     .handle = describe,
     .checks_prefix = true}};
}

} // namespace caf::raft::admin
