#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/configuration.hpp"
#include "caf/raft/entry.hpp"
#include "caf/raft/error.hpp"

namespace caf::raft::wire {

/// Encodes the payload of an entry of kind `configuration`. The log store keeps
/// the configuration at the base of a log in the same format.
bytes encode_configuration(const configuration& conf);

/// @param payload Need not be aligned.
/// @returns `invalid_argument` if this is not a complete configuration, or a
///          configuration that breaks its rules (order of ids, voters that are
///          not members).
result_of<configuration_ptr> decode_configuration(bytes_view payload);

} // namespace caf::raft::wire
