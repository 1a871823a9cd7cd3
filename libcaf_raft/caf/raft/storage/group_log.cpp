#include "caf/raft/storage/group_log.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/storage/storage_error.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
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
storage_error not_there(group_id group, lmdb::cursor& log, index_t first) {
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

uint32_t checksum_of(bytes_view record) {
  return record.size() < sizeof(uint32_t) ? 0 : read_as<uint32_t>(record);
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
  lmdb::cursor at{txn, log.entries};
  if (!at.find(id.index.value))
    throw missing(log.id, id.index);
  return parse(log.id, id.index, at.value()).id() == id;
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
    lmdb::cursor at{txn, log.entries};
    for (auto index = log.base.id.index + 1; index <= base.id.index; ++index) {
      if (!at.move(MDB_FIRST) || at.number() != index.value)
        throw missing(log.id, index);
      log.state.sum ^= checksum_of(at.value());
      at.erase();
    }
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
  lmdb::cursor at{txn, log.entries};
  auto last_record = [&](index_t expected) {
    if (!at.move(MDB_LAST) || at.number() != expected.value)
      throw missing(log.id, expected);
    return at.value();
  };
  auto last = log.state.last.index;
  for (; last >= from; last = last - 1) {
    log.state.sum ^= checksum_of(last_record(last));
    at.erase();
  }
  log.state.last = log.base.id;
  if (last > log.base.id.index)
    log.state.last = parse(log.id, last, last_record(last)).id();
}

void append(lmdb::transaction& txn, group_log& log, const entries& xs) {
  if (xs.empty())
    return;
  lmdb::cursor at{txn, log.entries};
  for (auto& x : xs) {
    CAF_RAFT_ASSERT(x.index() == log.state.last.index + 1);
    at.append(x.index().value, x.record());
    log.state.sum ^= checksum_of(x.record());
    log.state.last = x.id();
  }
}

entries copy_entries(const lmdb::environment& env, group_id group,
                     lmdb::section from, index_t first, index_t last,
                     size_t max_bytes, const configuration_codec& codec) {
  lmdb::transaction txn{env, lmdb::transaction::access::read};
  lmdb::cursor at{txn, from};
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
    std::memcpy(to, record.data(), record.size());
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
  lmdb::cursor at{txn, log.entries};
  for (auto more = at.move(MDB_FIRST); more; more = at.move(MDB_NEXT)) {
    if (at.number() != last.index.value + 1)
      throw missing(log.id, last.index + 1);
    auto x = parse_entry(log.id, last.index + 1, at.value(), codec);
    if (x.term() < last.term || x.term() == term_t{})
      throw bad_log(log.id, "entry " + to_string(x.index())
                              + " has an older term than the entry before it");
    result.add(x);
    sum ^= checksum_of(x.record());
    last = x.id();
  }
  auto count = last.index - log.base.id.index;
  if (last != log.state.last
      || (log.entries.number == 0 && count != txn.size(log.entries.handle)))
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
