#include "caf/raft/storage/lmdb_store.hpp"

#include "caf/raft/storage/lmdb_pages.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <filesystem>

namespace caf::raft::storage {

namespace fs = std::filesystem;

using lmdb::transaction;

namespace {

/// How much space a commit may need besides its records: for copies of the
/// pages that lead to its changes, until no reader holds the old ones.
constexpr size_t least_overhead = 1 << 20;
constexpr size_t overhead_per_group = 64 << 10;

/// What LMDB's list of free pages takes for each page.
constexpr size_t bytes_per_free_page = sizeof(uint64_t);

/// In the worst case, records just larger than half a page or than a page, LMDB
/// uses little more than every second byte: so many of 32.
constexpr size_t usable_of_reserved = 15;

/// The same for pages that were freed: their list takes pages, too.
constexpr size_t usable_of_freed = 14;

/// How much space is reserved at a time: little enough not to delay the next
/// commit noticeably.
constexpr size_t reserve_step = 1 << 20;

/// Returns what remains of `space` without `part`; at least zero.
constexpr uint64_t without(uint64_t space, uint64_t part) {
  return space - std::min(space, part);
}

lmdb::environment open_lmdb(const std::string& path, const store_settings& xs) {
  prepare_lock_file(path);
  // The limit does not include the main table.
  return lmdb::environment::open(path, {.flags = MDB_NOTLS | MDB_NOMETASYNC,
                                        .map_size = xs.map_size,
                                        .max_tables = xs.max_groups});
}

/// Creates a log under another name first, so that a directory with the final
/// name is always complete.
void create_log(const std::string& path, const store_settings& settings) {
  auto aside = path + ".new";
  std::error_code code;
  fs::remove_all(aside, code);
  if (!code)
    fs::create_directory(aside, code);
  check_code(code, "cannot create " + aside);
  overwrite_in_place(file::open(aside, O_RDONLY | O_DIRECTORY));
  {
    auto env = open_lmdb(aside, settings);
    transaction txn{env, transaction::access::write};
    auto main = txn.main_table();
    identity owner{settings.id, settings.incarnation, cluster_id{}, nullptr};
    txn.put(main, format_key, seal(format_key, format_without_journal));
    txn.put(main, identity_key, encode_identity(owner, settings.codec));
    txn.put(main, commit_key, seal(commit_key, txn.id()));
    txn.commit();
    env.sync();
  }
  sync_directory(aside);
  give_name(aside, path);
}

} // namespace

// -- opening ------------------------------------------------------------------

lmdb_store::lmdb_store(const store_settings& settings)
  : settings_(settings),
    dir_(directory::open(settings.directory)) {
  auto path = dir_.path() + "/log";
  if (!fs::exists(path))
    create_log(path, settings_);
  // Everything is flushed before it is read: an earlier process may have died
  // before it did that.
  sync_directory(path);
  dir_.make_durable();
  data_ = file::open(path + "/data.mdb", O_RDWR);
  data_.flush();
  // The page cache may still show data that the kernel failed to write back.
  data_.drop_cache();
  check_meta_pages(data_);
  env_ = open_lmdb(path, settings_);
  env_.check_readers();
  transaction txn{env_, transaction::access::read};
  main_ = txn.main_table();
  load_identity(txn);
  load_groups(txn);
  txn.commit();
  env_.sync();
  // A crash may have left a hole where zeros should be. Blocks that were never
  // written count as one, too: reserving them again costs nothing.
  reserved_end_ = data_.first_hole(used());
  file_size_ = data_.size();
}

void lmdb_store::load_identity(const transaction& txn) {
  auto required = [&](std::string_view key) {
    if (auto result = txn.get(main_, key))
      return *result;
    throw damage(fmt::format("the record {} is missing", key));
  };
  auto version = decode_format(required(format_key));
  if (auto mark = txn.get(main_, journal_key))
    mark_ = unseal<journal_mark>(journal_key, *mark).body;
  if (mark_.has_value() != (version > format_without_journal))
    throw damage(
      "it is damaged: its format and its journal record contradict each other");
  owner_ = decode_identity(required(identity_key), settings_.codec);
  if (owner_.id != settings_.id)
    throw damage(fmt::format("it belongs to server {}, not to {}. Correct the "
                             "id, or, if that data is not needed, empty the "
                             "directory",
                             owner_.id.value, settings_.id.value));
  auto writer = unseal<uint64_t>(commit_key, required(commit_key)).body;
  if (writer != txn.id())
    throw damage(fmt::format("it is damaged: LMDB opened commit {}, but its "
                             "records are those of commit {}",
                             txn.id(), writer));
}

void lmdb_store::load_groups(transaction& txn) {
  constexpr size_t parts_of_a_group = 3;
  size_t records = 0;
  size_t parts = 0;
  lmdb::cursor at{txn, main_};
  for (auto more = at.move(MDB_FIRST); more;
       more = at.move(MDB_NEXT), ++records) {
    auto key = as_text(at.key());
    if (auto group = group_of(base_prefix, key)) {
      groups_[*group].base = decode_base(key, at.value(), settings_.codec);
    } else if (auto group = group_of(log_prefix, key)) {
      auto table = *txn.open_table(std::string{key}, false);
      groups_[*group].entries = table;
      groups_[*group].pages = txn.pages(table);
    } else if (auto group = group_of(state_prefix, key)) {
      groups_[*group].id = *group;
      groups_[*group].state = unseal<group_state>(key, at.value()).body;
    } else if (key == format_key || key == identity_key || key == commit_key
               || key == journal_key) {
      continue;
    } else {
      throw damage("it has an unknown record");
    }
    ++parts;
  }
  // Keys are unique, so these counts show that each group has all its records.
  if (records != txn.size(main_) || parts != parts_of_a_group * groups_.size())
    throw damage("it is damaged: records are missing");
}

// -- writing ------------------------------------------------------------------

template <class F>
void lmdb_store::write(size_t bytes, F f) {
  try {
    // LMDB counts pages as used that it never wrote, and a file that ends before
    // its last page looks truncated. So add a hole: twice what a worst case needs.
    auto end = std::min(limit(), used() + least_overhead + 4 * uint64_t{bytes});
    if (end > file_size_) {
      data_.extend_to(end);
      file_size_ = end;
    }
    transaction txn{env_, transaction::access::write};
    f(txn);
    txn.put(main_, commit_key, seal(commit_key, txn.id()));
    txn.commit();
    is_synced_ = false;
  } catch (const storage_error& x) {
    throw x.as(is_merely_full(x) ? errc::no_space : errc::storage_failed);
  }
}

bool lmdb_store::is_merely_full(const storage_error& why) {
  constexpr size_t one_page = 4096;
  try {
    // If a flush failed, the kernel reports that to our own descriptor, too.
    data_.flush();
    if (!env_.is_alive())
      return false;
    // LMDB reports a write that was cut short for lack of space as EIO.
    return why.why().code == errc::no_space
           || (why.code() == EIO && !reserve(one_page));
  } catch (const storage_error&) {
    return false;
  }
}

void lmdb_store::bootstrap(cluster_id cluster, configuration_ptr initial) {
  identity next{owner_.id, owner_.incarnation, cluster, std::move(initial)};
  auto record = encode_identity(next, settings_.codec);
  write(record.size(),
        [&](transaction& txn) { txn.put(main_, identity_key, record); });
  owner_ = std::move(next);
}

void lmdb_store::commit(std::span<const log_write> batch,
                        const std::optional<journal_mark>& mark) {
  // Copies, since the transaction may fail.
  std::map<group_id, group_log> changed;
  auto bytes = appended_bytes(batch);
  for (auto& x : batch) {
    auto i = groups_.find(x.group);
    if (i == groups_.end()) {
      changed[x.group].id = x.group;
      continue;
    }
    changed.try_emplace(x.group, i->second);
    if (x.base)
      bytes += i->second.pages * bytes_per_free_page;
  }
  write(bytes + changed.size() * overhead_per_group, [&](transaction& txn) {
    for (auto& x : batch)
      store(txn, changed[x.group], x);
    for (auto& [group, log] : changed) {
      auto key = key_of(state_prefix, group);
      txn.put(main_, key, seal(key, log.state));
      log.pages = txn.pages(log.entries);
    }
    if (mark && !mark_)
      txn.put(main_, format_key, seal(format_key, format_version));
    if (mark)
      txn.put(main_, journal_key, seal(journal_key, *mark));
  });
  if (mark)
    mark_ = mark;
  std::lock_guard guard{groups_mutex_};
  for (auto& [group, log] : changed)
    groups_.insert_or_assign(group, std::move(log));
}

void lmdb_store::store(transaction& txn, group_log& log, const log_write& x) {
  auto store_base = [&] {
    auto key = key_of(base_prefix, log.id);
    txn.put(main_, key, encode_base(key, log.base, settings_.codec));
  };
  if (log.entries == 0) {
    log.entries = *txn.open_table(key_of(log_prefix, log.id), true);
    store_base();
  }
  if (x.state)
    log.state.promise = *x.state;
  if (x.base) {
    begin_after(txn, log, *x.base);
    store_base();
  }
  if (x.truncate_from)
    truncate(txn, log, x.truncate_from);
  append(txn, log, x.append);
}

void lmdb_store::sync() {
  try {
    if (!is_synced_)
      env_.sync();
    is_synced_ = true;
  } catch (const storage_error& x) {
    // A full disk counts as a failure, too: it is unknown what was lost.
    throw x.as(errc::storage_failed);
  }
}

// -- reading ------------------------------------------------------------------

recovered_log lmdb_store::recover(group_id group,
                                  size_t max_recent_bytes) const {
  auto i = groups_.find(group);
  if (i == groups_.end())
    return {};
  transaction txn{env_, transaction::access::read};
  return recover_log(txn, i->second, max_recent_bytes, settings_.codec);
}

entries lmdb_store::read(std::optional<transaction>& txn, group_id group,
                         index_t first, index_t last, size_t max_bytes) const {
  // First the table: a transaction knows only those that are older.
  auto table = table_of(group);
  if (txn)
    txn->renew();
  else
    txn.emplace(env_, transaction::access::read);
  return copy_entries(*txn, group, table, first, last, max_bytes,
                      settings_.codec);
}

lmdb::table lmdb_store::table_of(group_id group) const {
  std::lock_guard guard{groups_mutex_};
  if (auto i = groups_.find(group); i != groups_.end())
    return i->second.entries;
  throw storage_error{
    {errc::compacted, "group " + to_string(group) + " has no log here"}};
}

// -- space --------------------------------------------------------------------

size_t appended_bytes(std::span<const log_write> batch) {
  size_t result = 0;
  for (auto& x : batch)
    result += size_in_bytes(x.append);
  return result;
}

size_t space_for_records(size_t reserved) {
  return without(reserved, least_overhead) / 32 * usable_of_reserved;
}

size_t lmdb_store::free_space() const {
  auto info = env_.info();
  auto free_pages = info.last_page + 1;
  for (auto& [id, log] : groups_)
    free_pages -= log.pages;
  auto overhead = least_overhead + groups_.size() * overhead_per_group;
  auto freed = without(free_pages * info.page_size, overhead);
  return contiguous_space() + freed / 32 * usable_of_freed;
}

size_t lmdb_store::contiguous_space() const {
  auto for_groups = groups_.size() * overhead_per_group;
  return space_for_records(without(reserved(), for_groups));
}

bool lmdb_store::reclaim_space() {
  auto wanted = settings_.reserve_bytes + groups_.size() * overhead_per_group;
  if (settings_.reserve_bytes == 0 || reserved() >= wanted)
    return true;
  // Before the file grows: a reader whose process died may be all that keeps
  // free pages from being reused.
  env_.check_readers();
  auto most = settings_.max_log_bytes ? settings_.max_log_bytes() : UINT64_MAX;
  auto left = without(std::min(limit(), most), used() + reserved());
  return left == 0 || !reserve(std::min<uint64_t>(reserve_step, left))
         || reserved() >= wanted;
}

uint64_t lmdb_store::used() const {
  auto info = env_.info();
  return (info.last_page + 1) * info.page_size;
}

size_t lmdb_store::reserved() const {
  return without(reserved_end_, used());
}

uint64_t lmdb_store::limit() const {
  // The last tenth of the map is kept for transactions that free space.
  return settings_.map_size / 10 * 9;
}

bool lmdb_store::reserve(size_t bytes) {
  auto begin = std::max(reserved_end_, used());
  // With zeros each byte is written twice. Without them, a later flush has to
  // record that the blocks are in use. Behind a journal only new groups and
  // large or rare writes wait for flushes.
  auto added = settings_.journal_bytes > 0 ? data_.reserve(begin, bytes)
                                           : data_.write_zeros(begin, bytes);
  reserved_end_ = begin + added;
  file_size_ = std::max(file_size_, reserved_end_);
  return added == bytes;
}

} // namespace caf::raft::storage
