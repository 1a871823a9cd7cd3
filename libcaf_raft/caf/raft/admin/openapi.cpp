#include "caf/raft/admin/openapi.hpp"

#include "caf/raft/admin/json.hpp"
#include "caf/raft/admin/json_offer.hpp"

#include <fmt/format.h>
#include <kj/encoding.h>

#include <algorithm>
#include <map>

namespace caf::raft::admin {

namespace {

constexpr auto common_components = R"({
  "schemas": {"raft.error": {
    "type": "object", "required": ["error", "message"],
    "properties": {"error": {"type": "string"}, "message": {"type": "string"},
                   "field": {"type": "string"}}}},
  "parameters": {
    "group": {"name": "group", "in": "path", "required": true,
              "schema": {"type": "string"}},
    "key": {"name": "Idempotency-Key", "in": "header",
            "schema": {"type": "string", "minLength": 1}},
    "consistency": {"name": "consistency", "in": "query", "schema": {
      "type": "string", "default": "linearizable",
      "pattern": "^(linearizable|lease|local|at-(least|most):[0-9]+)$"}}},
  "headers": {"index": {"description": "For consistency=at-least:INDEX.",
                        "schema": {"type": "integer"}}},
  "securitySchemes": {"token": {"type": "http", "scheme": "bearer"}}
})";

json component(const std::string& path) {
  return {{"$ref", "#/components/" + path}};
}

json with_content(std::string_view description, json schema) {
  json result{{"description", description}};
  result["content"]["application/json"]["schema"] = std::move(schema);
  return result;
}

std::string path_segment(const std::string& x) {
  return kj::encodeUriComponent(kj::arrayPtr(x.data(), x.size())).cStr();
}

/// Makes the schemas of requests, or those of answers. A request may lack fields, whereas
/// an answer may get more with an update.
class schema_maker {
public:
  /// @param named Gets the schemas of records.
  schema_maker(json& named, bool for_answers)
    : named_(named),
      for_answers_(for_answers) {
    // nop
  }

  json of(const json_shape& x) {
    switch (x.kind) {
      case json_kind::integer:
        return {{"type", "integer"}, {"minimum", x.min}, {"maximum", x.max}};
      case json_kind::number:
        if (for_answers_)
          return either({{"type", "number"}},
                        {{"enum", {"NaN", "Infinity", "-Infinity"}}});
        return {{"type", "number"}};
      case json_kind::binary:
        return {{"type", "string"}, {"contentEncoding", "base64"}};
      case json_kind::optional:
        return either(of(x.parts[0]()), {{"type", "null"}});
      case json_kind::list:
      case json_kind::set:
      case json_kind::tuple:
        return of_array(x);
      case json_kind::map:
        return {{"type", "object"}, {"additionalProperties", of(x.parts[0]())}};
      case json_kind::record:
        return of_record(x);
      case json_kind::variant: {
        auto result = of_object(x);
        result["minProperties"] = 1;
        result["maxProperties"] = 1;
        return result;
      }
      default:
        return {{"type", name_of(x)}};
    }
  }

private:
  static json either(const json& x, const json& y) {
    return {{"anyOf", json::array({x, y})}};
  }

  json of_array(const json_shape& x) {
    json result{{"type", "array"}};
    auto is_tuple = x.kind == json_kind::tuple;
    for (auto part : x.parts)
      if (is_tuple)
        result["prefixItems"].push_back(of(part()));
      else
        result["items"] = of(part());
    if (auto size = is_tuple ? x.parts.size() : x.max; size != UINT64_MAX) {
      result["minItems"] = size;
      result["maxItems"] = size;
    }
    if (x.kind == json_kind::set)
      result["uniqueItems"] = true;
    return result;
  }

  json of_object(const json_shape& x) {
    json result{{"type", "object"},
                {"properties", json::object()},
                {"additionalProperties", for_answers_}};
    for (size_t i = 0; i < x.parts.size(); ++i)
      result["properties"][x.names[i]] = of(x.parts[i]());
    if (for_answers_ && x.kind == json_kind::record)
      result["required"] = x.names;
    return result;
  }

  json of_record(const json_shape& x) {
    auto& name = names_[&x];
    if (name.empty()) {
      name = path_segment(x.name) + (for_answers_ ? "_answer" : "");
      std::ranges::replace(name, '%', '_');
      while (named_.contains(name))
        name += '_';
      // Its members must not take the name.
      named_[name] = nullptr;
      auto schema = of_object(x);
      named_[name] = std::move(schema);
    }
    return component("schemas/" + name);
  }

  json& named_;
  bool for_answers_;
  std::map<const json_shape*, std::string> names_;
};

json openapi_responses(bool is_command, json answer) {
  auto error = component("schemas/raft.error");
  json result{{"200", with_content("The answer of the state machine.",
                                   std::move(answer))}};
  result["200"]["headers"]["Raft-Index"] = component("headers/index");
  if (is_command) {
    result["202"]
      = with_content("The command was applied, but its answer is lost.", error);
    result["504"] = with_content("The command may or may not be applied.",
                                 error);
  }
  result["default"] = with_content("This attempt has done nothing.", error);
  return result;
}

} // namespace

std::string openapi_document(const server_settings& cfg,
                             std::string_view prefix) {
  auto components = json::parse(common_components);
  auto& key = components["parameters"]["key"];
  key["schema"]["maxLength"] = max_idempotency_key_bytes;
  key["description"]
    = fmt::format("Repetitions with this key are not applied for {} seconds.",
                  cfg.key_lifetime / std::chrono::seconds(1));
  schema_maker requests{components["schemas"], false};
  schema_maker answers{components["schemas"], true};
  auto paths = json::object();
  for (auto& offer : cfg.json) {
    auto is_catalog = offer->open != nullptr;
    if (!is_catalog && !offer->name.starts_with(prefix))
      continue;
    auto group = is_catalog ? "{group}" : path_segment(offer->name);
    for (auto& x : offer->requests) {
      auto& to = paths[fmt::format("/groups/{}/{}", group,
                                   path_segment(x.name))]["post"];
      to["operationId"] = is_catalog ? x.name : offer->name + "." + x.name;
      to["tags"].push_back(x.is_command ? "commands" : "queries");
      if (is_catalog)
        to["parameters"].push_back(component("parameters/group"));
      to["parameters"].push_back(
        component(x.is_command ? "parameters/key" : "parameters/consistency"));
      to["requestBody"] = with_content("Missing fields have their defaults.",
                                       requests.of(x.shape()));
      to["responses"] = openapi_responses(x.is_command,
                                          answers.of(x.answer_shape()));
    }
  }
  json result{{"openapi", "3.1.0"},
              {"info", {{"title", cfg.name}, {"version", CAF_RAFT_VERSION}}},
              {"paths", std::move(paths)},
              {"components", std::move(components)}};
  // Relative to this document, which may be behind a proxy.
  result["servers"][0]["url"] = ".";
  if (!cfg.tokens.empty())
    result["security"][0]["token"] = json::array();
  return dump(result);
}

} // namespace caf::raft::admin
