#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/configuration.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <memory>
#include <optional>
#include <vector>

namespace caf::raft {

enum class entry_kind : uint32_t {
  /// Appended by a new leader to commit the entries before it (§3.6.2); no
  /// payload. With 8 bytes it tells the time for the commands after it.
  noop = 0,
  /// A command for the state machine; the payload is opaque to the library.
  command = 1,
  /// A configuration, encoded by `wire/configuration_codec`.
  configuration = 2,
  /// For the library itself, and may carry a command: `data/operation.hpp`.
  operation = 3,
};

/// One entry of the log: an immutable record. The leader encodes it once;
/// memory, wire and disk hold the same bytes. Copies are cheap and share the
/// record, also across threads.
///
/// The record is little-endian and 8-byte aligned. Its size is a multiple of 8:
///
///     u32 crc32c    of the rest of the record, including the padding. The seed
///                   is the low 32 bits of the index, so that an intact record
///                   at the wrong index is detected
///     u32 payload_size   in bytes, without the padding
///     u64 term
///     u32 kind
///     u32 flags     zero
///     payload, zero padding
class entry {
public:
  static constexpr size_t header_size = 24;

  /// Constructs an empty entry with index zero.
  entry() = default;

  /// Encodes a new entry. Only the leader creates entries.
  static entry make(index_t index, term_t term, entry_kind kind,
                    bytes_view payload);

  /// As above, for a configuration. `payload` is the encoded `value`.
  static entry make(index_t index, term_t term, configuration_ptr value,
                    bytes_view payload);

  /// As above, for an entry that tells the time: a no-op with 8 bytes.
  static entry make(index_t index, term_t term, wall_time time);

  /// Creates an entry from a record that was read from disk or received from a
  /// peer, after checking its size, checksum and header.
  /// @param record Must stay valid and unchanged as long as `owner` lives;
  ///               8-byte aligned.
  /// @param owner  Shared by all entries that were read together.
  /// @returns `storage_failed` with the reason if the record is invalid.
  /// @note An entry of the kind `configuration` has no `configuration()` yet:
  ///       the caller decodes the payload and calls `attach`.
  static result_of<entry> parse(index_t index, bytes_view record,
                                std::shared_ptr<const void> owner);

  index_t index() const {
    return index_;
  }

  term_t term() const;

  entry_kind kind() const;

  entry_id id() const {
    return {term(), index_};
  }

  /// The payload as it was proposed, without header and padding.
  bytes_view payload() const;

  /// The time that a no-op tells; empty if it tells none, and for all other
  /// entries.
  std::optional<wall_time> time() const;

  /// The whole record, header and padding included.
  bytes_view record() const {
    return record_;
  }

  /// The decoded payload of an entry of the kind `configuration`; null for all
  /// others.
  const configuration_ptr& configuration() const {
    return configuration_;
  }

  void attach(configuration_ptr value) {
    configuration_ = std::move(value);
  }

private:
  index_t index_;
  bytes_view record_;
  std::shared_ptr<const void> owner_;
  configuration_ptr configuration_;
};

/// Consecutive entries, in order.
using entries = std::vector<entry>;

/// Returns the size of these entries in the log: the sum of the sizes of their
/// records.
size_t size_in_bytes(const entries& xs);

} // namespace caf::raft
