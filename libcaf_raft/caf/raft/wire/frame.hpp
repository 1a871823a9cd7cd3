#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/data/deadline.hpp"
#include "caf/raft/error.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace caf::raft::wire {

// Limits for the parts of a message, besides the size of its frame. Encoders
// observe them; a message that exceeds one is malformed.

/// The longest address of a member, in bytes.
inline constexpr size_t max_address_size = 256;

/// The longest error text, in bytes; longer ones are cut when they are encoded.
inline constexpr size_t max_text_size = 1024;

/// The most addresses in the list of initial members.
inline constexpr size_t max_initial_members = 64;

/// The longest remaining time of a client. Encoders clamp it to [0,
/// max_time_left], so that the receiver can add it to a time point without
/// overflow.
inline constexpr timespan max_time_left = longest_wait;

/// The version of frames and handshake. Members refuse any other, so it is not
/// the number of the release (data/release.hpp).
inline constexpr uint32_t protocol_version = 1;

enum class frame_type : uint8_t {
  /// A `node_message`.
  node = 1,
  /// An `envelope`.
  group = 2,
  /// The number of a lane, then the next words of a frame on that lane.
  part = 3,
  /// A position among the bytes of a connection. The receiver sends it back.
  mark = 4,
  /// A `client_message`. Connections between members refuse it.
  client = 5,
};

/// A frame with header and body, immutable and shared by all its senders.
///
/// The header has 16 bytes, little-endian:
///
///     u32 magic     "RAFT"
///     u32 size      of the body in bytes, a multiple of 8
///     u8  version   of the frame format
///     u8  type
///     u16 check     see `header_check`
///     u32 crc32c    over the first 12 bytes of the header, then the body
///
/// `check` protects the size, so that a reader does not wait for a body whose
/// size is damaged.
struct frame {
  /// Aligned to words, as Cap'n Proto requires.
  std::unique_ptr<uint64_t[]> words;
  size_t size = 0;

  bytes_view view() const {
    return {reinterpret_cast<const std::byte*>(words.get()), size};
  }
};

using frame_ptr = std::shared_ptr<const frame>;

inline constexpr size_t frame_header_size = 16;
inline constexpr size_t frame_header_words = 2;

/// The field `check` for these first 10 bytes of a header: both halves of their
/// CRC-32C, xored.
uint16_t header_check(bytes_view header);

/// Makes a frame: writes the header, checksum included, before the body.
/// @param words      Space for the header, followed by the body. Words after
///                   the body are not sent.
/// @param body_words The size of the body, less than 4 GiB.
frame_ptr make_frame(frame_type type, std::unique_ptr<uint64_t[]> words,
                     size_t body_words);

/// Makes a frame whose body is a number of 8 bytes, followed by whole words.
frame_ptr make_frame(frame_type type, uint64_t number, bytes_view rest = {});

/// A received frame's body.
struct received_frame {
  frame_type type = frame_type::node;
  /// 8-byte aligned.
  bytes_view body;
  /// Keeps the body alive. Holds at most four times the size of the frame.
  std::shared_ptr<const void> owner;

  /// The number at the start of a part or a mark.
  uint64_t number() const {
    return *reinterpret_cast<const uint64_t*>(body.data());
  }
};

/// Splits a stream of bytes into frames. Allocates memory for a frame only
/// after its header was checked, and never more than the header announces. For
/// a large frame it allocates step by step: ahead of the bytes that have
/// arrived it reserves as much again, or 64 KiB.
class frame_reader {
public:
  /// @param max_body_size A larger frame is an error. Use a small limit until
  ///                      the handshake is done, see `limit`.
  /// @param last_type     A frame of a later type is an error.
  explicit frame_reader(size_t max_body_size,
                        frame_type last_type = frame_type::mark)
    : max_body_size_(max_body_size),
      last_type_(last_type) {
    // nop
  }

  frame_reader(const frame_reader&) = delete;

  frame_reader& operator=(const frame_reader&) = delete;

  /// Changes the size limit for all frames that `next` has not examined yet.
  void limit(size_t max_body_size) {
    max_body_size_ = max_body_size;
  }

  /// Adds a copy of received bytes, in pieces of any size. Call `next` until it
  /// returns nothing before adding more; otherwise all bytes stay in memory.
  void feed(bytes_view arrived);

  /// Returns the next complete frame.
  /// @returns `nullopt` if more bytes are needed. `invalid_argument` with the
  ///          reason if the stream is damaged: then the connection must end,
  ///          and all later calls return the same error.
  result_of<std::optional<received_frame>> next();

private:
  std::byte* at(size_t offset) const;

  size_t wanted_capacity(bytes_view arrived) const;

  failure break_off(std::string reason);

  received_frame take(frame_type type, size_t body_size);

  size_t max_body_size_;
  frame_type last_type_;
  /// Shared with the frames that were returned from it; their bytes are never
  /// written again.
  std::shared_ptr<uint64_t[]> block_;
  /// In bytes, like `first_` and `last_`.
  size_t capacity_ = 0;
  /// The received bytes that were not returned yet: [first_, last_) of the
  /// block. The first byte of a frame is always aligned.
  size_t first_ = 0;
  size_t last_ = 0;
  std::optional<failure> broken_;
};

} // namespace caf::raft::wire
