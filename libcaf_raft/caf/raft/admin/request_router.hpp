#pragma once

#include "caf/raft/admin/json_offer.hpp"
#include "caf/raft/http/http_actors.hpp"

namespace caf::raft::admin {

/// Owns the actor that passes requests to offered groups by their names. It is the
/// "main group" of the HTTP server, so one batch has the requests of a turn for all groups.
/// It uses their typed handles, which follow a group to other nodes.
class request_router {
public:
  static constexpr size_t max_name_bytes = 255;

  /// The text of the outcome for a name that the catalog does not have.
  static constexpr std::string_view no_such_group
    = "there is no group of this name; nothing was done";

  request_router(actor_system& sys, const json_offers& offers);

  request_router(const request_router&) = delete;
  request_router& operator=(const request_router&) = delete;

  ~request_router();

  /// Appends the name of its group to the payload of a request.
  /// @pre The name is not too long, and `find_offer` finds it.
  static void address(bytes& payload, std::string_view group);

  /// Takes only `submit_batch`: all other routes name their group.
  group_target target() const {
    return target_;
  }

private:
  group_target target_;
};

} // namespace caf::raft::admin
