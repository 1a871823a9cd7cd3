#include "caf/raft/storage/snapshot_file.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/catalog.hpp"
#include "caf/raft/detail/crc32c.hpp"
#include "caf/raft/storage/lmdb_pages.hpp"
#include "caf/raft/storage/storage_error.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <string_view>
#include <unistd.h>
#include <utility>

namespace caf::raft::storage {

using lmdb::transaction;

namespace {

// -- the format ---------------------------------------------------------------

/// A file has the second format only if it has a ledger, which 0.1.0 would give
/// to the state machine.
constexpr uint32_t format_without_ledger = 1;
constexpr uint32_t format_with_ledger = 2;

/// As the second one. Earlier releases must not take a checkpoint for a whole state.
constexpr uint32_t format_of_checkpoint = 3;

constexpr std::string_view head_key = "head";
constexpr std::string_view time_key = "time";
constexpr std::string_view whole_key = "whole";
constexpr std::string_view ledger_key = "ledger";
constexpr std::string_view cluster_key = "cluster";
constexpr auto chunk_table = "chunks";

/// The encoded configuration follows.
struct head_body {
  uint64_t version;
  uint64_t group;
  uint64_t term;
  uint64_t index;
  uint64_t members_index;
  uint64_t size;
  uint64_t checksum;
  uint64_t is_complete;
};

struct whole_body {
  uint64_t size;
  uint64_t checksum;
};

void put_record(transaction& txn, const snapshot_record& x,
                const configuration_codec& codec) {
  auto put = [&](std::string_view key, const auto& body, bytes_view tail) {
    txn.put(txn.main_table(), key, seal(key, body, tail));
  };
  auto& head = x.head;
  auto format = head.is_checkpoint     ? format_of_checkpoint
                : head.ledger_size > 0 ? format_with_ledger
                                       : format_without_ledger;
  put(head_key,
      head_body{format, x.group.value, head.last.term.value,
                head.last.index.value, head.members_index.value, head.size,
                head.checksum, x.is_complete ? 1u : 0u},
      head.members ? codec.encode(*head.members) : bytes{});
  if (!head.is_of_first_release)
    put(whole_key, whole_body{head.size, head.checksum}, {});
  if (format != format_without_ledger)
    put(ledger_key, head.ledger_size, {});
  if (head.time != wall_time{})
    put(time_key, int64_t{head.time.time_since_epoch().count()}, {});
  if (x.cluster)
    put(cluster_key, x.cluster, {});
}

snapshot_record read_record(transaction& txn,
                            const configuration_codec& codec) {
  return decode_snapshot_record(
    [&](std::string_view key) { return txn.get(txn.main_table(), key); },
    codec);
}

void append_chunk(lmdb::cursor at, uint64_t number, bytes_view content) {
  auto* to = at.append_blank(number, checksum_size + content.size());
  uint64_t crc = crc32c(static_cast<uint32_t>(number), content);
  std::memcpy(to, &crc, checksum_size);
  std::copy_n(content.data(), content.size(), to + checksum_size);
}

/// @returns The content; empty if the table has no such chunk.
bytes_view find_chunk(const transaction& txn, lmdb::table in, uint64_t number) {
  lmdb::cursor at{txn, in};
  return at.find(number) ? decode_chunk(number, at.value()) : bytes_view{};
}

// -- files of earlier releases ------------------------------------------------

/// The first release, b33bb28, wrote no record `whole`. 35a3175 kept what that
/// release cannot load in a table `rest`: the end of one chunk, and all chunks
/// after it. In such a file, `head` describes only the table `chunks`.
/// @param head As in the record `head`; becomes that of the whole content.
/// @returns The table `rest`, if there is one.
std::optional<lmdb::table> open_rest(transaction& txn, snapshot_head& head) {
  auto size_before = head.size;
  auto whole = txn.get(txn.main_table(), whole_key);
  head.is_of_first_release = !whole;
  if (whole) {
    auto body = unseal<whole_body>(whole_key, *whole).body;
    head.size = body.size;
    head.checksum = static_cast<uint32_t>(body.checksum);
  }
  auto rest = txn.open_table("rest", false);
  auto first = head.size > size_before ? size_before / snapshot_chunk_bytes
                                       : head.chunks();
  if ((rest ? txn.size(*rest) : 0) != head.chunks() - first)
    throw damage("it is incomplete");
  return rest;
}

/// A file of 0.3.0 or earlier names no cluster. But until the members change, it has the
/// random incarnations with which its cluster began. Later members prove nothing, since all
/// may have been replaced, and the groups of a catalog begin with members of their own.
bool has_other_founders(const snapshot_record& x,
                        const configuration& initial) {
  if (!x.head.members || x.head.members_index
      || x.group > in_catalog::own_group)
    return false;
  auto& members = x.head.members->members;
  return !members.empty()
         && std::ranges::none_of(members, [&](const member& y) {
              return y.incarnation != absent_incarnation
                     && std::ranges::count(initial.members, y.incarnation,
                                           &member::incarnation)
                          > 0;
            });
}

// -- opening ------------------------------------------------------------------

lmdb::environment open_environment(const std::string& path, unsigned flags,
                                   size_t map_size) {
  flags |= MDB_NOSUBDIR | MDB_NOLOCK | MDB_NOTLS;
  return lmdb::environment::open(
    path, {.flags = flags, .map_size = map_size, .max_tables = 2});
}

[[noreturn]] void refuse_page(const storage_error& why) {
  throw storage_error{why};
}

/// Verifies the file before LMDB opens it, if there is one.
lmdb::environment open_unfinished(const std::string& path, uint64_t limit) {
  if (std::filesystem::exists(path)) {
    auto data = file::open(path, O_RDWR);
    // The page cache may still show data that the kernel failed to write back.
    data.flush();
    data.drop_cache();
    lmdb_pages{std::move(data), refuse_page}.check_all();
  }
  // For the checksums, and for the pages that lead to the content.
  auto overhead = limit / 16 + (16 << 20);
  return open_environment(path, MDB_NOSYNC, limit + overhead);
}

} // namespace

bytes_view decode_chunk(uint64_t number, bytes_view record) {
  if (record.size() < checksum_size)
    throw damage(fmt::format("chunk {} is too short", number));
  auto content = record.subspan(checksum_size);
  auto crc = crc32c(static_cast<uint32_t>(number), content);
  if (crc != read_as<uint64_t>(record) || number > UINT32_MAX)
    throw damage(fmt::format("chunk {} fails its checksum", number));
  return content;
}

snapshot_record decode_snapshot_record(
  const std::function<std::optional<bytes_view>(std::string_view)>& find,
  const configuration_codec& codec) {
  auto found = find(head_key);
  if (!found)
    throw damage("it has no head record");
  auto [body, tail] = unseal<head_body>(head_key, *found);
  if (body.version < format_without_ledger
      || body.version > format_of_checkpoint)
    throw unusable(fmt::format(
      "it has format {}, but this version supports only formats up to {}",
      body.version, format_of_checkpoint));
  snapshot_head head;
  head.is_checkpoint = body.version == format_of_checkpoint;
  head.last = {term_t{body.term}, index_t{body.index}};
  head.members_index = index_t{body.members_index};
  head.size = body.size;
  head.checksum = static_cast<uint32_t>(body.checksum);
  if (auto time = find(time_key))
    head.time = wall_time{timespan{unseal<int64_t>(time_key, *time).body}};
  if (body.version != format_without_ledger) {
    auto ledger = find(ledger_key);
    if (!ledger)
      throw damage("it has no record for its ledger");
    head.ledger_size = unseal<uint64_t>(ledger_key, *ledger).body;
  }
  auto members = tail.empty() ? configuration_ptr{} : codec.decode(tail);
  if (!members)
    throw damage("its configuration cannot be read: " + members.error().text);
  head.members = std::move(*members);
  auto cluster = find(cluster_key);
  return {group_id{body.group}, std::move(head), body.is_complete != 0,
          cluster ? unseal<cluster_id>(cluster_key, *cluster).body
                  : cluster_id{}};
}

bool is_foreign(const snapshot_record& x, const identity& owner) {
  if (!owner.id)
    return false;
  // A member stores its cluster before its first snapshot, and never changes it.
  if (x.cluster)
    return x.cluster != owner.cluster;
  return owner.initial && has_other_founders(x, *owner.initial);
}

void refuse_foreign(const std::string& path, const snapshot_record& x,
                    const identity& owner) {
  if (!is_foreign(x, owner))
    return;
  throw unusable(fmt::format(
    "{} is a snapshot of another cluster{}: this member belongs to {}. Move "
    "that "
    "file out of the directory. If it has replaced the member's own snapshot, "
    "put that back, or else repair or recover the directory",
    path, x.cluster ? " (" + to_string(x.cluster) + ")" : "",
    owner.cluster ? "cluster " + to_string(owner.cluster) : "none yet"));
}

failure bad_snapshot(const std::string& path, const std::string& problem) {
  return {.code = errc::storage_failed,
          .text = fmt::format(
            "the snapshot {} is damaged: {}. Nothing was changed. If "
            "other members have this group, move the data directory "
            "away and restart this member with an empty one",
            path, problem),
          .cause = failure_cause::damage};
}

// -- snapshot_file ------------------------------------------------------------

snapshot_file::snapshot_file(const std::string& path,
                             const configuration_codec& codec)
  : path_(path),
    data_(file::open(path, O_RDONLY)) {
  lmdb_pages pages{file::open(path, O_RDONLY), refuse_page};
  pages.check_tables(false);
  commit_ = pages.meta();
  auto env = open_environment(path, MDB_RDONLY, data_.size());
  transaction txn{env, transaction::access::read};
  record_ = read_record(txn, codec);
  auto chunks = txn.open_table(chunk_table, false);
  if (!record_.is_complete || !chunks
      || txn.size(*chunks) != record_.head.chunks())
    throw damage("it is incomplete");
  tables_.push_back(pages.find(chunk_table).value());
  if (open_rest(txn, record_.head))
    tables_.push_back(pages.find("rest").value());
}

std::optional<timespan> snapshot_file::age() const {
  std::error_code code;
  auto written = std::filesystem::last_write_time(path_, code);
  if (code)
    return std::nullopt;
  auto age = std::filesystem::file_time_type::clock::now() - written;
  return std::max(timespan{}, std::chrono::duration_cast<timespan>(age));
}

result_of<bytes> snapshot_file::read(uint64_t number) const {
  CAF_RAFT_ASSERT(number < head().chunks());
  try {
    lmdb_pages pages{data_, commit_.trees[0].page_size, commit_, refuse_page};
    bytes content;
    auto take = [&](bytes_view key, bytes_view value) {
      if (read_as<uint64_t>(key) == number)
        append_bytes(content, decode_chunk(number, value));
      pages.stop();
    };
    for (auto& table : tables_)
      pages.read_table(table, take, {number});
    if (content.size() != head().size_of_chunk(number))
      throw damage(fmt::format("chunk {} is missing", number));
    return content;
  } catch (const std::exception& x) {
    return bad_snapshot(path_, x.what());
  }
}

void snapshot_file::copy_to(const std::string& path) const {
  auto to = file::open(path, O_WRONLY | O_CREAT | O_TRUNC);
  auto size = data_.size();
  // Fail before the copy has filled the disk.
  if (std::filesystem::space(path).available < size)
    throw storage_error::from_errno(ENOSPC, "cannot write to " + path);
  bytes piece(removals::slice);
  for (uint64_t offset = 0; offset < size; offset += piece.size()) {
    to.write_at(offset, std::span{piece}.first(data_.read_at(offset, piece)));
    to.flush();
  }
}

// -- unfinished_snapshot ------------------------------------------------------

unfinished_snapshot::unfinished_snapshot(const std::string& path,
                                         const snapshot_record& of,
                                         uint64_t limit,
                                         const configuration_codec& codec)
  : env_(open_unfinished(path, limit)),
    data_(file::open(path, O_RDWR)),
    codec_(codec),
    record_(of) {
  write([&](transaction& txn) {
    if (txn.size(txn.main_table()) > 0) {
      auto found = read_record(txn, codec_);
      if (found.group != of.group || !found.head.is_same(of.head))
        throw damage("it is another one");
    }
    put_record(txn, of, codec_);
    chunks_ = txn.open_table(chunk_table, true).value();
    recount(txn);
  });
  if (stored().size > limit)
    throw damage("it has too many chunks");
}

void unfinished_snapshot::add(bytes_view chunk) {
  auto number = stored().chunks();
  write([&](transaction& txn) { append_chunk({txn, chunks_}, number, chunk); });
  // The new pages go to the disk before the next chunk comes. Flushing all of
  // them at the end would block the log's disk for as long as that takes; even
  // four chunks at once delay the log.
  constexpr auto flags = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE
                         | SYNC_FILE_RANGE_WAIT_AFTER;
  if (sync_file_range(data_.descriptor(), 0, 0, flags) != 0
      && (errno == EIO || errno == ENOSPC))
    throw storage_error::from_errno(errno, "cannot write " + data_.path())
      .as(errc::storage_failed);
  // Few snapshots are ever read. So the next chunks get the memory of the earlier ones,
  // instead of pushing others' data out of the page cache.
  constexpr uint64_t cached_chunks = 8;
  if (number > 0 && number % cached_chunks == 0)
    posix_fadvise(data_.descriptor(), 0,
                  static_cast<off_t>((number - 1) * snapshot_chunk_bytes),
                  POSIX_FADV_DONTNEED);
  count(chunk);
}

std::string unfinished_snapshot::complete() {
  record_.is_complete = true;
  write([&](transaction& txn) { put_record(txn, record_, codec_); });
  // LMDB counts pages as used that it never wrote.
  data_.extend_to(env_.used());
  try {
    env_.sync();
    if (fsync(data_.descriptor()) != 0)
      throw storage_error::from_errno(errno, "cannot flush " + data_.path());
  } catch (const storage_error& x) {
    // A full disk counts as a failure, too: it is unknown what was lost.
    throw x.as(errc::storage_failed);
  }
  env_ = {};
  return data_.path();
}

template <class F>
void unfinished_snapshot::write(F f) {
  try {
    transaction txn{env_, transaction::access::write};
    f(txn);
    txn.commit();
  } catch (const storage_error& x) {
    // LMDB reports a write that was cut short for lack of space as EIO. ext4 cuts it
    // short while some pages are still free.
    constexpr size_t needed = 2 * snapshot_chunk_bytes;
    if (x.code() == EIO && env_.is_alive()
        && data_.write_zeros(data_.size(), needed) < needed)
      throw x.as_full_disk();
    throw;
  }
}

void unfinished_snapshot::count(bytes_view chunk) {
  record_.head.size += chunk.size();
  record_.head.checksum = crc32c(record_.head.checksum, chunk);
}

/// Counts the chunks up to the first one that is missing or damaged, and removes
/// the others.
void unfinished_snapshot::recount(const transaction& txn) {
  record_.head.size = 0;
  record_.head.checksum = 0;
  try {
    // A missing chunk is empty, and adds nothing.
    for (uint64_t number = 0; number == stored().chunks(); ++number)
      count(find_chunk(txn, chunks_, number));
  } catch (const storage_error&) {
    // The valid part ends before this chunk.
  }
  lmdb::cursor at{txn, chunks_};
  while (at.move(MDB_LAST) && at.number() >= stored().chunks())
    at.erase();
}

file removals::hold(const std::string& path) {
  try {
    return file::open(path, O_RDWR);
  } catch (const storage_error&) {
    return {};
  }
}

void removals::remove(const std::string& path) {
  auto open = hold(path);
  std::error_code code;
  std::filesystem::remove(path, code);
  check_code(code, "cannot remove " + path);
  take_over(std::move(open));
}

void removals::take_over(file removed, std::weak_ptr<const void> reader) {
  if (removed.descriptor() >= 0)
    files_.emplace_back(std::move(removed), std::move(reader));
}

bool removals::free_some() {
  auto is_unused = [](auto& x) { return x.second.expired(); };
  auto next = std::ranges::find_if(files_, is_unused);
  if (next == files_.end())
    return false;
  auto& x = next->first;
  try {
    auto size = x.size();
    auto rest = size - std::min(size, slice);
    if (rest > 0 && !x.has_a_name()) {
      x.shrink_to(rest);
      x.flush();
      return true;
    }
  } catch (const storage_error&) {
    // Closing the file frees the rest at once.
  }
  files_.erase(next);
  return std::ranges::any_of(files_, is_unused);
}

} // namespace caf::raft::storage
