#pragma once

// The messages of the simulated network to the actors that own a byte stream.

#include "caf/raft/actor.hpp"
#include "caf/raft/bytes.hpp"
#include "caf/raft/data/release.hpp"

#include <memory>
#include <string>

namespace caf::raft::testing {

/// The release that a simulated member claims to run in its handshakes.
enum class sim_release {
  current,
  /// The one before, 0.3.0.
  previous,
  /// 0.1.0, which the others refuse.
  first,
};

/// Returns the number that such a member states.
constexpr library_release number_of(sim_release x) {
  if (x == sim_release::first)
    return {};
  return x == sim_release::current ? this_release : previous_release;
}

/// Bytes arrived.
struct stream_bytes {
  std::shared_ptr<const bytes> content;
};

/// The stream has ended or could not be opened. This is its last message.
struct stream_ended {
  std::string reason;
};

/// The actor that owns one end of a stream.
using stream_owner = receiver_of<stream_bytes, stream_ended>;

} // namespace caf::raft::testing

// Far above the ids of the library and of the programs that use it.
CAF_BEGIN_TYPE_ID_BLOCK(caf_raft_test, caf::first_custom_type_id + 20000)

CAF_RAFT_ADD_MESSAGE(caf_raft_test, caf::raft::testing::stream_bytes)
CAF_RAFT_ADD_MESSAGE(caf_raft_test, caf::raft::testing::stream_ended)

CAF_END_TYPE_ID_BLOCK(caf_raft_test)
