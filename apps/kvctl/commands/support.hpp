#pragma once

#include "kvctl/commands.hpp"

namespace kvctl {

/// Runs `kvctl support`: writes what all members know about themselves to one
/// file, without keys, values or secrets (docs/store/kvctl.md).
command_result collect_support(const options& opts, const environment& env);

} // namespace kvctl
