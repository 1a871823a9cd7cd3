#pragma once

#include "kvnode/api/etcd/etcd_flags.hpp"

// For the reader of the flags.

namespace kvnode::etcd {

/// Returns the names of all flags of etcd 3.4 to 3.6.
const std::vector<std::string>& flag_names();

/// Such a flag takes no value from the next argument.
bool is_boolean_flag(std::string_view name);

/// Such a flag takes none either, and may have any value.
bool is_obsolete_flag(std::string_view name);

/// Converts a value of the YAML file, which counts times in nanoseconds.
std::string as_on_command_line(std::string_view name, std::string value);

/// Returns the items of a list with commas, without white space around them.
std::vector<std::string> items_of(std::string_view list);

} // namespace kvnode::etcd
