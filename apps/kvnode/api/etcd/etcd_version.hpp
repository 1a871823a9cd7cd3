#pragma once

#include <string_view>

namespace kvnode::etcd {

/// The version of etcd that kvnode claims to be. kubeadm and the Go client refuse
/// versions that are much older than their own.
constexpr std::string_view etcd_version = "3.6.5";
constexpr std::string_view etcd_cluster_version = "3.6.0";

} // namespace kvnode::etcd
