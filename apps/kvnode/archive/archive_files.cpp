#include "kvnode/archive/archive_files.hpp"

#include "kvnode/store/key_table.hpp"
#include "kvnode/text.hpp"

#include <boost/endian/arithmetic.hpp>
#include <boost/endian/conversion.hpp>
#include <fmt/format.h>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <memory>
#include <optional>
#include <system_error>
#include <tuple>
#include <utility>

namespace kvnode::archive {

namespace {

/// "kvlog" and the number of the format.
constexpr uint64_t block_magic = 0x3130'2067'6f6c'766b;

/// The digits of each number in the name of a file.
constexpr size_t name_digits = 20;

/// Precedes the records of entries, which have checksums of their own.
struct block_header {
  using number = boost::endian::little_uint64_t;

  number magic;
  number cluster;
  number first;
  number size;
  number time;
  number checksum;

  uint64_t sum() const {
    return sip_hash({}, {reinterpret_cast<const char*>(this),
                         offsetof(block_header, checksum)});
  }

  bool is_intact(raft::cluster_id of) const {
    return magic == block_magic && checksum == sum() && cluster == of.value;
  }
};

uint64_t nanoseconds_of(raft::wall_time x) {
  return static_cast<uint64_t>(x.time_since_epoch().count());
}

raft::wall_time from_nanoseconds(uint64_t x) {
  return raft::wall_time{raft::timespan{static_cast<int64_t>(x)}};
}

/// Returns the size of the record at the beginning, or less if it is cut off.
size_t size_of_record(raft::bytes_view from) {
  if (from.size() < raft::entry::header_size)
    return from.size();
  size_t payload = boost::endian::load_little_u32(
    reinterpret_cast<const unsigned char*>(from.data()) + sizeof(uint32_t));
  return std::min(from.size(),
                  raft::entry::header_size + (payload + 7) / 8 * 8);
}

/// Returns whether a gap follows the last segment.
/// @pre There is a segment.
bool ends_with_gap(const listing& xs) {
  return !xs.gaps.empty() && xs.gaps.back().index >= xs.segments.back().index;
}

/// As `open_file::read`.
/// @param is_last In other segments, a bad sector counts as damage. In the last one it
///                throws, since it would pass for the end of the archive.
bool read_part(open_file& from, std::span<std::byte> to, bool is_last) {
  try {
    return from.read(to);
  } catch (const std::system_error& x) {
    if (is_last || x.code() != std::errc::io_error)
      throw;
    return false;
  }
}

/// Gives the entries of a segment up to any damage, while `each` returns true.
/// @param is_last As for `read_part`.
/// @returns What follows the blocks that it has given completely.
template <class F>
unread_end read_segment(const file& segment, raft::cluster_id cluster,
                        bool is_last, F each) {
  open_file from{segment.path, O_RDONLY};
  auto read = [&](auto&& to) { return read_part(from, to, is_last); };
  auto index = segment.index;
  unread_end result{segment.path, index, segment.size};
  block_header head{};
  while (read(std::as_writable_bytes(std::span{&head, 1}))
         && head.is_intact(cluster) && head.first == index.value
         && head.size <= segment.size) {
    auto records = std::make_shared<raft::bytes>(head.size.value());
    if (!read(*records))
      break;
    for (raft::bytes_view rest = *records; !rest.empty(); ++index) {
      auto size = size_of_record(rest);
      auto x = raft::entry::parse(index, rest.first(size), records);
      if (!x || !each(*x, from_nanoseconds(head.time)))
        return result;
      rest = rest.subspan(size);
    }
    result.first = index;
    // A running member may have appended since the listing.
    result.bytes -= std::min<uint64_t>(result.bytes, sizeof(head) + head.size);
  }
  return result;
}

/// Returns the first entry of the last block that begins within the `unread` bytes at the end
/// of a segment; zero if there is none.
raft::index_t last_block_in_end(const file& segment, raft::cluster_id cluster,
                                uint64_t unread, bool is_last) {
  open_file from{segment.path, O_RDONLY};
  raft::index_t result;
  raft::bytes piece;
  block_header head{};
  constexpr uint64_t piece_size = 4096;
  auto* window = reinterpret_cast<std::byte*>(&head);
  // Blocks begin at multiples of this size.
  constexpr size_t step = sizeof(block_header::number);
  // Only up to the listed size: a running member may have appended since.
  for (uint64_t done = 0; unread > 0 && done < segment.size;) {
    piece.resize(std::min(piece_size, segment.size - done));
    // Intact blocks may follow a bad sector.
    if (!read_part(from, piece, is_last)) {
      std::ranges::fill(piece, std::byte{});
      from.seek(done + piece.size());
    }
    for (size_t i = 0; i + step <= piece.size(); i += step) {
      std::memmove(window, window + step, sizeof(head) - step);
      std::memcpy(window + sizeof(head) - step, &piece[i], step);
      if (done + i + step > segment.size - unread + sizeof(head)
          && head.is_intact(cluster))
        result = std::max(result, raft::index_t{head.first.value()});
    }
    done += piece.size();
  }
  return result;
}

unread_end end_of_last_segment(const listing& of, raft::cluster_id cluster) {
  if (of.segments.empty())
    return {};
  return read_segment(of.segments.back(), cluster, !ends_with_gap(of),
                      [](auto&, auto) { return true; });
}

/// Damage hides how many entries an end has. But if the readable entries from its first one on
/// take as much space, they reach at least as far.
bool is_replaced(const unread_end& end, const listing& in,
                 raft::cluster_id cluster) {
  auto next = end.first;
  uint64_t bytes = sizeof(block_header);
  auto is_enough = [&] { return bytes >= end.bytes && next > end.first; };
  auto add = [&](const raft::entry& x, auto) {
    if (x.index() >= next) {
      next = x.index() + 1;
      bytes += x.record().size();
    }
    return !is_enough();
  };
  auto& all = in.segments;
  for (size_t i = 0; i < all.size() && !is_enough(); ++i)
    if (i + 1 == all.size() || all[i + 1].index > next)
      read_segment(all[i], cluster, false, add);
  return is_enough();
}

/// Finds the leader's time of each entry, if that leader has put it into the log.
class leaders_clock {
public:
  std::optional<raft::wall_time> time_of(const raft::entry& x) {
    // Any leader tells the time before an operation, so that says nothing about the
    // commands after it.
    if (std::exchange(term_, x.term()) != x.term()
        || x.kind() == raft::entry_kind::operation)
      told_.reset();
    if (auto time = x.time())
      told_ = time;
    return told_;
  }

private:
  raft::term_t term_;
  std::optional<raft::wall_time> told_;
};

} // namespace

// -- the directory ------------------------------------------------------------

uint64_t listing::bytes() const {
  uint64_t result = 0;
  for (auto* xs : {&bases, &segments})
    for (auto& x : *xs)
      result += x.size;
  return result;
}

std::string name_of(std::string_view kind, raft::index_t index,
                    raft::wall_time time) {
  return fmt::format("{}-{:0{}}-{:0{}}", kind, index.value, name_digits,
                     nanoseconds_of(time), name_digits);
}

listing list(const std::filesystem::path& directory) {
  listing result;
  for (auto& x : std::filesystem::directory_iterator{directory}) {
    auto name = x.path().filename().string();
    auto kind = name.substr(0, name.find('-'));
    auto* to = kind == "base"  ? &result.bases
               : kind == "log" ? &result.segments
               : kind == "gap" ? &result.gaps
                               : nullptr;
    if (to == nullptr || name.size() != name_of(kind, {}, {}).size())
      continue;
    auto index = parse_number(name.substr(kind.size() + 1, name_digits));
    auto time = parse_number(name.substr(name.size() - name_digits));
    if (!index || !time)
      continue;
    std::error_code error;
    auto size = x.file_size(error);
    // A running member may remove a file at any time.
    if (error == std::errc::no_such_file_or_directory && !x.is_symlink())
      continue;
    if (error)
      throw std::system_error{error, "cannot read " + x.path().string()};
    to->push_back(
      {raft::index_t{*index}, from_nanoseconds(*time), x.path(), size});
  }
  for (auto* xs : {&result.bases, &result.segments, &result.gaps})
    std::sort(xs->begin(), xs->end(), [](auto& x, auto& y) {
      return std::tie(x.index, x.time) < std::tie(y.index, y.time);
    });
  return result;
}

// -- open_file ----------------------------------------------------------------

open_file::open_file(std::filesystem::path path, int flags)
  : path_(std::move(path)),
    fd_(::open(path_.c_str(), flags | O_CLOEXEC, S_IRUSR | S_IWUSR)) {
  if (fd_ < 0)
    fail("open");
}

open_file::~open_file() {
  ::close(fd_);
}

bool open_file::read(std::span<std::byte> to) {
  while (!to.empty()) {
    auto count = ::read(fd_, to.data(), to.size());
    if (count == 0)
      return false;
    if (count > 0)
      to = to.subspan(static_cast<size_t>(count));
    else if (errno != EINTR)
      fail("read");
  }
  return true;
}

void open_file::seek(uint64_t offset) {
  if (::lseek(fd_, static_cast<off_t>(offset), SEEK_SET) < 0)
    fail("seek in");
}

void open_file::write(raft::bytes_view from) {
  while (!from.empty()) {
    auto count = ::write(fd_, from.data(), from.size());
    if (count >= 0)
      from = from.subspan(static_cast<size_t>(count));
    else if (errno != EINTR)
      fail("write");
  }
}

void open_file::flush() {
  if (::fsync(fd_) != 0)
    fail("flush");
}

void open_file::drop_cache() const {
  ::posix_fadvise(fd_, 0, 0, POSIX_FADV_DONTNEED);
}

bool open_file::is_in_place() const {
  struct stat own = {};
  struct stat named = {};
  return ::fstat(fd_, &own) == 0 && ::stat(path_.c_str(), &named) == 0
         && own.st_dev == named.st_dev && own.st_ino == named.st_ino;
}

bool open_file::try_lock() {
  if (::flock(fd_, LOCK_EX | LOCK_NB) == 0)
    return true;
  if (errno != EWOULDBLOCK)
    fail("lock");
  return false;
}

void open_file::fail(const char* verb) const {
  auto code = errno;
  throw std::system_error{code, std::generic_category(),
                          fmt::format("cannot {} {}", verb, path_.string())};
}

// -- segments -----------------------------------------------------------------

raft::bytes encode_block(raft::cluster_id cluster, const raft::entries& xs,
                         raft::wall_time now) {
  block_header head{.magic = block_magic,
                    .cluster = cluster.value,
                    .first = xs.front().index().value,
                    .size = size_in_bytes(xs),
                    .time = nanoseconds_of(now),
                    .checksum = 0};
  head.checksum = head.sum();
  auto* first = reinterpret_cast<const std::byte*>(&head);
  raft::bytes result{first, first + sizeof(head)};
  result.reserve(sizeof(head) + head.size);
  for (auto& x : xs)
    result.insert(result.end(), x.record().begin(), x.record().end());
  return result;
}

raft::index_t read_log(const listing& from, raft::cluster_id cluster,
                       raft::index_t first,
                       const std::function<bool(const timed_entry&)>& each) {
  auto& all = from.segments;
  auto next = first;
  auto goes_on = true;
  leaders_clock clock;
  auto give = [&](const raft::entry& x, raft::wall_time archived) {
    auto told = clock.time_of(x);
    if (x.index() < next)
      return true;
    goes_on = each({x, told.value_or(archived), told.has_value()});
    if (goes_on)
      ++next;
    return goes_on;
  };
  for (size_t i = 0; goes_on && i < all.size() && all[i].index <= next; ++i)
    if (i + 1 == all.size() || all[i + 1].index > next)
      read_segment(all[i], cluster, i + 1 == all.size() && !ends_with_gap(from),
                   give);
  return next;
}

raft::index_t last_index(const listing& of, raft::cluster_id cluster) {
  raft::index_t result;
  if (!of.segments.empty())
    result = read_log(of, cluster, of.segments.back().index,
                      [](auto&) { return true; })
             - 1;
  if (!of.gaps.empty())
    result = std::max(result, of.gaps.back().index);
  return result;
}

std::optional<unread_end> unreplaced_end(const listing& of,
                                         raft::cluster_id cluster) {
  if (auto last = end_of_last_segment(of, cluster); last.bytes > 0)
    return last;
  for (auto& x : of.unread_ends)
    if (!is_replaced(x, of, cluster))
      return x;
  return std::nullopt;
}

bool has_entries_after_damage(const listing& of, raft::cluster_id cluster) {
  auto later = of.after_damage;
  // The writer answers a bad sector with a gap.
  if (auto unread = end_of_last_segment(of, cluster).bytes; unread > 0)
    later = std::max(later, last_block_in_end(of.segments.back(), cluster,
                                              unread, !ends_with_gap(of)));
  auto in_base = of.bases.empty() ? raft::index_t{} : of.bases.back().index;
  return later > in_base && later > last_index(of, cluster);
}

listing without_covered_segments(listing xs, raft::cluster_id cluster) {
  raft::index_t reached;
  auto is_covered = [&](const file& x, bool is_last) {
    auto last = x.index - 1;
    auto end = read_segment(x, cluster, is_last, [&](auto& found, auto) {
      last = found.index();
      return true;
    });
    reached = std::max(reached, last);
    if (end.bytes > 0) {
      xs.unread_ends.push_back(end);
      xs.after_damage = std::max(
        xs.after_damage, last_block_in_end(x, cluster, end.bytes, is_last));
    }
    return last < reached;
  };
  auto is_open = !xs.segments.empty() && !ends_with_gap(xs);
  auto all = std::exchange(xs.segments, {});
  for (auto& x : all) {
    try {
      if (is_covered(x, is_open && &x == &all.back()))
        continue;
    } catch (const std::system_error& why) {
      // A running member removes the oldest files. A reader that needs one reports that.
      if (auto code = why.code().value(); code != ENOENT && code != ESTALE)
        throw std::runtime_error{
          fmt::format("{}. If this error lasts, move the file aside to do "
                      "without its entries",
                      why.what())};
    }
    xs.segments.push_back(std::move(x));
  }
  return xs;
}

} // namespace kvnode::archive
