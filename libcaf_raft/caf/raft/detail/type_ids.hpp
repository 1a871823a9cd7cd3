#pragma once

// Registers the messages between a group and its clients with CAF, which never
// serializes them. Each is named here, since a state machine may use one as its
// answer: CAF_RAFT_REGISTER leaves such a type the id that it has.

#include "caf/raft/catalog.hpp"
#include "caf/raft/client.hpp"
#include "caf/raft/once.hpp"

// Far above the first numbers, which applications and other libraries use for
// their own types, whether they include this file before or after these.
// docs/library/embedding.md lists the numbers that are taken.
CAF_BEGIN_TYPE_ID_BLOCK(caf_raft, caf::first_custom_type_id + 10000)

CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::outcome)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::log_page)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::status_report)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::group_event)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::stopped)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::submit)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::get_status)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::get_log)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::transfer_leadership)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::ask_is_leader)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::subscribe)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::stop_group)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::request_snapshot)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::make_snapshot)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::status)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::local)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::is_leader)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::get_state)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::transfer_to)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::leave)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::members_changed)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::change_members)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::get_members)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::configuration)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::change)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::confirm_leadership)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::applied_command)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::commands_compacted)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::subscribe_applied)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::outcome_batch)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::submit_batch)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::as_client::applied_state)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::as_client::members_committed)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::as_client::feed_ended)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::read_as::mode)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::read_as::stamp)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::as_client::get_seen_index)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::as_client::once)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::as_client::open_session)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::as_client::close_session)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::as_client::session_id)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::as_client::fate_of)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::as_client::fate)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::detail::sessions_due)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::create)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::open)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::list)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::remove)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::group_info)
CAF_RAFT_ADD_MESSAGE(caf_raft, std::vector<caf::raft::in_catalog::group_info>)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::move_group)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::retire_node)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::mend_group)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::drop_versions)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::get_overview)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::overview)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::recover_here)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::watch_members)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::member_started)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::member_ended)

CAF_END_TYPE_ID_BLOCK(caf_raft)

namespace caf::raft {

namespace detail {

/// The first type id for the messages of state machines
/// (compat/machine_messages.hpp).
constexpr type_id_t first_machine_type_id = caf::id_block::caf_raft::begin
                                            + 250;

} // namespace detail

/// The first type id that is free for applications built on this library. The
/// ids before it are reserved for the messages between our actors.
constexpr type_id_t first_application_type_id = caf::id_block::caf_raft::begin
                                                + 500;

} // namespace caf::raft
