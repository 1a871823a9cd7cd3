#pragma once

// What the server knows of a state machine whose requests it takes as JSON.

#include "caf/raft/admin/json_values.hpp"
#include "caf/raft/task.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace caf::raft::admin {

/// A command or a query.
struct offered_request {
  std::string name;
  bool is_command;
  json_shape::source shape;
  json_shape::source answer_shape;
  /// Returns its bytes for the group. May throw, as may the next function.
  bytes (*encode)(const json_input&);
  void (*write_answer)(bytes_view, const json_output&);
};

struct json_offer {
  std::vector<offered_request> requests;
  /// The typed handle of a group or a catalog.
  actor target;
  /// Only for a group.
  std::string name{};
  /// Only for a catalog: returns the typed handle of one of its groups.
  in_actor::task<result_of<actor>> (*open)(scheduled_actor*, actor catalog,
                                           std::string name)
    = nullptr;
};

using json_offers = std::vector<std::shared_ptr<const json_offer>>;

/// Returns the offer with this name, or else that of the catalog, or else null.
inline const json_offer* find_offer(const json_offers& all,
                                    std::string_view group) {
  const json_offer* result = nullptr;
  for (auto& x : all)
    if (x->open != nullptr)
      result = x.get();
    else if (x->name == group)
      return x.get();
  return result;
}

} // namespace caf::raft::admin
