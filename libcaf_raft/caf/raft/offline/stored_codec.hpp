#pragma once

#include "caf/raft/storage/records.hpp"
#include "caf/raft/wire/configuration_codec.hpp"

namespace caf::raft {

/// The encoding of configurations in the data directory of a node.
inline constexpr storage::configuration_codec stored_codec{
  &wire::encode_configuration, &wire::decode_configuration};

} // namespace caf::raft
