#include "kvnode/options/option_values.hpp"

#include "kvnode/requests/request_fields.hpp"
#include "kvnode/text.hpp"
#include "kvnode/units.hpp"

#include <caf/raft/net/plain_text.hpp>

#include <boost/algorithm/string/case_conv.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <iterator>
#include <map>
#include <optional>
#include <sstream>
#include <string_view>

namespace kvnode {

namespace {

/// Makes a validator.
/// @param read Normalizes the value; returns whether it is valid.
template <class Read>
CLI::Validator expect(const std::string& expected, Read read) {
  auto check = [=](std::string& value) -> std::string {
    value = std::string{trimmed(value)};
    // If a shell variable is unset, the next option takes the place of the
    // value.
    if (value.empty() || value.starts_with("--"))
      return fmt::format("missing value{}. Expected {}",
                         value.empty() ? "" : " before " + value, expected);
    if (!read(value))
      return fmt::format("'{}' is not valid. Expected {}", value, expected);
    return {};
  };
  return {check, ""};
}

/// Parses a decimal number, or one like `0x1f`.
std::optional<uint64_t> bare_number(const std::string& text) {
  if (auto result = parse_number(text))
    return result;
  auto id = parse_member_id(text);
  return id ? std::optional{id->value} : std::nullopt;
}

/// Accepts a bare number, and what `parse` turns into one.
template <class Parse>
CLI::Validator amount_between(uint64_t least, uint64_t most,
                              const std::string& expected, Parse parse) {
  return expect(expected, [=](std::string& value) {
    auto number = bare_number(value);
    if (!number)
      number = parse(value);
    if (!number || *number < least || *number > most)
      return false;
    // CLI11 would read a number with a leading zero as octal.
    value = std::to_string(*number);
    return true;
  });
}

struct file_line {
  size_t number = 0;
  std::string text;
  /// The text without comment and surrounding white space.
  std::string content;
};

[[noreturn]] void refuse_line(const file_line& line, std::string_view reason) {
  throw CLI::FileError{fmt::format("configuration file, line {}: {}: {}",
                                   line.number, reason, trimmed(line.text)),
                       CLI::ExitCodes::FileError};
}

/// Returns the part of the line before a comment.
std::string_view without_comment(const file_line& line) {
  std::string_view text = line.text;
  auto mark = text.find('#');
  auto before = text.substr(0, mark);
  auto equals = before.find('=');
  if (mark == text.npos || equals == before.npos)
    return before;
  auto value = trimmed(before.substr(equals + 1));
  auto quote = value.starts_with('\'') ? '\'' : '"';
  auto is_quoted = std::count(value.begin(), value.end(), quote) % 2 != 0;
  if (is_quoted || !std::isspace(static_cast<unsigned char>(before.back())))
    refuse_line(line,
                "a value cannot contain #, and a comment must follow a space");
  return before;
}

/// Iterates over the lines of a file, without empty lines and comments.
class file_lines {
public:
  explicit file_lines(const std::string& text) : text_(text) {
    // nop
  }

  std::optional<file_line> next() {
    file_line result;
    while (std::getline(text_, result.text)) {
      result.number = ++number_;
      auto first = trimmed(result.text).substr(0, 1);
      // Comments need not be UTF-8.
      if (first.empty() || first == "#" || first == ";")
        continue;
      result.content = trimmed(without_comment(result));
      if (!is_utf8(result.content))
        refuse_line(result, "the text is not UTF-8; save the file as UTF-8");
      return result;
    }
    return std::nullopt;
  }

private:
  std::istringstream text_;
  size_t number_ = 0;
};

bool is_quote(char c) {
  return c == '"' || c == '\'';
}

/// Whether a text begins or ends with a quotation mark.
bool has_quotes(std::string_view text) {
  constexpr std::array<std::string_view, 7> marks{
    "\"", "'", "\u201c", "\u201d", "\u201e", "\u2018", "\u2019"};
  return std::any_of(marks.begin(), marks.end(), [=](auto& x) {
    return text.starts_with(x) || text.ends_with(x);
  });
}

/// Normalizes the name of an option: `--Data_Dir` and `"data-dir"` become
/// `data-dir`.
std::string usual_name(std::string_view name) {
  auto result = boost::to_lower_copy(std::string{trimmed(name)});
  std::erase_if(result, &is_quote);
  std::replace(result.begin(), result.end(), '_', '-');
  return result.erase(0, result.find_first_not_of('-'));
}

/// Returns the position of the bracket that closes the first one.
size_t closing_bracket(std::string_view value) {
  int depth = 0;
  for (size_t i = 0; i < value.size(); ++i) {
    depth += value[i] == '[' ? 1 : value[i] == ']' ? -1 : 0;
    if (depth == 0)
      return i;
  }
  return value.npos;
}

/// Returns the value of a line. Removes the brackets around a list, which may
/// continue on the next lines, but not those of an IPv6 address.
std::string read_value(const file_line& line, file_lines& more) {
  auto equals = line.content.find('=');
  std::string result{trimmed(line.content.substr(equals + 1))};
  if (!result.starts_with('['))
    return result;
  while (closing_bracket(result) == result.npos) {
    auto next = more.next();
    if (!next)
      refuse_line(line, "the list has no closing ]");
    result += " " + next->content;
  }
  if (closing_bracket(result) != result.size() - 1)
    return result;
  result = trimmed(result.substr(1, result.size() - 2));
  if (result.ends_with(','))
    result.pop_back();
  return result;
}

/// Converts a list to the form of the command line: `a:1,b:2`.
std::string comma_separated(std::string list) {
  std::erase_if(list, &is_quote);
  if (list.find(',') != list.npos)
    return list;
  std::string result;
  std::istringstream words{list};
  for (std::string word; words >> word;)
    result += (result.empty() ? "" : ",") + word;
  return result;
}

std::string unquoted(const file_line& line, const std::string& value) {
  if (value.empty() || !is_quote(value.front())) {
    if (value.find_first_of(" \t") != value.npos)
      refuse_line(line, "a value that contains spaces needs quotes");
    return value;
  }
  if (value.find(value.front(), 1) != value.size() - 1)
    refuse_line(line, "expected one value in quotes");
  return value.substr(1, value.size() - 2);
}

} // namespace

CLI::Validator number_between(uint64_t least, uint64_t most) {
  return amount_between(
    least, most, fmt::format("a whole number from {} to {}", least, most),
    bare_number);
}

CLI::Validator time_between(std::chrono::milliseconds least,
                            std::chrono::milliseconds most) {
  auto parse = [](const std::string& text) {
    auto time = parse_time(text);
    return time ? std::optional<uint64_t>{time->count()} : std::nullopt;
  };
  return amount_between(
    static_cast<uint64_t>(least.count()), static_cast<uint64_t>(most.count()),
    fmt::format("a time such as 500ms, 30s or 6h, from {} to {}",
                time_with_unit(least), time_with_unit(most)),
    parse);
}

CLI::Validator retention_up_to(std::chrono::milliseconds most) {
  auto time = time_between(std::chrono::milliseconds{1}, most);
  auto check = [time](std::string& value) {
    auto bare = parse_number(trimmed(value)).value_or(0);
    // These look like hours or days, minutes, or seconds.
    auto is_doubtful = bare % 1000 != 0
                         ? bare < 1000 || bare % 120 == 0
                         : bare % 86'400 == 0 && bare % 60'000 != 0;
    if (!is_doubtful)
      return time(value);
    return fmt::format(
      "{0} would mean {0} milliseconds, and older data would "
      "be removed. Add a unit: {0}ms, {0}s, {0}m, {0}h or {0}d",
      bare);
  };
  return {check, ""};
}

CLI::Validator size_between(uint64_t least, uint64_t most) {
  return amount_between(
    least, most,
    fmt::format("a size such as 512KiB, 64MiB or 4GiB, from {} to {}",
                size_with_unit(least), size_with_unit(most)),
    parse_size);
}

CLI::Validator one_of(std::vector<std::vector<std::string>> names) {
  std::string expected;
  for (auto& x : names)
    expected += (expected.empty()      ? ""
                 : &x == &names.back() ? " or "
                                       : ", ")
                + x.front();
  return expect(expected, [=](std::string& value) {
    auto wanted = boost::to_lower_copy(value);
    for (auto& x : names)
      if (std::find(x.begin(), x.end(), wanted) != x.end()) {
        value = x.front();
        return true;
      }
    return false;
  });
}

CLI::Validator text_of(const std::string& expected) {
  return expect(expected, [](std::string&) { return true; });
}

CLI::Validator path_of(const std::string& expected) {
  auto check = [text = text_of(expected)](std::string& value) -> std::string {
    auto problem = text(value);
    if (problem.empty() && has_quotes(value))
      return fmt::format("{} begins or ends with a quotation mark, which would "
                         "be part of the name. Remove it",
                         value);
    return problem;
  };
  return {check, ""};
}

std::vector<CLI::ConfigItem>
config_reader::from_config(std::istream& from) const {
  std::string all{std::istreambuf_iterator<char>{from}, {}};
  file_lines lines{raft::plain_text(all)};
  std::vector<CLI::ConfigItem> result;
  std::map<std::string, size_t> seen;
  while (auto line = lines.next()) {
    if (boost::to_lower_copy(line->content) == "[default]")
      continue;
    auto equals = line->content.find('=');
    auto name = usual_name(line->content.substr(0, equals));
    auto option = app_.get_option_no_throw("--" + name);
    auto is_flag = option && option->get_expected_min() == 0;
    auto is_list = option && option->get_items_expected_max() > 1;
    if (name.empty() || (equals == line->content.npos && !is_flag))
      refuse_line(*line, "expected NAME = VALUE");
    if (!option || !option->get_configurable())
      refuse_line(*line, fmt::format("unknown option '{}'", name));
    // A list may be given on several consecutive lines.
    auto goes_on = is_list && !result.empty() && result.back().name == name;
    auto [first, is_new] = seen.emplace(name, line->number);
    if (!is_new && !goes_on)
      refuse_line(*line, fmt::format("'{}' is already set in line {}", name,
                                     first->second));
    std::string value = "true";
    if (equals != line->content.npos) {
      value = read_value(*line, lines);
      value = is_list ? comma_separated(value) : unquoted(*line, value);
    }
    if (trimmed(value).empty())
      refuse_line(*line, "the value is missing");
    if (!goes_on)
      result.push_back({{}, name, {}});
    result.back().inputs.push_back(value);
  }
  return result;
}

} // namespace kvnode
