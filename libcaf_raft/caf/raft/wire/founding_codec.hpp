#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/data/founding.hpp"
#include "caf/raft/error.hpp"

namespace caf::raft::wire {

/// Encodes what a data directory stores until its member belongs to a cluster.
bytes encode_founding(const founding_record& x);

/// @param stored Need not be aligned. If it is empty, so is the result.
/// @returns `invalid_argument` if it is malformed.
result_of<founding_record> decode_founding(bytes_view stored);

} // namespace caf::raft::wire
