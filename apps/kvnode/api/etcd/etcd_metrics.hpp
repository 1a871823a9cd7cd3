#pragma once

// The series that the dashboards and alerts of etcd use (docs/store/etcd.md).

#include "kvnode/service/server_facts.hpp"

#include <caf/raft/admin/operations.hpp>

#include <memory>

namespace kvnode::etcd {

void add_etcd_metrics(operations& to,
                      const std::shared_ptr<const server_facts>& facts);

} // namespace kvnode::etcd
