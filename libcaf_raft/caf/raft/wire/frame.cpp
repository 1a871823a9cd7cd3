#include "caf/raft/wire/frame.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/detail/crc32c.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <limits>
#include <utility>

namespace caf::raft::wire {

namespace {

/// The bytes "RAFT", in this order.
constexpr uint32_t frame_magic = 0x54464152;

constexpr uint8_t frame_version = 1;

struct frame_header {
  uint32_t magic = frame_magic;
  uint32_t size = 0;
  uint8_t version = frame_version;
  uint8_t type = 0;
  uint16_t check = 0;
  uint32_t crc = 0;
};

static_assert(sizeof(frame_header) == frame_header_size);
static_assert(frame_header_words * sizeof(uint64_t) == frame_header_size);

/// How many bytes are reserved ahead of those that have arrived, at least,
/// unless the frame is smaller.
constexpr size_t min_ahead = 64 << 10;

/// A frame is copied out of its block if the block is larger by more than this
/// factor.
constexpr size_t max_pinned_factor = 4;

std::shared_ptr<uint64_t[]> make_block(size_t bytes) {
  return std::shared_ptr<uint64_t[]>{
    new uint64_t[(bytes + sizeof(uint64_t) - 1) / sizeof(uint64_t)]};
}

frame_header read_header(const std::byte* from) {
  frame_header result;
  std::memcpy(&result, from, sizeof(result));
  return result;
}

uint16_t check_of(const frame_header& header) {
  return header_check(
    {reinterpret_cast<const std::byte*>(&header), frame_header_size});
}

uint32_t checksum(const std::byte* header, bytes_view body) {
  auto seed = crc32c(0, {header, offsetof(frame_header, crc)});
  return crc32c(seed, body);
}

/// What is wrong with a header; empty if nothing.
std::string complaint(const frame_header& header, size_t max_body_size,
                      frame_type last_type) {
  if (header.magic != frame_magic)
    return "the peer does not speak this protocol";
  if (header.version != frame_version)
    return fmt::format("the peer sends frames of version {}", header.version);
  if (header.check != check_of(header))
    return "the header of a frame is damaged";
  auto type = static_cast<frame_type>(header.type);
  if (type < frame_type::node || type > last_type)
    return fmt::format("a frame is of the unknown type {}", header.type);
  if ((type == frame_type::part || type == frame_type::mark)
      && header.size == 0)
    return "a part or a mark is empty";
  if (header.size % sizeof(uint64_t) != 0)
    return fmt::format("a frame announces {} bytes, not whole words",
                       header.size);
  if (header.size > max_body_size)
    return fmt::format("a frame announces {} bytes, above the limit of {}",
                       header.size, max_body_size);
  return {};
}

} // namespace

uint16_t header_check(bytes_view header) {
  auto crc = crc32c(0, header.first(offsetof(frame_header, check)));
  return static_cast<uint16_t>(crc ^ crc >> 16);
}

frame_ptr make_frame(frame_type type, std::unique_ptr<uint64_t[]> words,
                     size_t body_words) {
  auto body_size = body_words * sizeof(uint64_t);
  CAF_RAFT_ASSERT(body_size <= std::numeric_limits<uint32_t>::max());
  frame_header header{.size = static_cast<uint32_t>(body_size),
                      .type = static_cast<uint8_t>(type)};
  header.check = check_of(header);
  auto* first = reinterpret_cast<std::byte*>(words.get());
  std::memcpy(first, &header, sizeof(header));
  header.crc = checksum(first, {first + frame_header_size, body_size});
  std::memcpy(first, &header, sizeof(header));
  return std::make_shared<frame>(
    frame{std::move(words), frame_header_size + body_size});
}

frame_ptr make_frame(frame_type type, uint64_t number, bytes_view rest) {
  auto body_words = 1 + rest.size() / sizeof(uint64_t);
  std::unique_ptr<uint64_t[]> words{
    new uint64_t[frame_header_words + body_words]};
  auto* body = words.get() + frame_header_words;
  *body = number;
  std::copy(rest.begin(), rest.end(), reinterpret_cast<std::byte*>(body + 1));
  return make_frame(type, std::move(words), body_words);
}

void frame_reader::feed(bytes_view arrived) {
  if (broken_ || arrived.empty())
    return;
  if (capacity_ - last_ < arrived.size()) {
    // Move the remaining bytes to a block with enough space.
    capacity_ = wanted_capacity(arrived);
    auto block = make_block(capacity_);
    std::copy(at(first_), at(last_), reinterpret_cast<std::byte*>(block.get()));
    block_ = std::move(block);
    last_ -= std::exchange(first_, 0);
  }
  std::memcpy(at(last_), arrived.data(), arrived.size());
  last_ += arrived.size();
}

result_of<std::optional<received_frame>> frame_reader::next() {
  if (broken_)
    return *broken_;
  auto available = last_ - first_;
  if (available < frame_header_size)
    return std::optional<received_frame>{};
  auto header = read_header(at(first_));
  if (auto reason = complaint(header, max_body_size_, last_type_);
      !reason.empty())
    return break_off(std::move(reason));
  if (available - frame_header_size < header.size)
    return std::optional<received_frame>{};
  bytes_view body{at(first_ + frame_header_size), header.size};
  if (checksum(at(first_), body) != header.crc)
    return break_off("a frame fails its checksum");
  return std::optional{take(static_cast<frame_type>(header.type), header.size)};
}

std::byte* frame_reader::at(size_t offset) const {
  return reinterpret_cast<std::byte*>(block_.get()) + offset;
}

size_t frame_reader::wanted_capacity(bytes_view arrived) const {
  auto left = last_ - first_;
  auto total = left + arrived.size();
  if (total < frame_header_size)
    return frame_header_size;
  // The header may be split between the block and `arrived`.
  std::array<std::byte, frame_header_size> joined;
  auto split = std::min(left, frame_header_size);
  std::copy_n(at(first_), split, joined.data());
  std::memcpy(joined.data() + split, arrived.data(), frame_header_size - split);
  auto header = read_header(joined.data());
  if (!complaint(header, max_body_size_, last_type_).empty())
    return total;
  auto wanted = frame_header_size + header.size;
  // The caller has not taken the complete frames. Grow by a factor, so that
  // they are not copied again at each call.
  if (wanted <= left)
    return 2 * total;
  return std::clamp(wanted, total, std::max(min_ahead, 2 * total));
}

failure frame_reader::break_off(std::string reason) {
  broken_ = failure{errc::invalid_argument, std::move(reason)};
  block_.reset();
  capacity_ = first_ = last_ = 0;
  return *broken_;
}

/// Takes the frame at the front, which must be complete and checked.
received_frame frame_reader::take(frame_type type, size_t body_size) {
  auto owner = block_;
  bytes_view body{at(first_ + frame_header_size), body_size};
  if (frame_header_size + body_size < capacity_ / max_pinned_factor) {
    owner = make_block(body_size);
    std::memcpy(owner.get(), body.data(), body_size);
    body = {reinterpret_cast<const std::byte*>(owner.get()), body_size};
  }
  first_ += frame_header_size + body_size;
  if (first_ == last_) {
    block_.reset();
    capacity_ = first_ = last_ = 0;
  }
  return {type, body, std::move(owner)};
}

} // namespace caf::raft::wire
