#pragma once

// Includes what most applications need. Clients in other processes (remote_*.hpp),
// coroutines (task.hpp), backups and the component `admin` have headers of their own.

#include "caf/raft/compat/feed_flow.hpp"
#include "caf/raft/explain.hpp"
#include "caf/raft/export_metrics.hpp"
#include "caf/raft/feed.hpp"
#include "caf/raft/group.hpp"
#include "caf/raft/machine_version.hpp"
#include "caf/raft/metrics.hpp"
#include "caf/raft/next_version.hpp"
#include "caf/raft/node.hpp"
#include "caf/raft/once.hpp"
#include "caf/raft/outbox.hpp"
#include "caf/raft/read_mode.hpp"
#include "caf/raft/settings.hpp"
#include "caf/raft/state_machine.hpp"
#include "caf/raft/status.hpp"
#include "caf/raft/timers.hpp"
#include "caf/raft/typed_machine.hpp"
#include "caf/raft/while_leading.hpp"
