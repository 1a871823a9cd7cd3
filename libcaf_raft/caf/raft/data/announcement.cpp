#include "caf/raft/data/announcement.hpp"

#include <fmt/format.h>

#include <sstream>

namespace caf::raft {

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
