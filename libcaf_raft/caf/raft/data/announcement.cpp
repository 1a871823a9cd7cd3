#include "caf/raft/data/announcement.hpp"

#include <fmt/format.h>

#include <sstream>

namespace caf::raft {

std::optional<std::set<entry_id>> parse_entry_ids(std::string_view text) {
  std::set<entry_id> result;
  std::istringstream list{std::string{text}};
  for (std::string word; std::getline(list, word, ',');) {
    entry_id x;
    auto separator = '@';
    std::istringstream{word} >> x.index.value >> separator >> x.term.value;
    if (!x.index || !x.term || to_string(x) != word)
      return std::nullopt;
    result.insert(x);
  }
  return result;
}

std::string to_string(const std::set<entry_id>& xs) {
  std::string result;
  for (auto& x : xs)
    result += (result.empty() ? "" : ",") + to_string(x);
  return result;
}

std::string to_string(const announcement& x) {
  if (x.versions.newest == 1 && x.skipped.empty())
    return x.types;
  return fmt::format("runs {} {} {}\n{}", x.versions.oldest, x.versions.newest,
                     to_string(x.skipped), x.types);
}

announcement parse_announcement(const std::string& text) {
  auto end = text.find('\n');
  if (!text.starts_with("runs ") || end == std::string::npos)
    return {.types = text};
  announcement result{.types = text.substr(end + 1)};
  std::string keyword;
  std::string skipped;
  std::istringstream{text.substr(0, end)} >> keyword >> result.versions.oldest
    >> result.versions.newest >> skipped;
  result.skipped = parse_entry_ids(skipped).value_or(std::set<entry_id>{});
  return result;
}

} // namespace caf::raft
