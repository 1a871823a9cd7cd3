#pragma once

// The kinds of values that options take. Each function gets the variable to set, whose
// present value is the default. The variable must outlive the result.

#include "kvnode/units.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace kvnode {

/// A mistake in the options, as one sentence for the operator.
struct invalid_option : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Checks a value, and stores it.
/// @throws invalid_option without the name of the option.
using value_taker = std::function<void(const std::string&)>;

struct option_value {
  /// What the help calls it, such as `TIME`.
  std::string type{};
  value_taker take{};
  /// The default for the help; empty: it shows none.
  std::string usual{};
  bool may_repeat = false;
  /// Set for an option that needs no value.
  bool* flag = nullptr;
};

// -- reading a value ----------------------------------------------------------

// These trim white space, such as the carriage return of a variable from a file saved on
// Windows. They throw `invalid_option` with the value and what was expected.

[[noreturn]] void refuse_value(const std::string& value,
                               const std::string& expected);

/// Accepts any text that is not empty.
std::string read_text(const std::string& value, const std::string& expected);

/// Accepts an integer, decimal or hexadecimal with `0x`.
uint64_t read_number(const std::string& value, uint64_t least, uint64_t most);

uint64_t read_size(const std::string& value, uint64_t least, uint64_t most);

std::chrono::milliseconds read_time(const std::string& value,
                                    std::chrono::milliseconds least,
                                    std::chrono::milliseconds most);

/// Reads a time after which data is removed. Refuses a bare number that was probably not
/// meant as milliseconds: 24 for hours, or 3600 for seconds.
std::chrono::milliseconds read_retention(const std::string& value,
                                         std::chrono::milliseconds most);

/// The usual spelling of a name, and then others.
using spellings = std::vector<std::string>;

/// Accepts a name in any case, and returns its position.
size_t read_name(const std::string& value, const std::vector<spellings>& names);

// -- the kinds ----------------------------------------------------------------

option_value flag_for(bool& to);

/// Takes the text as it is, even if it is empty.
option_value any_text(std::string& to, std::string type);

/// @param expected A description for error messages.
option_value text_of(std::string& to, std::string type, std::string expected);

/// A name in quotes is refused. `docker --env-file` and word processors leave them
/// there, and it would name another file, or an empty directory.
option_value file_name(std::string& to);

option_value directory_name(std::string& to);

/// Items separated by commas; the option may be repeated.
/// @param read Checks an item, even an empty one, and returns its usual form.
option_value list_of(std::vector<std::string>& to, const std::string& type,
                     std::string expected,
                     std::string (*read)(const std::string&));

/// One text for each use of the option, as it is.
option_value each_text(std::vector<std::string>& to, std::string type);

template <class Number>
option_value number_between(Number& to, uint64_t least, uint64_t most,
                            std::string type = "N") {
  auto take = [=, &to](const std::string& x) {
    to = static_cast<Number>(read_number(x, least, most));
  };
  return {std::move(type), take, std::to_string(to)};
}

template <class Number>
option_value size_between(Number& to, uint64_t least, uint64_t most) {
  auto take = [=, &to](const std::string& x) {
    to = static_cast<Number>(read_size(x, least, most));
  };
  return {"SIZE", take, size_with_unit(to)};
}

template <class Time>
option_value time_between(Time& to, std::chrono::milliseconds least,
                          std::chrono::milliseconds most) {
  auto take = [=, &to](const std::string& x) {
    to = read_time(x, least, most);
  };
  return {"TIME", take, time_with_unit(floor<std::chrono::milliseconds>(to))};
}

template <class Time>
option_value retention_up_to(Time& to, std::chrono::milliseconds most) {
  auto take = [=, &to](const std::string& x) { to = read_retention(x, most); };
  return {"TIME", take, time_with_unit(floor<std::chrono::milliseconds>(to))};
}

template <class T>
struct named_value {
  T value;
  spellings name;
};

template <class T>
option_value one_of(T& to, const std::vector<named_value<T>>& choices,
                    std::string type = "NAME") {
  std::vector<spellings> names;
  std::string usual;
  for (auto& x : choices) {
    names.push_back(x.name);
    if (x.value == to)
      usual = x.name.front();
  }
  auto take = [=, &to](const std::string& x) {
    to = choices[read_name(x, names)].value;
  };
  return {std::move(type), take, usual};
}

} // namespace kvnode
