#include "kvctl/text/items.hpp"

#include "kvctl/text/encoding.hpp"

#include <fmt/format.h>

namespace kvctl {

std::string key_of(const json& item) {
  if (item.contains("key_base64"))
    return base64_decoded(item.at("key_base64").get<std::string>());
  return item.at("key").get<std::string>();
}

std::string base64_column(const json& item, const char* name) {
  if (!item.contains(name))
    return {};
  return "\t" + escaped(base64_decoded(item.at(name).get<std::string>()));
}

std::string record_rows(const json& items, const std::string& indent) {
  std::string result;
  for (auto& x : items)
    result += fmt::format("{}{}{}\n", indent, escaped(key_of(x)),
                          x.contains("value")
                            ? "\t" + escaped(x.at("value").get<std::string>())
                            : base64_column(x, "value_base64"));
  return result;
}

} // namespace kvctl
