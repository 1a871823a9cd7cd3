#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/data/snapshot_part.hpp"
#include "caf/raft/types.hpp"

#include <optional>
#include <vector>

// The payload and the answer of `request_kind::feed`, encoded by their fields. A
// member answers as soon as it has something new, and after a second at the
// latest. It keeps nothing between two requests, so any member can answer the
// next one. Members and clients may have different versions: add new fields at
// the end.

namespace caf::raft {

struct feed_request {
  /// The first entry that the client does not know.
  index_t from;
  /// Asks for the newest committed configuration, in place of commands.
  bool wants_members = false;
  /// Makes this a linearizable query, with the answer and the index of one.
  std::optional<bytes> query{};
  /// Asks for a part of a snapshot instead.
  std::optional<snapshot_request> snapshot{};
};

struct feed_answer {
  struct command {
    index_t index;
    term_t term;
    bytes payload;
  };

  /// The `from` of the next request.
  index_t next;
  std::vector<command> commands{};
  /// As in `core::feed_page`.
  bool has_gap = false;
  /// The encoded configuration of the entry before `next`; empty if none is new.
  bytes members{};
};

} // namespace caf::raft
