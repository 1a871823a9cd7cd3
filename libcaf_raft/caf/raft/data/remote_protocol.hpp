#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/fields.hpp"
#include "caf/raft/machine_version.hpp"
#include "caf/raft/read_mode.hpp"
#include "caf/raft/time.hpp"

#include <cstdint>
#include <optional>
#include <string>

// What a process that is no member of a group exchanges with a member that has
// published it (remote_group.hpp). CAF carries these as strings. Members and
// clients may have different versions: add new fields at the end.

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
  /// For a group of the catalog. Both must fit, since a restored cluster has other ids.
  group_id group{};
  std::string name{};
};

struct remote_answer {
  uint64_t id = 0;
  remote_kind kind = remote_kind::probe;
  errc code = errc::none;
  /// The answer of the state machine; after `probe`, the encoded configuration.
  bytes content{};
  /// The entry of a command; after `probe`, the term of the member.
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

  /// After `probe`: whether the member is halted, or lacks the version of its group.
  bool applies_nothing() const {
    return versions && !versions->problem.empty();
  }

  /// They are too many for a plain struct.
  template <class Archive>
  friend void fields(Archive& ar, remote_answer& x) {
    ar(x.id, x.kind, x.code, x.content, x.term, x.index, x.text, x.leader,
       x.leads, x.types, x.stamp, x.takes_operations, x.versions, x.cluster);
  }
};

template <class T>
std::string to_remote_text(const T& x) {
  return std::string{as_text(to_fields(x))};
}

/// @returns Whether this is a complete message.
template <class T>
bool from_remote_text(const std::string& text, T& x) {
  return !text.empty() && from_fields(as_bytes(text), x);
}

} // namespace caf::raft
