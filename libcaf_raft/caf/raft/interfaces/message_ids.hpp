#pragma once

// Registers the messages of actors.hpp with CAF, which never serializes them:
// `wire/` encodes the messages between nodes. A new message needs nothing here
// if one of these handles takes it.

#include "caf/raft/compat/message_types.hpp"
#include "caf/raft/interfaces/actors.hpp"

namespace caf::raft::detail {

/// For actors whose handles are defined beside their code.
using other_actors = receiver_of<name_resolved, listen_at, stop_accepting,
                                 node_is_elsewhere, give_way, work_ended>;

struct actor_messages
  : message_block<
      id_block::caf_raft::end,
      messages_to<server_actor, role_actor, applier_actor, log_actor,
                  log_reader_actor, snapshotter_actor, node_actor, peer_actor,
                  resolver_actor, incoming_connection_actor,
                  remote_client_actor, remote_dialer_actor, other_actors>> {};

static_assert(actor_messages::end <= first_machine_type_id);

} // namespace caf::raft::detail

CAF_RAFT_NUMBER_MESSAGES(raft::detail::actor_messages)
