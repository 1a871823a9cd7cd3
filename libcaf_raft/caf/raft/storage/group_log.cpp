#include "caf/raft/storage/group_log.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/storage/record_packs.hpp"
#include "caf/raft/storage/storage_error.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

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
storage_error not_there(group_id group, lmdb_pages& pages, index_t first) {
  auto base_key = key_of(base_prefix, group);
  auto state_key = key_of(state_prefix, group);
  auto base = pages.find(base_key);
  auto state = pages.find(state_key);
  if (!base && !state)
    return pages.find(commit_key)
             ? not_available(group, first, "it has no log here")
             : missing(group, first);
  auto begin = unseal<entry_id>(base_key, base.value_or(bytes{})).body.index
               + 1;
  auto last
    = unseal<group_state>(state_key, state.value_or(bytes{})).body.last.index;
  if (begin <= first && first <= last)
    return missing(group, first);
  return not_available(group, first,
                       begin > last
                         ? "the log is empty"
                         : fmt::format("the log has entries {} to {}",
                                       begin.value, last.value));
}

/// A commit whose pages are not reused while this object exists.
struct pinned_commit {
  lmdb::transaction txn;
  meta_page meta{};
};

pinned_commit pin_newest(const lmdb::environment& env, const file& data) {
  for (;;) {
    pinned_commit result{{env, lmdb::transaction::access::read}};
    data.read_at(result.txn.id() % 2 * env.page_size(),
                 std::as_writable_bytes(std::span{&result.meta, 1}));
    // The commit after the next one overwrites this meta page.
    if (env.newest_commit() == result.txn.id())
      return result;
  }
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

/// Checks whether the log has an intact entry with this index and another term.
bool contradicts(const lmdb::transaction& txn, const group_log& log,
                 const entry_id& id) {
  record_cursor at{txn, log.entries};
  if (!at.find(id.index.value))
    return false;
  auto found = entry::parse(id.index, at.value(), nullptr);
  return found && found->id() != id;
}

/// A damaged record does not tell which checksum to take out of the sum.
void correct_sum(record_cursor& at, page_guard& pages, group_log& log) {
  if (!at.has_erased_damage())
    return;
  check_entries(pages, log);
  log.state.sum = 0;
  for (auto more = at.move(MDB_FIRST); more; more = at.move(MDB_NEXT))
    log.state.sum ^= checksum_of(at.value());
}

/// Also removes damaged entries, which a snapshot has replaced. Their damage may go on
/// after `last`, and is then left to the next compaction.
void remove_up_to(lmdb::transaction& txn, page_guard& pages, group_log& log,
                  index_t last) {
  record_cursor at{txn, log.entries};
  auto doubts_all = pages.has_seen_change();
  while (at.move(MDB_FIRST) && at.number() <= last.value)
    at.erase_within_pack(index_t{}, last, log.state.sum, doubts_all);
  correct_sum(at, pages, log);
}

/// Removes all entries.
void end_with(lmdb::transaction& txn, page_guard& pages, group_log& log,
              const entry_id& base) {
  clear(txn, pages, log);
  log.state.last = base;
  log.state.sum = 0;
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

std::string table_name(const group_log& log) {
  return log.entries.number != 0 ? std::string{shared_key}
                                 : key_of(log_prefix, log.id);
}

void check_entries(page_guard& pages, const group_log& log, index_t first,
                   index_t last) {
  pages.check_entries(table_name(log), {first.value, log.entries.number},
                      {last.value, log.entries.number});
}

void clear(lmdb::transaction& txn, page_guard& pages, const group_log& log) {
  check_entries(pages, log);
  txn.clear(log.entries);
}

void begin_after(lmdb::transaction& txn, page_guard& pages, group_log& log,
                 const log_base& base) {
  if (base.id == log.base.id)
    return;
  CAF_RAFT_ASSERT(base.id.index > log.base.id.index);
  check_entries(pages, log, index_t{}, base.id.index);
  if (base.id.index < log.state.last.index && !contradicts(txn, log, base.id))
    remove_up_to(txn, pages, log, base.id.index);
  else
    end_with(txn, pages, log, base.id);
  log.base = base;
}

void truncate(lmdb::transaction& txn, page_guard& pages, group_log& log,
              index_t from) {
  CAF_RAFT_ASSERT(from > log.base.id.index);
  if (from > log.state.last.index)
    return;
  if (from == log.base.id.index + 1)
    return end_with(txn, pages, log, log.base.id);
  check_entries(pages, log, from - 1);
  auto doubts_all = pages.has_seen_change();
  record_cursor at{txn, log.entries};
  auto last = log.state.last.index;
  while (at.move(MDB_LAST) && at.number() >= from.value
         && at.number() <= last.value)
    last = last - at.erase_within_pack(from, last, log.state.sum, doubts_all);
  // The damaged end of a pack counts as one record, however many it had.
  if (last >= from && !at.has_erased_damage())
    throw missing(log.id, last);
  last = from - 1;
  correct_sum(at, pages, log);
  if (!at.move(MDB_LAST) || at.number() != last.value)
    throw missing(log.id, last);
  log.state.last = parse(log.id, last, at.value()).id();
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

entries copy_entries(const lmdb::environment& env, const file& data,
                     const group_log& log, index_t first, index_t last,
                     size_t max_bytes, const configuration_codec& codec) {
  auto pin = pin_newest(env, data);
  // Damage beside the wanted entries does not count.
  std::optional<storage_error> problem;
  lmdb_pages pages{data, env.page_size(), pin.meta, [&](auto& why) {
                     if (why.code() != 0)
                       throw storage_error{why};
                     if (!problem)
                       problem = bad_log(log.id, why.what());
                   }};
  auto memory = std::make_shared<bytes>();
  std::vector<size_t> sizes;
  auto is_enough = false;
  auto take = [&](bytes_view key, bytes_view pack) {
    index_t index{read_as<uint64_t>(key)};
    if (index > first + sizes.size())
      return pages.stop();
    for (auto record : records_of(index, pack)) {
      if (std::exchange(index, index + 1) != first + sizes.size())
        continue;
      is_enough = !sizes.empty() && memory->size() + record.size() > max_bytes;
      if (!is_enough) {
        append_bytes(*memory, record);
        memory->resize(padded(memory->size()));
        sizes.push_back(record.size());
      }
      is_enough = is_enough || index >= last || memory->size() >= max_bytes;
      if (is_enough)
        return pages.stop();
    }
  };
  if (auto table = pages.find(table_name(log)))
    pages.read_table(*table, take, {first.value, log.entries.number});
  if (!is_enough) {
    auto why = not_there(log.id, pages, first + sizes.size());
    auto is_damage = why.why().cause == failure_cause::damage;
    if (is_damage || sizes.empty())
      throw is_damage ? problem.value_or(why) : why;
  }
  // LMDB cannot reuse pages that a reader holds, and verifying takes a while.
  pin.txn.commit();
  memory->shrink_to_fit();
  entries result;
  result.reserve(sizes.size());
  bytes_view rest = *memory;
  for (auto size : sizes) {
    result.push_back(parse_entry(log.id, first + result.size(),
                                 rest.first(size), codec, memory));
    rest = rest.subspan(padded(size));
  }
  return result;
}

recovered_log recover_log(const lmdb::environment& env, const file& data,
                          const group_log& log, size_t max_recent_bytes,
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
    auto some = copy_entries(env, data, log, next, end, recent_chunk, codec);
    next = some.back().index() + 1;
    std::move(some.begin(), some.end(), std::back_inserter(result.recent));
  }
  return result;
}

} // namespace caf::raft::storage
