#include "kvnode/options/option_values.hpp"

#include "kvnode/text.hpp"

#include <caf/raft/http/request_fields.hpp>

#include <boost/algorithm/string/case_conv.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <sstream>
#include <string_view>

namespace kvnode {

namespace {

/// Parses a decimal number, or one like `0x1f`.
std::optional<uint64_t> bare_number(const std::string& text) {
  if (auto result = parse_number(text))
    return result;
  auto id = parse_member_id(text);
  return id ? std::optional{id->value} : std::nullopt;
}

/// Accepts a bare number, and what `parse` turns into one.
template <class Parse>
uint64_t read_amount(const std::string& value, uint64_t least, uint64_t most,
                     const std::string& expected, Parse parse) {
  auto text = read_text(value, expected);
  auto number = bare_number(text);
  if (!number)
    number = parse(text);
  if (!number || *number < least || *number > most)
    refuse_value(text, expected);
  return *number;
}

/// Whether a text begins or ends with a quotation mark.
bool has_quotes(std::string_view text) {
  constexpr std::array<std::string_view, 7> marks{
    "\"", "'", "\u201c", "\u201d", "\u201e", "\u2018", "\u2019"};
  return std::any_of(marks.begin(), marks.end(), [=](auto& x) {
    return text.starts_with(x) || text.ends_with(x);
  });
}

option_value path_of(std::string& to, const char* type, const char* expected) {
  auto take = [=, &to](const std::string& x) {
    to = read_text(x, expected);
    if (has_quotes(to))
      throw invalid_option{to
                           + " begins or ends with a quotation mark, which "
                             "would be part of the name. Remove it"};
  };
  return {type, take, to};
}

} // namespace

void refuse_value(const std::string& value, const std::string& expected) {
  throw invalid_option{
    fmt::format("'{}' is not valid. Expected {}", value, expected)};
}

std::string read_text(const std::string& value, const std::string& expected) {
  std::string result{trimmed(value)};
  if (has_pem(result))
    throw invalid_option{"this is the content of a PEM file. Expected "
                         + expected};
  // If a shell variable is unset, the next option takes the place of the value.
  if (result.empty() || result.starts_with("--"))
    throw invalid_option{fmt::format("missing value{}. Expected {}",
                                     result.empty() ? "" : " before " + result,
                                     expected)};
  return result;
}

uint64_t read_number(const std::string& value, uint64_t least, uint64_t most) {
  auto expected = fmt::format("a whole number from {} to {}", least, most);
  return read_amount(value, least, most, expected, bare_number);
}

uint64_t read_size(const std::string& value, uint64_t least, uint64_t most) {
  auto expected
    = fmt::format("a size such as 512KiB, 64MiB or 4GiB, from {} to {}",
                  size_with_unit(least), size_with_unit(most));
  return read_amount(value, least, most, expected, parse_size);
}

std::chrono::milliseconds read_time(const std::string& value,
                                    std::chrono::milliseconds least,
                                    std::chrono::milliseconds most) {
  auto parse = [](const std::string& text) {
    auto time = parse_time(text);
    return time ? std::optional<uint64_t>{time->count()} : std::nullopt;
  };
  auto expected = fmt::format("a time such as 500ms, 30s or 6h, from {} to {}",
                              time_with_unit(least), time_with_unit(most));
  return std::chrono::milliseconds(
    read_amount(value, static_cast<uint64_t>(least.count()),
                static_cast<uint64_t>(most.count()), expected, parse));
}

std::chrono::milliseconds read_retention(const std::string& value,
                                         std::chrono::milliseconds most) {
  auto bare = parse_number(trimmed(value)).value_or(0);
  // These look like hours or days, minutes, or seconds.
  auto is_doubtful = bare % 1000 != 0
                       ? bare < 1000 || bare % 120 == 0
                       : bare % 86'400 == 0 && bare % 60'000 != 0;
  if (is_doubtful)
    throw invalid_option{
      fmt::format("{0} would mean {0} milliseconds, and older data would "
                  "be removed. Add a unit: {0}ms, {0}s, {0}m, {0}h or {0}d",
                  bare)};
  return read_time(value, std::chrono::milliseconds{1}, most);
}

size_t read_name(const std::string& value,
                 const std::vector<spellings>& names) {
  std::string expected;
  for (auto& x : names)
    expected += (expected.empty()      ? ""
                 : &x == &names.back() ? " or "
                                       : ", ")
                + x.front();
  auto text = read_text(value, expected);
  for (size_t i = 0; i < names.size(); ++i)
    if (std::ranges::count(names[i], boost::to_lower_copy(text)) > 0)
      return i;
  refuse_value(text, expected);
}

option_value flag_for(bool& to) {
  return {.flag = &to};
}

option_value any_text(std::string& to, std::string type) {
  return {std::move(type), [&to](const std::string& x) { to = x; }, to};
}

option_value text_of(std::string& to, std::string type, std::string expected) {
  auto take = [&to, expected = std::move(expected)](const std::string& x) {
    to = read_text(x, expected);
  };
  return {std::move(type), take, to};
}

option_value file_name(std::string& to) {
  return path_of(to, "FILE", "the name of a file");
}

option_value directory_name(std::string& to) {
  return path_of(to, "DIR", "a directory");
}

option_value list_of(std::vector<std::string>& to, const std::string& type,
                     std::string expected,
                     std::string (*read)(const std::string&)) {
  expected += ", separated by commas";
  auto take = [=, &to, has_default = true](const std::string& x) mutable {
    if (std::exchange(has_default, false))
      to.clear();
    std::istringstream items{read_text(x, expected) + ","};
    for (std::string item; std::getline(items, item, ',');)
      to.push_back(read(std::string{trimmed(item)}));
  };
  return {.type = fmt::format("{0}[,{0}...]", type),
          .take = take,
          .may_repeat = true};
}

option_value each_text(std::vector<std::string>& to, std::string type) {
  auto take = [&to](const std::string& x) { to.push_back(x); };
  return {.type = std::move(type), .take = take, .may_repeat = true};
}

} // namespace kvnode
