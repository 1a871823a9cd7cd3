#include "kvctl/store_views.hpp"

#include "kvctl/text/encoding.hpp"

#include <fmt/format.h>

#include <vector>

namespace kvctl {

namespace {

/// Returns a field that has base64 as a further column; nothing if it is absent.
std::string base64_column(const json& item, const char* name) {
  if (!item.contains(name))
    return {};
  return "\t" + escaped(base64_decoded(item.at(name).get<std::string>()));
}

/// The keys in the result of a transaction, whose values are text if they can be.
std::string record_rows(const json& items, const std::string& indent) {
  std::string result;
  for (auto& x : items)
    result += fmt::format("{}{}{}\n", indent, escaped(key_of(x)),
                          x.contains("value")
                            ? "\t" + escaped(x.at("value").get<std::string>())
                            : base64_column(x, "value_base64"));
  return result;
}

std::string result_rows(const json& branch, const std::string& indent) {
  std::string result = branch.at("succeeded").get<bool>() ? "then\n" : "else\n";
  for (auto& part : branch.at("results"))
    for (auto& x : part.items()) {
      auto& found = x.value();
      result += indent + escaped(x.key()) + ": ";
      if (x.key() == "txn")
        result += result_rows(found, indent + "  ");
      else if (x.key() == "put")
        result += fmt::format("version {}\n", found.at("version").dump());
      else
        result += fmt::format("{} {}\n", found.at("count").dump(),
                              found.at("count") == 1 ? "key" : "keys");
      for (auto name : {"items", "previous"})
        result += record_rows(found.value(name, json::array()), indent + "  ");
    }
  return result;
}

} // namespace

std::string change_rows(const json& event) {
  std::string result;
  for (auto& x : event.at("changes"))
    result += fmt::format("{}\t{}\t{}{}{}\n", event.at("revision").dump(),
                          escaped(x.at("type").get<std::string>()),
                          escaped(key_of(x)), base64_column(x, "value"),
                          base64_column(x.value("previous", json{}), "value"));
  return result;
}

std::string change_lines(const json& event) {
  std::string result;
  for (auto& x : event.at("changes")) {
    json line{{"revision", event.at("revision")}};
    line.update(x);
    result += json_line(line);
  }
  return result;
}

std::string transaction_text(const json& answer) {
  return fmt::format("revision {}: {}", answer.at("revision").dump(),
                     result_rows(answer, "  "));
}

std::string leases_table(const json& leases) {
  std::vector<std::vector<std::string>> rows{{"ID", "TTL", "REMAINING"}};
  for (auto& x : leases)
    rows.push_back({x.at("id").get<std::string>(), x.at("ttl").dump(),
                    x.at("remaining").dump()});
  return table(rows);
}

std::string lease_text(const json& lease) {
  auto keys = record_rows(lease.at("items"), "");
  return leases_table(json::array({lease}))
         + (keys.empty() ? "" : "\nKEY\n" + keys);
}

} // namespace kvctl
