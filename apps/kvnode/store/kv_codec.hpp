#pragma once

// The commands, queries and answers of version 1 of the store, and their encoding
// (schemas/kv.capnp). Clients of the store do not use them: short_forms.hpp translates.

#include <caf/raft/bytes.hpp>
#include <caf/raft/error.hpp>
#include <caf/raft/types.hpp>

#include <cstdint>
#include <string_view>
#include <vector>

namespace kvnode {

namespace raft = caf::raft;

/// The index of the entry that wrote a value; zero: there is no such key.
using version_t = raft::index_t;

/// A write does nothing unless its condition holds when it is applied.
struct condition {
  enum class kind_t : uint8_t {
    always,
    /// The key does not exist.
    absent,
    /// The key exists.
    present,
    /// The key has this version.
    version,
  };

  kind_t kind = kind_t::always;
  version_t version;

  bool operator==(const condition&) const = default;
};

// The views below point into the encoded bytes, or into the data to encode.
// Bytes to decode must be 8-byte aligned, as the payloads of entries and all
// `bytes` are.

struct command {
  enum class op_t : uint8_t { put, del };

  op_t op = op_t::put;
  std::string_view key;
  /// Only for `put`.
  raft::bytes_view value{};
  condition only{};
};

struct query {
  enum class op_t : uint8_t { get, list };

  op_t op = op_t::get;
  /// Only for `get`.
  std::string_view key{};
  /// Only for `list`: return the first `limit` keys with this prefix, beginning
  /// at `start`.
  std::string_view prefix{};
  std::string_view start{};
  uint32_t limit = 0;
};

struct item {
  std::string_view key;
  version_t version;
  raft::bytes_view value;
};

struct answer {
  enum class kind_t : uint8_t {
    /// The result of a command; `version` is that of the new value, zero for a
    /// delete.
    done,
    not_found,
    /// `version` is the current one.
    precondition_failed,
    /// The result of a `get`.
    found,
    /// The result of a `list`.
    page,
    /// As in `store_error`.
    no_space,
    busy,
    user_needed,
    value_damaged,
  };

  kind_t kind = kind_t::done;
  version_t version{};
  /// Only for `found`.
  raft::bytes_view value{};
  /// Only for `page`; ordered by key.
  std::vector<item> items{};
  /// Only for `page`: the first key after it; empty if there is none.
  std::string_view next{};
};

raft::bytes encode(const command& from);

raft::bytes encode(const query& from);

raft::bytes encode(const answer& from);

/// @returns `storage_failed` if these bytes are not a command, or one of a
///          newer version of kvnode.
raft::result_of<command> decode_command(raft::bytes_view from);

raft::result_of<query> decode_query(raft::bytes_view from);

raft::result_of<answer> decode_answer(raft::bytes_view from);

} // namespace kvnode
