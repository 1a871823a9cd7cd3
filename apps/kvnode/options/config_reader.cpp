#include "kvnode/options/config_reader.hpp"

#include "kvnode/text.hpp"

#include <caf/raft/support/plain_text.hpp>

#include <boost/algorithm/string/case_conv.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <iterator>
#include <map>
#include <optional>
#include <sstream>
#include <string_view>

namespace kvnode {

namespace {

struct file_line {
  size_t number = 0;
  std::string text;
  /// The text without comment and surrounding white space.
  std::string content;
  /// No option precedes it. So the file may be another one, such as a file of secrets.
  bool is_first = false;
};

[[noreturn]] void refuse_line(const file_line& line, std::string_view reason) {
  auto text = fmt::format("configuration file, line {}: {}", line.number,
                          reason);
  if (!line.is_first && !has_pem(line.text))
    text += fmt::format(": {}", trimmed(line.text));
  throw CLI::FileError{text, CLI::ExitCodes::FileError};
}

/// A secret in base64 ends with `=`, too.
[[noreturn]] void refuse_name(const file_line& line, const std::string& name) {
  auto value = line.content.substr(line.content.find('=') + 1);
  refuse_line(line, line.is_first && value.find_first_not_of('=') == value.npos
                      ? "expected NAME = VALUE"
                      : fmt::format("unknown option '{}'", name));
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

/// Iterates over the lines of a file, without empty lines, comments and `[default]`.
class file_lines {
public:
  explicit file_lines(const std::string& text) : text_(text) {
    // nop
  }

  std::optional<file_line> next() {
    file_line result;
    while (std::getline(text_, result.text)) {
      result.number = ++number_;
      result.is_first = is_first_;
      auto first = trimmed(result.text).substr(0, 1);
      // Comments need not be UTF-8.
      if (first.empty() || first == "#" || first == ";")
        continue;
      result.content = trimmed(without_comment(result));
      if (!is_utf8(result.content))
        refuse_line(result, "the text is not UTF-8; save the file as UTF-8");
      // Files of credentials often begin like this, too.
      if (boost::to_lower_copy(result.content) == "[default]")
        continue;
      is_first_ = false;
      return result;
    }
    return std::nullopt;
  }

private:
  std::istringstream text_;
  size_t number_ = 0;
  bool is_first_ = true;
};

bool is_quote(char c) {
  return c == '"' || c == '\'';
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

std::vector<CLI::ConfigItem>
config_reader::from_config(std::istream& from) const {
  std::string all{std::istreambuf_iterator<char>{from}, {}};
  file_lines lines{raft::plain_text(all)};
  std::vector<CLI::ConfigItem> result;
  std::map<std::string, size_t> seen;
  while (auto line = lines.next()) {
    auto equals = line->content.find('=');
    auto name = usual_name(line->content.substr(0, equals));
    auto option = app_.get_option_no_throw("--" + name);
    auto is_flag = option && option->get_expected_min() == 0;
    auto is_list = option && option->get_items_expected_max() > 1;
    if (name.empty() || (equals == line->content.npos && !is_flag))
      refuse_line(*line, "expected NAME = VALUE");
    if (!option || !option->get_configurable())
      refuse_name(*line, name);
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
