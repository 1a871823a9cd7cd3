#include "caf/raft/detail/type_lister.hpp"

namespace caf::raft::detail {

type_listing::type_listing(type_tree& to) : at_(&to) {
  // nop
}

type_listing::~type_listing() = default;

void type_listing::add_part(const char* signature, bool is_named,
                            void (*describe)(type_listing&, void*),
                            void* value) {
  auto* whole = std::exchange(at_, &at_->parts.emplace_back());
  at_->kind = type_tree::any;
  std::string_view type = signature;
  if (is_named)
    at_->signature = type;
  // A type that contains itself is described once.
  auto is_open = std::ranges::find(open_, type) != open_.end();
  open_.push_back(type);
  try {
    // The machine, its section and a unit take one level each.
    if (!is_open && open_.size() + 3 < type_tree::max_depth)
      describe(*this, value);
  } catch (...) {
    // A constructor or `stored_as` of the application has thrown.
    *at_ = {type_tree::any, {}};
  }
  open_.pop_back();
  at_ = whole;
}

void type_listing::add_plain(std::string_view kind) {
  at_->parts.push_back({std::string{kind}, {}});
}

machine_description::machine_description()
  : commands{"commands", {}},
    state{"state", {}},
    queries{"queries", {}},
    results{"results", {}},
    answers{"answers", {}} {
  // nop
}

machine_description::~machine_description() = default;

void machine_description::add_unknown(type_tree& section) {
  section.parts.push_back({type_tree::any, {}});
}

std::string machine_description::text(const char* machine) {
  for (auto* section : {&commands, &queries, &results, &answers})
    name_by_types(section->parts);
  return to_string(type_tree{"machine",
                             last_name(machine),
                             {commands, state, queries, results, answers}});
}

} // namespace caf::raft::detail
