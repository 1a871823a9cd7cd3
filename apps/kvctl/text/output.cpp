#include "kvctl/text/output.hpp"

#include "kvctl/text/encoding.hpp"

#include <algorithm>
#include <string_view>

namespace kvctl {

namespace {

/// The number of characters of UTF-8 text.
size_t width_of(std::string_view text) {
  return static_cast<size_t>(
    std::count_if(text.begin(), text.end(), [](char c) {
      return (static_cast<unsigned char>(c) & 0xc0) != 0x80;
    }));
}

} // namespace

std::string json_line(const json& x) {
  return x.dump(-1, ' ', true, json::error_handler_t::replace) + "\n";
}

std::string table(const std::vector<std::vector<std::string>>& rows) {
  std::vector<size_t> widths;
  for (auto& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (size_t i = 0; i < row.size(); ++i)
      widths[i] = std::max(widths[i], width_of(escaped(row[i])));
  }
  std::string result;
  for (auto& row : rows) {
    std::string line;
    for (size_t i = 0; i < row.size(); ++i) {
      auto text = escaped(row[i]);
      line += text + std::string(widths[i] - width_of(text) + 2, ' ');
    }
    result += line.substr(0, line.find_last_not_of(' ') + 1) + "\n";
  }
  return result;
}

std::string cell(const json& value) {
  if (value.is_null())
    return "-";
  return value.is_string() ? value.get<std::string>() : value.dump();
}

bool is_set(const json& object, const char* field) {
  return object.contains(field) && object.at(field).get<bool>();
}

} // namespace kvctl
