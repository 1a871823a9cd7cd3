#pragma once

// The include paths and aliases that exist only for programs of earlier releases.
//
// Include this file first, and keep its order: each path must bring names that the paths
// above it do not, or nobody would notice if it were empty.

#include <type_traits>

#include "caf/raft/stopped_member.hpp"
static_assert(std::is_class_v<caf::raft::offline::stored_membership>);
static_assert(std::is_class_v<caf::raft::offline::founded_cluster>);
static_assert(std::is_class_v<caf::raft::offline::findings>);

#include "caf/raft/compat.hpp"
static_assert(std::is_enum_v<caf::raft::placement>);

#include "caf/raft/detail/type_ids.hpp"
static_assert(std::is_class_v<caf::raft::group_actor>);

#include "caf/raft/detail/group_front.hpp"
static_assert(std::is_class_v<caf::raft::detail::machine_requests>);

#include "caf/raft/detail/coroutines.hpp"
static_assert(std::is_class_v<caf::raft::detail::task_promise_base>);

#include "caf/raft/offline/recovery.hpp"
static_assert(std::is_class_v<caf::raft::offline::group_programs>);

#include "caf/raft/data/message.hpp"
static_assert(std::is_same_v<caf::raft::pulse, caf::raft::node_heartbeat>);

#include "caf/raft/http/http_actors.hpp"
static_assert(std::is_same_v<caf::raft::admin::group_front,
                             caf::raft::admin::group_target>);
