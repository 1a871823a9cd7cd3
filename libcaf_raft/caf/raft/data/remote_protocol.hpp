#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/data/deadline.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/machine_version.hpp"
#include "caf/raft/read_mode.hpp"
#include "caf/raft/time.hpp"

#include <cstdint>
#include <optional>
#include <string>

// What a process that is no member of a group exchanges with a member that has
// published it (remote_group.hpp). wire/client_codec.hpp encodes these.

namespace caf::raft {

enum class remote_kind : uint8_t {
  /// Asks what the member knows of its group.
  probe,
  command,
  query,
  local_query,
  /// See data/feed_protocol.hpp.
  feed,
  operation,
};

/// Returns whether a request may change the state.
constexpr bool is_write(remote_kind x) {
  return x == remote_kind::command || x == remote_kind::operation;
}

struct remote_request {
  /// Chosen by the client; the answer repeats it.
  uint64_t id = 0;
  remote_kind kind = remote_kind::probe;
  bytes payload{};
  /// How long the client waits, in nanoseconds.
  timespan::rep time_left = 0;
  /// With `probe`: whether the answer should describe the state machine.
  bool wants_types = false;
  /// With `query`, unless it is linearizable.
  std::optional<read_as::mode> mode{};
  /// None for the only group of a port. For a group of the catalog both must fit, since a
  /// restored cluster has other ids.
  group_id group{};
  std::string name{};
  /// Tells apart the clients that share a connection; the answer repeats it.
  uint64_t handle = 0;
};

struct remote_answer {
  uint64_t id = 0;
  remote_kind kind = remote_kind::probe;
  errc code = errc::none;
  /// The answer of the state machine; after `probe`, the encoded configuration.
  bytes content{};
  /// The entry of a command; after `probe`, the term of the member and the id of its group.
  /// That id is zero in a catalog, where a restore changes it, and with 0.3.0.
  uint64_t term = 0;
  uint64_t index = 0;
  std::string text{};
  /// After `probe`: the leader of the term, and whether it is this member.
  uint64_t leader = 0;
  bool leads = false;
  /// If it was wanted: see `status::types`.
  std::string types{};
  /// After a query.
  std::optional<read_as::stamp> stamp{};
  /// After `probe`: false only at a member with 0.1.0, which gets no requests.
  bool takes_operations = false;
  /// With `probe`: at the leader of a group that has versions, and at a member that applies
  /// nothing.
  std::optional<machine_version_status> versions{};
  /// After `probe`: none at a member that has no cluster yet, or that runs 0.3.0.
  cluster_id cluster{};
  uint64_t handle = 0;

  /// After `probe`: whether the member is halted, or lacks the version of its group.
  bool applies_nothing() const {
    return versions && !versions->problem.empty();
  }
};

/// Returns when a request that is sent or received now, and its answer, are of no use any
/// longer. The client waits a little longer than it says, and repeats its probes.
inline time_point expiry_of(const remote_request& x, time_point now) {
  constexpr auto for_probes = std::chrono::seconds(4);
  auto wait = deadline_of(now, timespan{x.time_left}, for_probes) - now;
  return now + wait + wait / 4;
}

/// Returns the answer that refuses a request, or that replaces another answer.
template <class Message>
remote_answer refusal_of(const Message& x, errc code, const std::string& text) {
  return {
    .id = x.id, .kind = x.kind, .code = code, .text = text, .handle = x.handle};
}

} // namespace caf::raft
