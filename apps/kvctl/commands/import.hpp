#pragma once

#include "kvctl/commands.hpp"

#include <istream>

namespace kvctl {

/// Runs `kvctl import`: writes the keys in the output of `kvnode export`, one at a time.
/// It ends at the first failure, and can then be repeated.
command_result import_keys(options opts, std::istream& from,
                           const environment& env);

} // namespace kvctl
