#pragma once

#include "kvctl/commands.hpp"

namespace kvctl {

/// Runs `kvctl backup FILE`. The file is replaced only by a whole backup. If a stream
/// breaks, the next endpoint is asked, unless some of it was printed.
command_result save_backup(options opts, const environment& env);

/// Runs `kvctl backup verify FILE`.
command_result verify_backup(const options& opts, const environment& env);

} // namespace kvctl
