#include "caf/raft/entry_ids.hpp"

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

} // namespace caf::raft
