#pragma once

// A GET of a bare path reads a key, as in raftexample, and some of these paths are
// also etcd's.

#include "kvnode/api/etcd/rpc.hpp"

#include <caf/raft/http/routes.hpp>

namespace kvnode::etcd {

/// Plans a GET or HEAD that is answered with the key of its path if that exists
/// and the client may read it, and with `otherwise` if not. Without a leader,
/// this member's own copy tells if it exists.
plan key_or(http_answer otherwise, const http_request& request,
            const server_facts& facts);

/// The same for a probe, which must not wait for a leader: only this member's own copy
/// tells if the key exists.
/// @param probe An answer, or a result of `plan_read`.
plan key_or_probe(plan probe, const http_request& request,
                  const server_facts& facts);

} // namespace kvnode::etcd
