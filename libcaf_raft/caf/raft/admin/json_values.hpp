#pragma once

// Reading, writing and describing JSON: the part of json_codec.hpp that is the same for
// all types.

#include "caf/raft/bytes.hpp"

#include <nlohmann/json_fwd.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace caf::raft::admin {

constexpr size_t max_json_depth = 32;

/// Bounds the memory of a request: `{}` may stand for a large struct.
constexpr size_t max_json_values = 65536;

/// A value does not fit its type, or has no form in JSON.
struct json_error : std::runtime_error {
  json_error(std::string path, const std::string& problem);

  /// Such as `items[2].count`; empty for the whole value.
  std::string field;
};

/// Where a value stands in another one.
struct json_place {
  /// Null for the whole value.
  const json_place* parent = nullptr;
  std::string_view name{};
  /// Only for an element of an array.
  size_t index = SIZE_MAX;

  /// @throws json_error
  [[noreturn]] void fail(const std::string& problem) const;
};

/// @throws json_error if the text is no JSON, repeats a field, or exceeds a limit.
nlohmann::json parse_strictly(std::string_view text);

/// A value that is being read. Its functions throw `json_error` if it is of another kind.
struct json_input {
  using visitor = std::function<void(const json_input&)>;

  const nlohmann::json& value;
  json_place place{};

  bool is_null() const;
  bool boolean() const;
  /// A negative number is returned in two's complement.
  uint64_t integer(int64_t min, uint64_t max) const;
  double number(double max) const;
  const std::string& text() const;
  bytes binary() const;

  /// @param count The only valid length, unless it is `SIZE_MAX`.
  void each_element(size_t count, const visitor& visit) const;
  void each_field(const visitor& visit) const;

  /// Expects an object with one field, and returns that.
  json_input only_field() const;

  /// Returns the position of this field's name.
  size_t position_in(std::span<const std::string> names) const;
};

/// A value that is being written.
struct json_output {
  std::string& to;
  json_place place{};

  void number(double x) const;
  void number(float x) const;
  /// @throws json_error unless it is UTF-8.
  void text(std::string_view x) const;
  void binary(bytes_view x) const;

  // These begin the next part of an array or object that the caller has opened.

  json_output element(size_t index) const;
  json_output field(std::string_view name) const;
};

enum class json_kind : uint8_t {
  null,
  boolean,
  integer,
  number,
  string,
  binary,
  optional,
  list,
  set,
  tuple,
  /// An object with any names.
  map,
  record,
  variant,
};

/// Describes a type.
struct json_shape {
  /// A function, since a type may contain itself.
  using source = const json_shape& (*) ();

  json_kind kind = json_kind::null;
  /// Only for records and enums.
  std::string name{};
  std::vector<source> parts{};
  /// Of the parts of a record or a variant.
  std::vector<std::string> names{};
  /// The range of an integer, or that of the length of a list.
  int64_t min = 0;
  uint64_t max = UINT64_MAX;
};

/// Returns the name of a type, or else that of its kind.
std::string name_of(const json_shape& x);

/// Names the alternatives of a variant. A name that is taken gets its position appended.
std::vector<std::string> names_of(std::span<const json_shape::source> xs);

} // namespace caf::raft::admin
