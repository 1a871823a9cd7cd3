#pragma once

// The methods that wait for no change. Those with one request are functions.

#include "kvnode/api/etcd/etcd_version.hpp"
#include "kvnode/api/etcd/rpc.hpp"
#include "kvnode/store/user_table.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string_view>

namespace kvnode::etcd {

// key_methods.cpp
void serve_range(rpc& call, pb::RangeRequest& x);
/// For a client that may read no key.
void deny_range(rpc& call, pb::RangeRequest& x);
void serve_put(rpc& call, pb::PutRequest& x);
void serve_delete(rpc& call, pb::DeleteRangeRequest& x);
void serve_txn(rpc& call, pb::TxnRequest& x);
void serve_compact(rpc& call, pb::RevisionRequest& x);

/// The result points into the request.
/// @returns `nullopt`, and has failed the call, if the request is not valid.
std::optional<read_keys> read_of(rpc& call, const pb::RangeRequest& x);

// health_method.cpp

/// Calls `then` when a majority has answered. Fails the call if writes hang.
void when_healthy(rpc& call, std::function<void()> then);

// range_stream.cpp
std::unique_ptr<call> open_range_stream(rpc_start start);

// lease_methods.cpp
void serve_grant(rpc& call, pb::LeaseGrantRequest& x);
void serve_revoke(rpc& call, pb::LeaseRequest& x);
void serve_leases(rpc& call, pb::Empty& x);
std::unique_ptr<call> open_time_to_live(rpc_start start);
std::unique_ptr<call> open_keep_alive(rpc_start start);

// member_methods.cpp
void serve_members(rpc& call, pb::MemberListRequest& x);
void serve_add_member(rpc& call, pb::MemberAddRequest& x);
void serve_remove_member(rpc& call, pb::MemberRequest& x);
void serve_update_member(rpc& call, pb::MemberRequest& x);
void serve_promote_member(rpc& call, pb::MemberRequest& x);
void serve_status(rpc& call, pb::Empty& x);
void serve_alarms(rpc& call, pb::AlarmRequest& x);
void serve_hash(rpc& call, pb::Empty& x);
void serve_hash_kv(rpc& call, pb::RevisionRequest& x);
void serve_move_leader(rpc& call, pb::MoveLeaderRequest& x);
void serve_defragment(rpc& call, pb::Empty& x);

// user_methods.cpp
void serve_enable(rpc& call, pb::Empty& x);
void serve_disable(rpc& call, pb::Empty& x);
void serve_add_user(rpc& call, pb::UserRequest& x);
void serve_get_user(rpc& call, pb::UserRequest& x);
void serve_list_users(rpc& call, pb::Empty& x);
void serve_delete_user(rpc& call, pb::UserRequest& x);
void serve_set_password(rpc& call, pb::AuthenticateRequest& x);
void serve_grant_role(rpc& call, pb::GrantRoleRequest& x);
void serve_revoke_role(rpc& call, pb::RevokeRoleRequest& x);
void serve_add_role(rpc& call, pb::UserRequest& x);
void serve_get_role(rpc& call, pb::RoleRequest& x);
void serve_list_roles(rpc& call, pb::Empty& x);
void serve_delete_role(rpc& call, pb::RoleRequest& x);
void serve_grant_range(rpc& call, pb::GrantPermissionRequest& x);
void serve_revoke_range(rpc& call, pb::RoleRequest& x);
void serve_authenticate(rpc& call, pb::AuthenticateRequest& x);
void serve_auth_status(rpc& call, pb::Empty& x);
void fill_permissions(google::protobuf::RepeatedPtrField<pb::Permission>& to,
                      const user_table::role& from);

} // namespace kvnode::etcd
