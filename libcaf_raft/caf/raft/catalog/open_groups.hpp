#pragma once

#include "caf/raft/catalog/catalog_messages.hpp"
#include "caf/raft/remote/remote_client.hpp"

#include <map>

namespace caf::raft::in_catalog {

/// The handles that a catalog has given out in this process, one for each group. They end
/// with this object.
class open_groups {
public:
  struct setup {
    /// Answers `locate_group`.
    scheduled_actor* self;
    remote_dialer dial;
    detail::catalog_types types;
    detail::session_options sessions;
    /// Is compared with the types of the members; may be empty.
    std::string description{};
    chosen_cluster cluster = named_group{}.cluster;
  };

  struct group {
    std::string name;
    /// Serves only the group with this id, and ends with it.
    remote_client_actor client;
    /// The `group_of`.
    actor front;
    /// Those of groups that it has replaced, if it had a handle of its own by then.
    std::vector<actor> more_fronts;
  };

  explicit open_groups(setup env) : env_(std::move(env)) {
    env_.sessions.may_change_group = true;
  }

  open_groups(const open_groups&) = delete;
  open_groups& operator=(const open_groups&) = delete;

  ~open_groups();

  /// Spawns the actors of a group unless they run, and tells them its addresses.
  const group& open(const group_info& x, std::vector<std::string> addresses);

  /// Returns null if the group is not open.
  const group* find(group_id id) const;

  std::vector<group_id> ids() const;

  size_t size() const {
    return all_.size();
  }

  void close_removed(group_id id);

  /// Closes the client of a group, and lets its handles go on with the group that has
  /// replaced it. Call `open` for that one next.
  void replace(group_id id, const group_info& next);

  /// Returns the answer to `in_catalog::open`.
  caf::message handle_of(const group& x) const {
    return env_.types.typed_handle(x.front);
  }

private:
  group& with_client(const group_info& x);

  setup env_;
  std::map<group_id, group> all_;
};

} // namespace caf::raft::in_catalog
