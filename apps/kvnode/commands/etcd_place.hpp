#pragma once

#include "kvnode/api/etcd/etcd_flags.hpp"
#include "kvnode/process/environment.hpp"

namespace kvnode {

/// Returns the id and the list of a member that was started with the flags of etcd, which have
/// no id. Once it belongs to a cluster, its directory decides. Until then the flags of this
/// start do, and nothing is kept of those of an earlier one.
/// @throws std::runtime_error with a line for the operator.
etcd::member_place place_of_member(const etcd::flag_set& flags,
                                   const environment& variables);

} // namespace kvnode
