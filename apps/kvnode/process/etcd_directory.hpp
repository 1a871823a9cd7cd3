#pragma once

#include <string>

namespace kvnode {

/// Refuses a data directory that has the data of etcd and none of ours. A member would serve
/// an empty store there.
/// @throws std::runtime_error
void refuse_directory_of_etcd(const std::string& path);

} // namespace kvnode
