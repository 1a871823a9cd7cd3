#include "kvnode/api/etcd/json_mapping.hpp"

#include "kvnode/text.hpp"

#include <fmt/format.h>
#include <google/protobuf/util/json_util.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <stdexcept>

namespace kvnode::etcd {

namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

/// libprotobuf stops writing JSON below a depth of 64, and the response to a
/// transaction is deeper than its request.
constexpr int max_message_depth = 62;

/// Each takes up to 200 bytes of memory, for as little as one byte of text.
constexpr size_t max_message_values = 100'000;

/// Returns an upper bound for the number of values within a JSON text.
size_t count_values(std::string_view text) {
  size_t result = 0;
  auto is_quoted = false;
  for (size_t i = 0; i < text.size(); ++i) {
    auto x = text[i];
    if (x == '"')
      is_quoted = !is_quoted;
    else if (is_quoted && x == '\\')
      ++i;
    else if (!is_quoted && (x == ',' || x == '[' || x == '{'))
      ++result;
  }
  return result;
}

/// Accepts an integer, also in quotes.
template <class Number>
std::optional<Number> integer_in(const nlohmann::json& from) {
  if (!from.is_string() && !from.is_number_integer())
    return std::nullopt;
  auto text = from.is_string() ? from.get<std::string>() : from.dump();
  const auto* last = text.data() + text.size();
  Number result = 0;
  auto [end, error] = std::from_chars(text.data(), last, result);
  return error == std::errc{} && end == last ? std::optional{result}
                                             : std::nullopt;
}

std::optional<int> enum_in(const nlohmann::json& from,
                           const FieldDescriptor& field) {
  if (!from.is_string())
    return integer_in<int>(from);
  const auto* x = field.enum_type()->FindValueByName(from.get<std::string>());
  return x == nullptr ? std::nullopt : std::optional{x->number()};
}

std::optional<std::string> string_in(const nlohmann::json& from,
                                     const FieldDescriptor& field) {
  if (!from.is_string())
    return std::nullopt;
  const auto& text = from.get_ref<const std::string&>();
  if (field.type() == FieldDescriptor::TYPE_STRING)
    return text;
  return base64_decoded(text);
}

void read_message(const nlohmann::json& from, Message& to, int depth);

/// Sets a field, or adds to it. The schema has no lists of numbers or booleans.
/// @returns False if the value is not of the field's type.
bool read_field(const nlohmann::json& from, const FieldDescriptor* field,
                Message& to, int depth) {
  using google::protobuf::Reflection;
  const auto& access = *to.GetReflection();
  auto set = [&](auto setter, auto value) {
    if (value)
      (access.*setter)(&to, field, std::move(*value));
    return value.has_value();
  };
  switch (field->cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT64:
      return set(&Reflection::SetInt64, integer_in<int64_t>(from));
    case FieldDescriptor::CPPTYPE_UINT64:
      return set(&Reflection::SetUInt64, integer_in<uint64_t>(from));
    case FieldDescriptor::CPPTYPE_STRING:
      return set(field->is_repeated() ? &Reflection::AddString
                                      : &Reflection::SetString,
                 string_in(from, *field));
    case FieldDescriptor::CPPTYPE_ENUM:
      return set(field->is_repeated() ? &Reflection::AddEnumValue
                                      : &Reflection::SetEnumValue,
                 enum_in(from, *field));
    case FieldDescriptor::CPPTYPE_BOOL:
      access.SetBool(&to, field, from == true);
      return from.is_boolean();
    case FieldDescriptor::CPPTYPE_MESSAGE:
      read_message(from,
                   field->is_repeated() ? *access.AddMessage(&to, field)
                                        : *access.MutableMessage(&to, field),
                   depth + 1);
      return true;
    default:
      return false;
  }
}

/// @throws std::invalid_argument
void read_message(const nlohmann::json& from, Message& to, int depth) {
  const auto& type = *to.GetDescriptor();
  if (depth > max_message_depth)
    throw std::invalid_argument("the request is nested too deeply");
  if (!from.is_object() && !from.is_null())
    throw std::invalid_argument("expected a JSON object for " + type.name());
  for (int i = 0; i < type.field_count(); ++i) {
    const auto* field = type.field(i);
    auto value = from.find(field->name());
    if (value == from.end() || value->is_null())
      value = from.find(field->json_name());
    if (value == from.end() || value->is_null())
      continue;
    auto ok = field->is_repeated() ? value->is_array()
                                   : read_field(*value, field, to, depth);
    for (size_t n = 0; field->is_repeated() && ok && n < value->size(); ++n)
      ok = read_field((*value)[n], field, to, depth);
    if (!ok)
      throw std::invalid_argument(fmt::format(
        "the field {} is not a valid {}{}", field->name(),
        field->is_repeated() ? "list of " : "",
        field->type() == FieldDescriptor::TYPE_BYTES ? "base64 string"
                                                     : field->type_name()));
  }
}

} // namespace

std::string_view take_json(std::string_view& text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
  size_t end = 0;
  auto is_quoted = false;
  for (int open = 0; end < text.size();) {
    auto x = text[end++];
    if (x == '"')
      is_quoted = !is_quoted;
    else if (is_quoted && x == '\\')
      ++end;
    else if (!is_quoted && x == '{')
      ++open;
    else if (!is_quoted && x == '}' && --open <= 0)
      break;
  }
  auto result = text.substr(0, end);
  text.remove_prefix(result.size());
  return result;
}

caf::raft::result_of<caf::raft::done> from_json(std::string_view text,
                                                Message& to) {
  try {
    if (text.size() > max_message_values
        && count_values(text) > max_message_values)
      throw std::invalid_argument("the request has too many elements");
    auto json = nlohmann::json::parse(for_json_parser(text), nullptr, false);
    if (json.is_discarded())
      throw std::invalid_argument("the request is not valid JSON");
    read_message(json, to, 0);
    return caf::raft::done{};
  } catch (const std::invalid_argument& x) {
    return caf::raft::failure{caf::raft::errc::invalid_argument, x.what()};
  }
}

std::string to_json(const Message& x) {
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  std::string result;
  // Fails only for well-known types, which the schema does not use, and for
  // responses that `max_message_depth` rules out.
  google::protobuf::util::MessageToJsonString(x, &result, options);
  return result;
}

} // namespace kvnode::etcd
