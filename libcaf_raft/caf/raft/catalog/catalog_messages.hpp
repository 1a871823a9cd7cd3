#pragma once

#include "caf/raft/backup/format.hpp"
#include "caf/raft/catalog/table_machine.hpp"
#include "caf/raft/catalog_handle.hpp"
#include "caf/raft/cluster/placement.hpp"
#include "caf/raft/interfaces/actors.hpp"

#include <variant>

// The library's own requests to the catalog of a node.

namespace caf::raft::in_catalog {

/// Returns the `client_door`.
struct get_client_door {};

struct client_door {
  /// Serves the clients of all groups. It ends with the catalog.
  group_router_actor router;
  std::string raft_address;
  /// See `host::hold_open`.
  std::shared_ptr<void> hold{};
};

struct advertise {
  std::string client_address;
};

/// Returns the `backup_sources`.
struct get_backup_sources {};

struct backup_sources {
  std::vector<std::pair<in_backup::saved_group, group_actor>> all;
  /// These groups may exchange messages.
  bool has_senders = false;
};

/// Returns the description of a group for a backup, without its state.
inline in_backup::saved_group saved_group_of(const table& state,
                                             const record& x) {
  return {x.name, x.id, wanted_copies(state, x)};
}

/// Returns the groups that a restore has not created yet. A backup names each group that it
/// lacks by an id, so these get unused ones.
inline std::vector<in_backup::saved_group>
unrestored_groups(const table& state) {
  std::vector<in_backup::saved_group> result;
  for (auto& [name, x] : state.restoring)
    if (!state.records.contains(name))
      result.push_back(
        {.name = name,
         .id = group_id{UINT64_MAX - result.size()},
         .problem = "it is not restored yet; see kvctl catalog"});
  return result;
}

/// Returns as an `in_backup::record_sender`.
struct restore_part {
  std::string record;
  bool replace = false;
};

/// Returns as `in_backup::restore_target::has_loaded`.
struct await_load {
  std::string name;
};

/// One message for both, since all type ids of `own_messages` are taken.
struct restore_step {
  std::variant<restore_part, await_load> what;
};

/// Makes a `caller_actor` call a function.
struct run_function {
  std::function<void()> f;
};

using caller_actor = receiver_of<run_function>;

using node_handle = handle_with<
  caf::result<client_door>(get_client_door), caf::result<void>(advertise),
  caf::result<backup_sources>(get_backup_sources),
  caf::result<bool>(restore_step), caf::result<void>(begin_restore),
  caf::result<std::string>(end_restore),
  caf::result<group_info>(report_backup)>;

struct own_messages
  : detail::message_block<
      detail::actor_messages::end,
      detail::distinct<detail::joined<
        detail::registered_messages<table>,
        raft::list<get_client_door, client_door, advertise, get_backup_sources,
                   backup_sources, restore_step, run_function>>>> {};

static_assert(own_messages::end <= detail::first_machine_type_id);

} // namespace caf::raft::in_catalog

CAF_RAFT_NUMBER_MESSAGES(raft::in_catalog::own_messages)
