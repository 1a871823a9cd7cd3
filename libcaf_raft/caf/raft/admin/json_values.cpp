#include "caf/raft/admin/json_values.hpp"

#include "caf/raft/http/text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

namespace caf::raft::admin {

// -- errors -------------------------------------------------------------------

namespace {

/// An error must not be as large as the request.
constexpr size_t max_quoted_bytes = 128;

std::string path_to(const json_place& x) {
  if (x.parent == nullptr)
    return {};
  auto above = path_to(*x.parent);
  if (x.index != SIZE_MAX)
    return fmt::format("{}[{}]", above, x.index);
  return fmt::format("{}{}{}", above, above.empty() ? "" : ".",
                     x.name.substr(0, max_quoted_bytes));
}

} // namespace

json_error::json_error(std::string path, const std::string& problem)
  : std::runtime_error(path.empty() ? problem
                                    : on_one_line(path) + ": " + problem),
    field(std::move(path)) {
  // nop
}

void json_place::fail(const std::string& problem) const {
  throw json_error{path_to(*this), problem};
}

// -- parsing ------------------------------------------------------------------

namespace {

/// Takes the events of `sax_parse`. The usual builder has no limits, lets a repeated
/// field replace the first, and does not know the field of an error.
class strict_builder {
public:
  using value = nlohmann::json;

  explicit strict_builder(value& result) : next_(&result) {
    // nop
  }

  bool null() {
    return add(nullptr);
  }

  bool boolean(bool x) {
    return add(x);
  }

  bool number_integer(int64_t x) {
    return add(x);
  }

  bool number_unsigned(uint64_t x) {
    return add(x);
  }

  bool number_float(double x, const std::string&) {
    return add(x);
  }

  bool string(std::string& x) {
    return add(std::move(x));
  }

  bool binary(value::binary_t& x) {
    return add(std::move(x));
  }

  bool start_object(size_t) {
    return add(value::object());
  }

  bool start_array(size_t) {
    return add(value::array());
  }

  bool end_object() {
    return end_array();
  }

  bool end_array() {
    --depth_;
    return true;
  }

  bool key(std::string& x) {
    auto& all = top().content->get_ref<value::object_t&>();
    auto [i, is_new] = all.try_emplace(std::move(x));
    next_ = &i->second;
    name_ = i->first;
    if (!is_new)
      here().fail("this field occurs twice");
    return true;
  }

  bool parse_error(size_t position, const std::string&,
                   const value::exception& why) const {
    std::string_view text = why.what();
    text = text.substr(0, text.find("; last read"));
    for (std::string_view mark : {"] ", " - "})
      if (auto i = text.find(mark); i != text.npos)
        text.remove_prefix(i + mark.size());
    here().fail(fmt::format("invalid JSON at byte {}: {}", position,
                            text.substr(0, max_quoted_bytes)));
  }

private:
  struct level {
    value* content = nullptr;
    json_place place;
  };

  const level& top() const {
    return open_[depth_ - 1];
  }

  json_place here() const {
    if (depth_ == 0)
      return {};
    if (top().content->is_array())
      return {&top().place, {}, top().content->size()};
    return next_ != nullptr ? json_place{&top().place, name_} : top().place;
  }

  bool add(value x) {
    auto place = here();
    if (++count_ > max_json_values)
      place.fail(fmt::format("a request may have {} values", max_json_values));
    if (x.is_structured() && depth_ == max_json_depth)
      place.fail(
        fmt::format("a request may be {} levels deep", max_json_depth));
    auto& added = next_ != nullptr ? *std::exchange(next_, nullptr)
                                   : top().content->emplace_back();
    added = std::move(x);
    if (added.is_structured())
      open_[depth_++] = {&added, place};
    return true;
  }

  /// Where the next value goes; null in an array, and before the name of a field.
  value* next_;
  std::string_view name_;
  std::array<level, max_json_depth> open_;
  size_t depth_ = 0;
  size_t count_ = 0;
};

} // namespace

nlohmann::json parse_strictly(std::string_view text) {
  nlohmann::json result;
  strict_builder builder{result};
  nlohmann::json::sax_parse(text, &builder);
  // The parser takes it for the end of the text.
  if (text.find('\0') != text.npos)
    json_place{}.fail("invalid JSON: it contains a zero byte");
  return result;
}

// -- reading ------------------------------------------------------------------

bool json_input::is_null() const {
  return value.is_null();
}

bool json_input::boolean() const {
  if (!value.is_boolean())
    place.fail("expected true or false");
  return value.get<bool>();
}

uint64_t json_input::integer(int64_t min, uint64_t max) const {
  auto fits = value.is_number_unsigned()
                ? value.get<uint64_t>() <= max
                : value.is_number_integer() && value.get<int64_t>() >= min;
  if (!fits)
    place.fail(fmt::format("expected an integer from {} to {}", min, max));
  return value.get<uint64_t>();
}

double json_input::number(double max) const {
  // The shortest text of the largest float is a little above it.
  auto limit = max * (1 + 0x1p-25);
  if (!value.is_number() || std::abs(value.get<double>()) > limit)
    place.fail(fmt::format("expected a number from -{0:.2} to {0:.2}", max));
  return std::clamp(value.get<double>(), -max, max);
}

const std::string& json_input::text() const {
  if (!value.is_string())
    place.fail("expected a string");
  return value.get_ref<const std::string&>();
}

bytes json_input::binary() const {
  auto result = value.is_string() ? base64_decoded(text()) : std::nullopt;
  if (!result)
    place.fail("expected a string in base64");
  return to_bytes(*result);
}

void json_input::each_element(size_t count, const visitor& visit) const {
  if (!value.is_array())
    place.fail("expected an array");
  if (count != SIZE_MAX && value.size() != count)
    place.fail(fmt::format("expected an array of length {}", count));
  for (size_t i = 0; i < value.size(); ++i)
    visit({value[i], {&place, {}, i}});
}

void json_input::each_field(const visitor& visit) const {
  if (!value.is_object())
    place.fail("expected an object");
  for (auto& [name, x] : value.get_ref<const nlohmann::json::object_t&>())
    visit({x, {&place, name}});
}

json_input json_input::only_field() const {
  if (!value.is_object() || value.size() != 1)
    place.fail(
      "expected an object with one field, which names the alternative");
  return {value.front(), {&place, value.begin().key()}};
}

size_t json_input::position_in(std::span<const std::string> names) const {
  auto i = std::ranges::find(names, place.name);
  if (i == names.end())
    place.fail(names.empty() ? "unknown field; expected none"
                             : fmt::format("unknown field; expected {}",
                                           fmt::join(names, ", ")));
  return static_cast<size_t>(i - names.begin());
}

// -- writing ------------------------------------------------------------------

void json_output::number(double x) const {
  if (std::isnan(x))
    text("NaN");
  else if (std::isinf(x))
    text(x > 0 ? "Infinity" : "-Infinity");
  else if (x == 0 && std::signbit(x))
    to += "-0.0"; // Parsers take -0 for an integer.
  else
    append_format(to, "{}", x);
}

void json_output::number(float x) const {
  if (std::isfinite(x) && x != 0)
    append_format(to, "{}", x);
  else
    number(static_cast<double>(x));
}

void json_output::text(std::string_view x) const {
  if (!is_utf8(x))
    place.fail("this text is not UTF-8");
  auto is_plain = [](char c) { return c >= ' ' && c != '"' && c != '\\'; };
  if (std::ranges::all_of(x, is_plain))
    to.append("\"").append(x).append("\"");
  else
    to += nlohmann::json(x).dump();
}

void json_output::binary(bytes_view x) const {
  text(base64(as_text(x)));
}

json_output json_output::element(size_t index) const {
  if (index > 0)
    to += ',';
  return {to, {&place, {}, index}};
}

json_output json_output::field(std::string_view name) const {
  if (to.back() != '{')
    to += ',';
  text(name);
  to += ':';
  return {to, {&place, name}};
}

// -- names --------------------------------------------------------------------

std::string name_of(const json_shape& x) {
  constexpr const char* kinds[]
    = {"null", "boolean", "integer", "number", "string", "bytes",  "optional",
       "list", "set",     "tuple",   "map",    "record", "variant"};
  return x.name.empty() ? kinds[static_cast<size_t>(x.kind)] : x.name;
}

std::vector<std::string> names_of(std::span<const json_shape::source> xs) {
  std::vector<std::string> result;
  for (auto shape : xs) {
    auto name = name_of(shape());
    while (std::ranges::count(result, name) > 0)
      name += fmt::format("_{}", result.size() + 1);
    result.push_back(std::move(name));
  }
  return result;
}

} // namespace caf::raft::admin
