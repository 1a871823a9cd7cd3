#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace kvnode::etcd::bolt {

/// Takes the next key of a bucket.
using adder = std::function<void(std::string key, std::string value)>;

/// For each bucket, a function that adds its keys in order; null if it has none.
using bucket_list = std::map<std::string, std::function<void(const adder&)>>;

/// Writes a file of bbolt from its first byte to its last. Each function of the list is
/// called twice and must add the same, since the first page depends on all others.
void write_file(const bucket_list& buckets,
                const std::function<void(std::string_view)>& to);

} // namespace kvnode::etcd::bolt
