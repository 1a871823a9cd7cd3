#include "caf/raft/catalog_overview.hpp"

#include <initializer_list>

namespace caf::raft::in_catalog {

namespace {

template <class Enum>
std::string_view
name_among(Enum x, std::initializer_list<std::string_view> all) {
  auto place = static_cast<size_t>(x);
  return place < all.size() ? all.begin()[place] : "unknown";
}

} // namespace

std::string_view to_string(node_health x) {
  return name_among(x, {"up", "down", "lost", "cannot_store"});
}

std::string_view to_string(move_reason x) {
  return name_among(x, {"given_up", "lost_node", "too_few_members",
                        "retiring_node", "zones", "balance", "requested"});
}

std::string_view to_string(problem_kind x) {
  return name_among(x, {"halted", "no_majority", "no_place", "cannot_run",
                        "too_few_copies", "move_given_up", "awaits_restore",
                        "broken_link"});
}

} // namespace caf::raft::in_catalog
