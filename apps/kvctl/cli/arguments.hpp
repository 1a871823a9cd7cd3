#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace kvctl {

/// What the user has typed, by the names of the parameters: `KEY`, `--limit`. A name
/// that no command has throws `std::out_of_range`.
struct arguments {
  std::map<std::string, std::optional<std::string>> values;
  std::map<std::string, bool> flags;
  /// The words of a parameter of the kind `program`.
  std::vector<std::string> program;
  /// Whether the command line has `--`.
  bool is_literal = false;

  bool has(const char* name) const {
    return values.at(name).has_value();
  }

  std::string text(const char* name, const char* fallback = "") const {
    return values.at(name).value_or(fallback);
  }

  bool is_set(const char* flag) const {
    return flags.at(flag);
  }
};

/// Thrown by all checks of arguments. The parser reports it as a `usage_error`.
struct bad_argument : std::runtime_error {
  using std::runtime_error::runtime_error;
};

constexpr std::chrono::seconds one_day = std::chrono::hours{24};

[[noreturn]] void refuse(const char* name, std::string_view value,
                         std::string_view expected);

/// @returns Zero if the number was not given.
uint64_t number_in(const arguments& args, const char* name, uint64_t least = 1);

/// @returns The seconds of a lease; zero if they were not given.
uint64_t ttl_in(const arguments& args, const char* name,
                bool up_to_a_day = false);

/// Returns `--consistency` as all releases of kvnode know it: without a unit.
std::string consistency_in(const arguments& args);

/// With `--prefix`, any key is valid.
void check_key(const arguments& args, const char* name);

void check_lease(const arguments& args, const char* name);

/// Accepts an id that was not given.
void check_member_id(const arguments& args, const char* name);

} // namespace kvctl
