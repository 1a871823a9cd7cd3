#pragma once

#include "kvctl/commands.hpp"

namespace kvctl {

/// Has the members compare their states, and prints the verdict. It is `refused` if
/// they differ, and `not_done` if too few voters have taken part.
command_result compare(const options& opts, const environment& env);

} // namespace kvctl
