#include "caf/raft/storage/group_log.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/storage/record_packs.hpp"
#include "caf/raft/storage/storage_error.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

namespace caf::raft::storage {

namespace {

/// How many bytes to read at once when a log is recovered. The entries of one
/// read share memory, which stays as long as one of them is in use.
constexpr size_t recent_chunk = 256 << 10;

/// Reports a damaged log and says what to do about it.
storage_error bad_log(group_id group, const std::string& problem) {
  return damage("the log of group " + to_string(group)
                + " is damaged: " + problem
                + ". Nothing was changed. If other members have this log,"
                  " move the data directory away and restart this member"
                  " with an empty one");
}

storage_error missing(group_id group, index_t index) {
  return bad_log(group, "entry " + to_string(index) + " is missing");
}

/// Explains why `first` is not in the log.
storage_error not_there(group_id group, record_cursor& log, index_t first) {
  auto where = std::string{"the log is empty"};
  if (log.move(MDB_FIRST)) {
    auto begin = log.number();
    if (!log.move(MDB_LAST)
        || (begin <= first.value && first.value <= log.number()))
      return missing(group, first);
    where = fmt::format("the log has entries {} to {}", begin, log.number());
  }
  return not_available(group, first, where);
}

constexpr size_t padded(size_t n) {
  return (n + 7) & ~size_t{7};
}

/// Verifies a record.
/// @param owner Keeps the record in memory; null if the entry is only looked at.
entry parse(group_id group, index_t index, bytes_view record,
            std::shared_ptr<const void> owner = nullptr) {
  auto result = entry::parse(index, record, std::move(owner));
  if (!result)
    throw bad_log(group, result.error().text);
  return std::move(*result);
}

/// Checks whether the log has exactly this entry.
/// @pre `id` is between the base and the last entry.
bool has_entry(const lmdb::transaction& txn, const group_log& log,
               const entry_id& id) {
  record_cursor at{txn, log.entries};
  if (!at.find(id.index.value))
    throw missing(log.id, id.index);
  return parse(log.id, id.index, at.value()).id() == id;
}

/// A damaged record does not tell which checksum to take out of the sum.
void correct_sum(record_cursor& at, group_log& log) {
  if (!at.has_erased_damage())
    return;
  log.state.sum = 0;
  for (auto more = at.move(MDB_FIRST); more; more = at.move(MDB_NEXT))
    log.state.sum ^= checksum_of(at.value());
}

/// Also removes damaged entries, which a snapshot has replaced.
/// @pre The log has entries after `last`.
void remove_up_to(lmdb::transaction& txn, group_log& log, index_t last) {
  record_cursor at{txn, log.entries};
  while (at.move(MDB_FIRST) && at.number() <= last.value)
    at.erase_within_pack(index_t{}, last, log.state.sum);
  if (!at.move(MDB_FIRST) || at.number() != last.value + 1)
    throw missing(log.id, last + 1);
  correct_sum(at, log);
}

} // namespace

entry parse_entry(group_id group, index_t index, bytes_view record,
                  const configuration_codec& codec,
                  std::shared_ptr<const void> owner) {
  auto result = parse(group, index, record, std::move(owner));
  if (result.kind() != entry_kind::configuration)
    return result;
  auto value = codec.decode(result.payload());
  if (!value)
    throw bad_log(group, "the configuration at index " + to_string(index)
                           + " cannot be read: " + value.error().text);
  result.attach(std::move(*value));
  return result;
}

failure not_available(group_id group, index_t index,
                      const std::string& reason) {
  return {errc::compacted,
          fmt::format("entry {} of group {} is not available: {}", index.value,
                      group.value, reason)};
}

void begin_after(lmdb::transaction& txn, group_log& log, const log_base& base) {
  if (base.id == log.base.id)
    return;
  CAF_RAFT_ASSERT(base.id.index > log.base.id.index);
  if (base.id.index < log.state.last.index && has_entry(txn, log, base.id)) {
    remove_up_to(txn, log, base.id.index);
  } else {
    txn.clear(log.entries);
    log.state.last = base.id;
    log.state.sum = 0;
  }
  log.base = base;
}

void truncate(lmdb::transaction& txn, group_log& log, index_t from) {
  CAF_RAFT_ASSERT(from > log.base.id.index);
  if (from > log.state.last.index)
    return;
  record_cursor at{txn, log.entries};
  auto last = log.state.last.index;
  while (at.move(MDB_LAST) && at.number() >= from.value
         && at.number() <= last.value)
    last = last - at.erase_within_pack(from, last, log.state.sum);
  // The damaged end of a pack counts as one record, however many it had.
  if (last >= from && !at.has_erased_damage())
    throw missing(log.id, last);
  last = from - 1;
  correct_sum(at, log);
  log.state.last = log.base.id;
  if (last > log.base.id.index) {
    if (!at.move(MDB_LAST) || at.number() != last.value)
      throw missing(log.id, last);
    log.state.last = parse(log.id, last, at.value()).id();
  }
}

void append(lmdb::transaction& txn, group_log& log, std::span<const entry> xs,
            bool packs) {
  if (xs.empty())
    return;
  lmdb::cursor at{txn, log.entries};
  while (!xs.empty()) {
    auto pack = xs.first(packs ? next_pack(xs) : 1);
    size_t size = 0;
    for (auto& x : pack)
      size += x.record().size();
    auto* to = at.append_blank(pack.front().index().value, size);
    for (auto& x : pack) {
      CAF_RAFT_ASSERT(x.index() == log.state.last.index + 1);
      to = std::copy_n(x.record().data(), x.record().size(), to);
      log.state.sum ^= checksum_of(x.record());
      log.state.last = x.id();
    }
    xs = xs.subspan(pack.size());
  }
}

entries copy_entries(const lmdb::environment& env, group_id group,
                     lmdb::section from, index_t first, index_t last,
                     size_t max_bytes, const configuration_codec& codec) {
  lmdb::transaction txn{env, lmdb::transaction::access::read};
  record_cursor at{txn, from};
  if (!at.find(first.value))
    throw not_there(group, at, first);
  std::vector<bytes_view> records;
  size_t total = 0;
  auto index = first;
  do {
    if (at.number() != index.value)
      throw missing(group, index);
    if (index != first && total + at.value().size() > max_bytes)
      break;
    records.push_back(at.value());
    total += padded(at.value().size());
  } while (++index < last && at.move(MDB_NEXT));
  auto memory = std::make_shared_for_overwrite<std::byte[]>(total);
  auto* to = memory.get();
  for (auto& record : records) {
    std::copy_n(record.data(), record.size(), to);
    record = {to, record.size()};
    to += padded(record.size());
  }
  // LMDB cannot reuse pages that a reader holds, and verifying takes a while.
  txn.commit();
  entries result;
  result.reserve(records.size());
  for (auto& record : records)
    result.push_back(
      parse_entry(group, first + result.size(), record, codec, memory));
  return result;
}

recovered_log recover_log(const lmdb::environment& env, const group_log& log,
                          size_t max_recent_bytes,
                          const configuration_codec& codec) {
  lmdb::transaction txn{env, lmdb::transaction::access::read};
  recovered_log result;
  result.state = log.state.promise;
  result.base = log.base.id;
  result.base_configuration = log.base.members;
  result.base_configuration_index = log.base.members_index;
  auto last = log.base.id;
  uint32_t sum = 0;
  size_t packs = 0;
  record_cursor at{txn, log.entries};
  for (auto more = at.move(MDB_FIRST); more; more = at.move(MDB_NEXT)) {
    if (at.number() != last.index.value + 1)
      throw missing(log.id, last.index + 1);
    auto x = parse_entry(log.id, last.index + 1, at.value(), codec);
    if (x.term() < last.term || x.term() == term_t{})
      throw bad_log(log.id, "entry " + to_string(x.index())
                              + " has an older term than the entry before it");
    result.add(x);
    packs += at.begins_pack() ? 1 : 0;
    sum ^= checksum_of(x.record());
    last = x.id();
  }
  if (last != log.state.last
      || (log.entries.number == 0 && packs != txn.size(log.entries.handle)))
    throw bad_log(log.id, "it ends with " + to_string(last) + " instead of "
                            + to_string(log.state.last));
  if (sum != log.state.sum)
    throw bad_log(log.id, "its checksum is wrong: it contains an entry that"
                          " was replaced before");
  result.last_index = last.index;
  auto end = last.index + 1;
  auto next = end;
  size_t total = 0;
  for (auto more = at.move(MDB_LAST); more;
       more = at.move(MDB_PREV), next = next - 1) {
    total += at.value().size();
    if (total > max_recent_bytes)
      break;
  }
  while (next < end) {
    auto some = copy_entries(env, log.id, log.entries, next, end, recent_chunk,
                             codec);
    next = some.back().index() + 1;
    std::move(some.begin(), some.end(), std::back_inserter(result.recent));
  }
  return result;
}

} // namespace caf::raft::storage
