#include "caf/raft/storage/tail_journal.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/detail/crc32c.hpp"
#include "caf/raft/storage/records.hpp"
#include "caf/raft/storage/storage_error.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <fcntl.h>
#include <map>
#include <memory>
#include <optional>
#include <utility>

namespace caf::raft::storage {

namespace {

/// The file begins with this block.
struct file_header {
  uint32_t crc;
  uint32_t version;
  uint64_t magic;
  uint64_t ring;
  uint64_t blocks;
  /// 1 if unused blocks are blank. Releases up to 0.3.0 write 0, and ignore it.
  uint64_t has_blanks;
  std::array<std::byte, 4056> zeros;
};

static_assert(sizeof(file_header) == tail_journal::block_size);
static_assert(sizeof(journal_block) == tail_journal::block_size);

/// Begins a write in a batch. Each entry follows as the size of its record, in
/// 64 bits, and the record, which has its own checksum.
struct write_header {
  group_id group;
  uint64_t flags;
  hard_state state;
  index_t truncate_from;
  index_t first_index;
  uint64_t entries;
};

/// The flags of a write.
constexpr uint64_t with_state = 1;
constexpr uint64_t with_truncation = 2;

/// "cafraftj", little-endian.
constexpr uint64_t journal_magic = 0x6a74666172666163;

constexpr uint32_t journal_version = 1;

/// The size of the smallest ring, without the header.
constexpr uint64_t least_blocks = 63;

/// How many bytes of a batch fit into one block.
constexpr size_t capacity = sizeof(journal_block::content);

/// A batch may use a quarter of the ring, so that the next one has space while
/// earlier ones are copied to LMDB.
constexpr uint64_t largest_share = 4;

constexpr uint64_t blocks_for(size_t bytes) {
  return std::max<uint64_t>(1, (bytes + capacity - 1) / capacity);
}

template <class Block>
uint32_t crc_of(const Block& x) {
  return crc32c(0, view_of(x).subspan(sizeof(x.crc)));
}

/// How many blocks are read or written in one call.
constexpr uint64_t blocks_at_a_time = 256;

file_header header_of_ring(uint64_t ring, uint64_t blocks) {
  file_header result{0, journal_version, journal_magic, ring, blocks, 1, {}};
  result.crc = crc_of(result);
  return result;
}

void write_blanks(file& to, uint64_t ring, uint64_t blocks) {
  journal_block blank{};
  blank.ring = ring;
  blank.crc = crc_of(blank);
  const std::vector some(blocks_at_a_time, blank);
  for (uint64_t place = 0; place < blocks; place += blocks_at_a_time) {
    auto count = std::min(blocks_at_a_time, blocks - place);
    to.write_at((place + 1) * sizeof(blank),
                std::as_bytes(std::span{some}.first(count)));
  }
}

/// Allows for the one flipped bit that a checksum can correct.
bool has_ring(const journal_block& x, uint64_t ring) {
  return std::popcount(x.ring ^ ring) <= 1;
}

/// The valid blocks of a ring, by their numbers.
using found_blocks = std::map<uint64_t, journal_block>;

/// Joins the blocks of the batch that begins with block `first`.
/// @returns `nullopt` if a block is missing.
std::optional<bytes> join(const found_blocks& xs, uint64_t first,
                          uint64_t count) {
  bytes result;
  for (auto number = first; number < first + count; ++number) {
    auto i = xs.find(number);
    if (i == xs.end() || i->second.first != first || i->second.count != count)
      return std::nullopt;
    append_bytes(result, std::span{i->second.content}.first(i->second.size));
  }
  return result;
}

/// Corrects a block that fails its checksum if exactly one bit is flipped. Each
/// such bit changes the CRC-32C in its own way, whatever the content is.
bool correct_one_bit(journal_block& x) {
  constexpr uint32_t polynomial = 0x82f63b78;
  auto difference = x.crc ^ crc_of(x);
  auto all = std::as_writable_bytes(std::span{&x, 1});
  uint32_t effect = 1;
  for (auto bit = 8 * all.size() - 1; bit >= 8 * sizeof(x.crc); --bit) {
    effect = effect >> 1 ^ ((effect & 1) != 0 ? polynomial : 0);
    if (effect == difference) {
      all[bit / 8] ^= std::byte{1} << bit % 8;
      return true;
    }
  }
  // The bit may be one of the checksum itself.
  return std::has_single_bit(difference);
}

/// One in 130,000 torn blocks looks as if it had one flipped bit. Most of these fail here.
bool ends_with_zeros(const journal_block& x) {
  return std::ranges::all_of(
    std::span{x.content}.subspan(std::min<size_t>(x.size, capacity)),
    [](auto y) { return y == std::byte{0}; });
}

} // namespace

bytes encode_batch(std::span<const log_write> batch) {
  bytes result;
  // A record is larger than the number that gives its size.
  result.reserve(batch.size() * sizeof(write_header)
                 + 2 * appended_bytes(batch));
  for (auto& x : batch) {
    CAF_RAFT_ASSERT(!x.base);
    auto flags = (x.state ? with_state : 0)
                 | (x.truncate_from ? with_truncation : 0);
    auto state = x.state.value_or(hard_state{});
    auto first = x.append.empty() ? index_t{} : x.append.front().index();
    auto count = x.append.size();
    write_header header{x.group, flags, state, x.truncate_from, first, count};
    append_bytes(result, view_of(header));
    for (auto& y : x.append) {
      append_bytes(result, view_of(uint64_t{y.record().size()}));
      append_bytes(result, y.record());
    }
  }
  return result;
}

void decode_batch(bytes_view from, std::vector<log_write>& to) {
  auto memory = std::make_shared<const bytes>(from.begin(), from.end());
  for (bytes_view rest = *memory; !rest.empty();) {
    auto header = read_as<write_header>(take_bytes(rest, sizeof(write_header)));
    auto& write = to.emplace_back();
    write.group = header.group;
    if ((header.flags & with_state) != 0)
      write.state = header.state;
    if ((header.flags & with_truncation) != 0)
      write.truncate_from = header.truncate_from;
    for (uint64_t i = 0; i < header.entries; ++i) {
      auto size = read_as<uint64_t>(take_bytes(rest, sizeof(uint64_t)));
      auto x = entry::parse(header.first_index + i, take_bytes(rest, size),
                            memory);
      if (!x && x.error().cause == failure_cause::newer_release)
        throw unusable(x.error().text);
      if (!x)
        throw damage("an entry in the journal is damaged: " + x.error().text);
      write.append.push_back(std::move(*x));
    }
  }
}

void add_write(log_write& sum, const log_write& x) {
  sum.group = x.group;
  if (x.state)
    sum.state = x.state;
  auto first = x.append.empty() ? x.truncate_from : x.append.front().index();
  if (!first)
    return;
  if (!sum.truncate_from || first < sum.truncate_from)
    sum.truncate_from = first;
  sum.append.resize(
    std::min<size_t>(sum.append.size(), first - sum.truncate_from));
  sum.append.insert(sum.append.end(), x.append.begin(), x.append.end());
}

void tail_journal::create(const std::string& directory, uint64_t ring,
                          size_t size) {
  CAF_RAFT_ASSERT(ring != 0 && size / block_size > least_blocks);
  auto blocks = size / block_size - 1;
  create_in_place(directory + "/journal", (blocks + 1) * block_size,
                  [&](file& to) {
                    write_blanks(to, ring, blocks);
                    to.write_at(0, view_of(header_of_ring(ring, blocks)));
                  });
  sync_directory(directory);
}

tail_journal::tail_journal(const std::string& directory, uint64_t ring,
                           access mode)
  : ring_(ring),
    mode_(mode) {
  auto path = directory + "/journal";
  auto in = mode == access::read ? file::open_direct(path, O_RDONLY)
                                 : file::open(path, O_RDWR);
  // Data that an earlier process wrote may be in the page cache only, even if
  // the kernel failed to write it to the disk.
  if (mode == access::write) {
    in.flush();
    in.drop_cache();
  }
  file_header header{};
  if (in.read_at(0, std::as_writable_bytes(std::span{&header, 1})) < block_size
      || header.magic != journal_magic || header.crc != crc_of(header))
    throw damage(path + " is damaged: its header is invalid");
  if (header.version != journal_version)
    throw unusable(path + " has a newer format");
  if (header.ring != ring)
    throw unusable(
      path
      + " belongs to another directory, or is outdated. If the right journal "
        "is lost, acknowledged entries may be lost. Remove this file then, and "
        "repair or recover the directory");
  blocks_ = header.blocks;
  has_blanks_ = header.has_blanks != 0;
  if (blocks_ < least_blocks || in.size() < size())
    throw damage(path + " is truncated");
  file_ = mode == access::read ? std::move(in)
                               : file::open_direct(path, O_RDWR | O_DSYNC);
}

struct tail_journal::later_blocks {
  found_blocks valid;
  /// The first block of the newest batch that was begun, even if it is unreadable.
  uint64_t begun = 0;
  /// The newest block that is unreadable. Later writes could happen to complete it.
  uint64_t torn = 0;
  std::vector<std::string> remarks;
};

tail_journal::later_blocks tail_journal::read_after(uint64_t taken) const {
  later_blocks result;
  auto& [found, begun, torn, remarks] = result;
  auto cached = mode_ == access::write ? file::open(file_.path(), O_RDONLY)
                                       : file{};
  auto& in = mode_ == access::write ? cached : file_;
  std::vector<journal_block> some;
  for (uint64_t place = 0; place < blocks_;) {
    some.resize(std::min(blocks_at_a_time, blocks_ - place));
    auto to = std::as_writable_bytes(std::span{some});
    if (in.read_at(place_of(place), to) < to.size())
      throw damage(file_.path() + " is truncated");
    for (auto& x : some) {
      auto is_bad = has_ring(x, ring_) && x.crc != crc_of(x);
      auto is_valid = !is_bad || (correct_one_bit(x) && ends_with_zeros(x));
      if (x.ring == ring_ && x.number > taken && x.number % blocks_ == place
          && x.size <= capacity) {
        if (is_valid)
          found.emplace(x.number, x);
        else if (x.first <= x.number && x.number - x.first < x.count)
          begun = std::max(begun, x.first);
        if (!is_valid && x.number - taken <= blocks_)
          torn = std::max(torn, x.number);
        if (is_bad)
          remarks.push_back(fmt::format(
            "block {} of {} {}", x.number, file_.path(),
            is_valid ? "has a flipped bit, which its checksum corrects"
                     : "fails its checksum, so its entries are left out: its "
                       "write was interrupted, or it is damaged"));
      }
      ++place;
    }
  }
  return result;
}

tail_journal::recovered tail_journal::recover(uint64_t taken) const {
  auto [found, begun, torn, remarks] = read_after(taken);
  recovered result;
  result.remarks = std::move(remarks);
  auto next = taken + 1;
  result.newest = taken;
  for (auto i = found.find(next); i != found.end(); i = found.find(next)) {
    auto count = i->second.count;
    auto content = join(found, next, count);
    // Blocks of an incomplete batch may be on the disk with these numbers.
    result.newest = next + count - 1;
    if (!content)
      break;
    result.batches.push_back(std::move(*content));
    next += count;
  }
  for (auto i = found.lower_bound(next); i != found.end(); ++i) {
    auto& [number, block] = *i;
    if (block.first != next && result.damage.empty())
      result.damage = fmt::format(
        "{} is damaged: block {} is missing, but the later block {} exists",
        file_.path(), next, number);
    result.newest = std::max(result.newest, next + block.count - 1);
  }
  if (result.damage.empty() && begun > next)
    result.damage = fmt::format(
      "{} is damaged: block {} is missing, but the later block {} was written",
      file_.path(), next, begun);
  // The block after an incomplete batch would show that it was acknowledged.
  if (result.damage.empty() && has_blanks_)
    if (auto erased = first_erased(next, std::max(next, result.newest) + 1))
      result.damage = fmt::format(
        "{} is damaged: block {} is erased, and may have had the last writes",
        file_.path(), erased);
  result.newest = std::max(result.newest, torn);
  if (mode_ == access::write && !result.damage.empty())
    throw damage(result.damage);
  return result;
}

void tail_journal::restart(uint64_t newest) {
  CAF_RAFT_ASSERT(newest >= newest_);
  newest_ = newest;
  released_ = newest;
}

uint64_t tail_journal::first_erased(uint64_t first, uint64_t last) const {
  for (auto number = first; number <= last; ++number) {
    journal_block x{};
    file_.read_at(place_of(number), std::as_writable_bytes(std::span{&x, 1}));
    if (!has_ring(x, ring_))
      return number;
  }
  return 0;
}

void tail_journal::mend() {
  CAF_RAFT_ASSERT(released_ == newest_);
  auto wanted = header_of_ring(ring_, blocks_);
  bytes found(block_size);
  file_.read_at(0, found);
  auto is_intact = std::ranges::equal(found, view_of(wanted))
                   && first_erased(newest_ + 1, newest_ + 2) == 0;
  if (is_intact || has_lost_its_name())
    return;
  try {
    auto to = file::open(file_.path(), O_RDWR);
    write_blanks(to, ring_, blocks_);
    // The header must not promise blanks before they are durable.
    to.flush();
    to.write_at(0, view_of(wanted));
    to.flush();
    has_blanks_ = true;
  } catch (const storage_error& x) {
    if (x.why().code != errc::no_space)
      throw;
  }
}

bool tail_journal::can_hold(size_t bytes) const {
  return blocks_for(bytes) <= blocks_ / largest_share;
}

bool tail_journal::has_space_for(size_t bytes) const {
  return blocks_for(bytes) <= blocks_ - (newest_ - released_);
}

void tail_journal::write(bytes_view content) {
  CAF_RAFT_ASSERT(can_hold(content.size()) && has_space_for(content.size()));
  auto count = blocks_for(content.size());
  auto first = newest_ + 1;
  buffer_.clear();
  buffer_.resize(count);
  for (journal_block& x : buffer_) {
    x.size = static_cast<uint32_t>(std::min(capacity, content.size()));
    x.ring = ring_;
    x.number = ++newest_;
    x.first = first;
    x.count = count;
    std::copy_n(content.begin(), x.size, x.content.begin());
    x.crc = crc_of(x);
    content = content.subspan(x.size);
  }
  auto before_the_end = std::min(count, blocks_ - first % blocks_) * block_size;
  auto all = std::as_bytes(std::span{buffer_});
  // A batch that wraps around the end of the ring takes two writes. One part
  // alone is not a complete batch.
  file_.write_at(place_of(first), all.first(before_the_end));
  if (before_the_end < all.size())
    file_.write_at(place_of(0), all.subspan(before_the_end));
}

void tail_journal::release(uint64_t through) {
  CAF_RAFT_ASSERT(through <= newest_);
  released_ = std::max(released_, through);
}

uint64_t tail_journal::place_of(uint64_t number) const {
  return (number % blocks_ + 1) * block_size;
}

} // namespace caf::raft::storage
