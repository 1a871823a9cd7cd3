#pragma once

#include "kvnode/api/http/json_fields.hpp"

namespace kvnode {

/// Returns a command as the log shows it (`command_viewer`).
json command_view(raft::bytes_view payload, size_t max_value);

} // namespace kvnode
