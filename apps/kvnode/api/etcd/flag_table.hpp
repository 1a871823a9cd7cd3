#pragma once

#include "kvnode/api/etcd/etcd_flags.hpp"

// For the reader of the flags.

namespace kvnode::etcd {

/// Returns the names of all flags of etcd 3.4 to 3.6.
const std::vector<std::string>& flag_names();

/// Such a flag takes no value from the next argument.
bool is_boolean_flag(std::string_view name);

/// Returns the items of a list with commas, without white space around them.
std::vector<std::string> items_of(std::string_view list);

} // namespace kvnode::etcd
