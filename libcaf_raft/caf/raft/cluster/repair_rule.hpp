#pragma once

#include "caf/raft/configuration.hpp"

namespace caf::raft {

/// Whether the other members can readmit one that gives up its data: they need a
/// majority without it. Otherwise its data may be the only copy of a committed
/// entry. A voter that is being readmitted itself counts, since it may have its
/// vote back by now.
/// @param newest The newest configuration that the member knows.
bool can_be_readmitted(const configuration& newest, server_id id);

} // namespace caf::raft
