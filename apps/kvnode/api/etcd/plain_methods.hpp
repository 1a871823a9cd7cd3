#pragma once

// The methods that wait for no change. Those with one request are functions.

#include "kvnode/api/etcd/rpc.hpp"

#include <memory>
#include <string_view>

namespace kvnode::etcd {

/// The version of etcd that kvnode claims to be. Kubernetes turns features off for
/// earlier ones.
constexpr std::string_view etcd_version = "3.5.13";

// key_methods.cpp
void serve_range(rpc& call, pb::RangeRequest& x);
void serve_put(rpc& call, pb::PutRequest& x);
void serve_delete(rpc& call, pb::DeleteRangeRequest& x);
void serve_txn(rpc& call, pb::TxnRequest& x);
void serve_compact(rpc& call, pb::RevisionRequest& x);

// lease_methods.cpp
void serve_grant(rpc& call, pb::LeaseGrantRequest& x);
void serve_revoke(rpc& call, pb::LeaseRequest& x);
void serve_time_to_live(rpc& call, pb::LeaseRequest& x);
void serve_leases(rpc& call, pb::Empty& x);
std::unique_ptr<call> open_keep_alive(rpc_start start);

// member_methods.cpp
void serve_members(rpc& call, pb::Empty& x);
void serve_status(rpc& call, pb::Empty& x);
void serve_alarms(rpc& call, pb::Empty& x);
void serve_hash(rpc& call, pb::Empty& x);
void serve_hash_kv(rpc& call, pb::RevisionRequest& x);
void serve_move_leader(rpc& call, pb::MoveLeaderRequest& x);
void serve_nothing(rpc& call, pb::Empty& x);
void serve_health(rpc& call, pb::Empty& x);
void serve_authenticate(rpc& call, pb::AuthenticateRequest& x);
void serve_auth_status(rpc& call, pb::Empty& x);

} // namespace kvnode::etcd
