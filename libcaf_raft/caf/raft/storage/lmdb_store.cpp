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
constexpr size_t overhead_per_table = 48 << 10;
constexpr size_t overhead_per_group = 16 << 10;

/// In the shared table, LMDB splits a page that has entries of two groups in the
/// middle. In the worst case that leaves four entries in each page.
constexpr size_t slack_per_entry = 512;

/// LMDB's list of free pages takes one byte for so many bytes of pages.
constexpr size_t freed_per_list_byte = 4096 / sizeof(uint64_t);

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

/// Returns how much reserved space certainly takes so many bytes of records.
constexpr size_t reserve_for(size_t bytes) {
  return (bytes / usable_of_reserved + 1) * 32;
}

/// @param tables How many it has, besides the main table.
lmdb::environment open_lmdb(const std::string& path, const store_settings& xs,
                            unsigned tables = 0) {
  prepare_lock_file(path);
  // The shared table needs a handle, too, and a search for a table a free one.
  auto handles = std::max(tables, xs.own_tables) + 2;
  return lmdb::environment::open(path, {.flags = MDB_NOTLS | MDB_NOMETASYNC,
                                        .map_size = xs.map_size,
                                        .max_tables = handles});
}

lmdb::table open_shared(transaction& txn) {
  return *txn.open_table(std::string{shared_key}, true, MDB_REVERSEKEY);
}

size_t bytes_of(const transaction& txn, const std::set<lmdb::table>& tables) {
  size_t result = 0;
  for (auto x : tables)
    result += txn.bytes_of(x);
  return result;
}

/// Creates a log under another name first, so that a directory with the final
/// name is always complete.
void create_log(const std::string& path, const store_settings& settings) {
  auto aside = path + ".new";
  fs::remove_all(aside);
  std::error_code code;
  fs::create_directory(aside, code);
  check_code(code, "cannot create " + aside);
  overwrite_in_place(file::open(aside, O_RDONLY | O_DIRECTORY));
  try {
    auto env = open_lmdb(aside, settings);
    transaction txn{env, transaction::access::write};
    auto main = txn.main_table();
    identity owner{settings.id, settings.incarnation, cluster_id{}, nullptr};
    txn.put(main, format_key, seal(format_key, format_without_journal));
    txn.put(main, identity_key, encode_identity(owner, settings.codec));
    txn.put(main, commit_key, seal(commit_key, txn.id()));
    txn.commit();
    env.sync();
  } catch (const storage_error& x) {
    auto data = file::open(aside + "/data.mdb", O_RDWR | O_CREAT);
    if (x.code() == EIO
        && data.write_zeros(data.size(), least_overhead) < least_overhead)
      throw x.as_full_disk();
    throw;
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
  // The former reserve has to be taken again. The size would include a hole.
  granted_size_ = data_.allocated();
  data_.flush();
  // The page cache may still show data that the kernel failed to write back.
  data_.drop_cache();
  check_meta_pages(data_);
  renumber_newest_commit(data_);
  load();
  // A crash may have left a hole where zeros should be. Blocks that were never
  // written count as one, too: reserving them again costs nothing.
  reserved_end_ = data_.first_hole(pages_.used());
  if (owner().id != settings_.id) {
    store_owner({settings_.id, settings_.incarnation, cluster_id{}, nullptr});
    sync();
  }
}

void lmdb_store::load() {
  env_ = {};
  lmdb_pages pages{file::open(data_.path(), O_RDONLY), [](auto& why) {
                     throw why.code() != 0
                       ? why
                       : damage(std::string{"its log is damaged: "}
                                + why.what());
                   }};
  auto tables = pages.count_tables();
  // A newer format may have any other records and tables.
  decode_format(pages.find(format_key).value_or(bytes{}));
  pages_.open();
  env_ = open_lmdb(path() + "/log", settings_, tables);
  env_.check_readers();
  transaction txn{env_, transaction::access::read};
  main_ = txn.main_table();
  records_ = {};
  size_t count = 0;
  for (lmdb::cursor at{txn, main_}; at.move(MDB_NEXT); ++count)
    records_.add(as_text(at.key()), at.value(), settings_.codec);
  records_.check(txn.id());
  if (count != txn.size(main_))
    throw damage("it is damaged: records are missing");
  if (owner().id != settings_.id
      && (owner().cluster || !settings_.takes_unformed))
    throw unusable(
      fmt::format("it belongs to server {}, not to {}. Correct the "
                  "id, or, if that data is not needed, empty the "
                  "directory",
                  owner().id.value, settings_.id.value));
  has_shared_logs_ = records_.tables.contains(std::string{shared_key});
  tables_ = {main_};
  for (auto& [name, record] : records_.tables)
    tables_.insert(txn.open_table(name, false).value());
  for (auto& [id, log] : records_.groups) {
    auto name = records_.table_of(id);
    log.entries = {*txn.open_table(name, false),
                   name == shared_key ? id.value : 0};
  }
  table_bytes_ = bytes_of(txn, tables_);
  txn.commit();
  env_.sync();
}

// -- writing ------------------------------------------------------------------

template <class F>
void lmdb_store::write(size_t bytes, F f) {
  try {
    // LMDB counts pages as used that it never wrote, and a file that ends before
    // its last page looks truncated. So add a hole: twice what a worst case needs.
    data_.extend_to(
      std::min(limit_, pages_.used() + least_overhead + 4 * bytes));
    pages_.begin(bytes);
    transaction txn{env_, transaction::access::write};
    pages_.check_number(txn);
    f(txn);
    put(txn, commit_key, seal(commit_key, txn.id()));
    txn.commit();
    is_synced_ = false;
  } catch (const storage_error& x) {
    throw is_merely_full(x, bytes) ? x.as_full_disk()
                                   : x.as(errc::storage_failed);
  }
  pages_.committed();
}

void lmdb_store::put(transaction& txn, std::string_view key, bytes_view value) {
  pages_.check_record(key);
  txn.put(main_, key, value);
}

void lmdb_store::erase(transaction& txn, std::string_view key) {
  pages_.check_record(key, true);
  txn.erase(main_, key);
}

bool lmdb_store::is_merely_full(const storage_error& why, size_t bytes) {
  constexpr size_t one_page = 4096;
  try {
    // If a flush failed, the kernel reports that to our own descriptor, too.
    data_.flush();
    if (!env_.is_alive())
      return false;
    // LMDB reports a write that was cut short for lack of space as EIO. ext4 cuts it
    // short while some pages are still free.
    return why.why().code == errc::no_space
           || (why.code() == EIO && !reserve(bytes + one_page));
  } catch (const storage_error&) {
    return false;
  }
}

void lmdb_store::share_tables() {
  size_t own = 0;
  for (auto& x : records_.groups) {
    auto& log = x.second;
    if (log.entries.number != 0 || ++own <= settings_.own_tables)
      continue;
    auto bytes = transaction{env_, transaction::access::read}.bytes_of(
      log.entries.handle);
    while (!reclaim_space())
      ; // nop
    // Damage is reported when the group starts.
    if (bytes >= contiguous_space() || !guarded([&] { recover(log.id, 0); }))
      continue;
    try {
      write(bytes, [&](transaction& txn) {
        pages_.check_record(table_name(log), true);
        pages_.check_place(shared_key, {0, log.id.value});
        check_entries(pages_, log);
        lmdb::section shared{open_shared(txn), log.id.value};
        for (lmdb::cursor from{txn, log.entries}, to{txn, shared};
             from.move(MDB_NEXT);)
          to.append(from.number(), from.value());
        txn.remove(log.entries.handle);
        store_format(txn, std::max(records_.format, format_with_shared_table),
                     mark());
      });
    } catch (const storage_error& why) {
      if (why.why().code != errc::no_space)
        throw;
    }
  }
  sync();
  if (own > settings_.own_tables)
    load();
}

void lmdb_store::bootstrap(cluster_id cluster, configuration_ptr initial) {
  store_owner({owner().id, owner().incarnation, cluster, std::move(initial),
               owner().founding});
}

void lmdb_store::store_founding(bytes record) {
  auto next = owner();
  next.founding = std::move(record);
  store_owner(std::move(next));
}

void lmdb_store::store_owner(identity next) {
  auto record = encode_identity(next, settings_.codec);
  write(record.size() + next.founding.size(), [&](transaction& txn) {
    put(txn, identity_key, record);
    if (next.founding.empty())
      erase(txn, founding_key);
    else
      put(txn, founding_key, seal(founding_key, uint64_t{0}, next.founding));
  });
  records_.owner = std::move(next);
}

void lmdb_store::commit(std::span<const log_write> batch,
                        const std::optional<journal_mark>& mark) {
  // Copies, since the transaction may fail.
  std::map<group_id, group_log> changed;
  auto tables = tables_;
  auto format = std::max(
    {records_.format, least_format_, mark ? format_with_journal : 0});
  size_t table_bytes = 0;
  auto bytes = appended_bytes(batch) + table_bytes_ / freed_per_list_byte;
  for (auto& x : batch) {
    auto i = groups().find(x.group);
    changed.try_emplace(x.group,
                        i == groups().end() ? group_log{x.group} : i->second);
    bytes += slack_for(x.append.size());
  }
  // Packs need adjacent pages, which only the reserved space is sure to have.
  auto may_pack = format >= format_with_packs && contiguous_space() > bytes;
  write(bytes + changed.size() * overhead_per_group, [&](transaction& txn) {
    for (auto& x : batch) {
      auto& log = changed[x.group];
      prepare(txn, log, x, tables);
      // The groups of the shared table reserve too little to take a pack apart.
      append(txn, log, x.append, may_pack && log.entries.number == 0);
      has_shared_logs_ |= log.entries.number != 0;
      if (x.drops || log.entries.number != 0)
        format = std::max(format, format_with_shared_table);
    }
    for (auto& [group, log] : changed)
      if (auto key = key_of(state_prefix, group); log.entries.handle != 0)
        put(txn, key, seal(key, log.state));
    if (mark || format > records_.format)
      store_format(txn, format, mark.value_or(this->mark()));
    table_bytes = bytes_of(txn, tables);
  });
  records_.format = format;
  records_.mark = mark.value_or(this->mark());
  tables_ = std::move(tables);
  table_bytes_ = table_bytes;
  std::lock_guard guard{groups_mutex_};
  for (auto& [group, log] : changed)
    if (log.entries.handle == 0)
      records_.groups.erase(group);
    else
      records_.groups.insert_or_assign(group, std::move(log));
}

void lmdb_store::store_format(transaction& txn, uint64_t format,
                              journal_mark mark) {
  put(txn, format_key, seal(format_key, format));
  put(txn, journal_key, seal(journal_key, mark));
}

void lmdb_store::prepare(transaction& txn, group_log& log, const log_write& x,
                         table_set& tables) {
  auto is_new = log.entries.handle == 0;
  if (auto i = groups().find(log.id); i != groups().end()) {
    auto& stored = i->second;
    lmdb::numbered_key end{UINT64_MAX, stored.entries.number};
    if (!pages_.check_place(table_name(stored), end))
      throw damage(data_.path() + " is damaged: a table is missing");
  } else {
    pages_.check_place(key_of(log_prefix, log.id), {UINT64_MAX});
    pages_.check_place(shared_key, {UINT64_MAX, log.id.value});
  }
  if (x.drops) {
    if (!is_new)
      clear(txn, pages_, log);
    erase(txn, key_of(base_prefix, log.id));
    erase(txn, key_of(state_prefix, log.id));
    log = {log.id};
    return;
  }
  if (is_new) {
    // A group that was dropped finds its table again.
    auto own = txn.open_table(key_of(log_prefix, log.id),
                              tables.size() <= settings_.own_tables);
    log.entries = own ? *own : lmdb::section{open_shared(txn), log.id.value};
    tables.insert(log.entries.handle);
    if (x.base && !x.base->id.index)
      log.base = *x.base;
  }
  if (x.state)
    log.state.promise = *x.state;
  if (x.base)
    begin_after(txn, pages_, log, *x.base);
  if (x.base || is_new) {
    auto key = key_of(base_prefix, log.id);
    put(txn, key, encode_base(key, log.base, settings_.codec));
  }
  if (x.truncate_from)
    truncate(txn, pages_, log, x.truncate_from);
  // In the shared table, the next entry may belong in the page before the end.
  if (log.entries.number != 0)
    pages_.check_place(shared_key,
                       {log.state.last.index.value + 1, log.entries.number});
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

recovered_log lmdb_store::recover(group_id group, size_t max_recent_bytes) {
  auto i = groups().find(group);
  if (i == groups().end())
    return {};
  pages_.begin(0);
  check_entries(pages_, i->second);
  return recover_log(env_, data_, i->second, max_recent_bytes, settings_.codec);
}

entries lmdb_store::read(group_id group, index_t first, index_t last,
                         size_t max_bytes) const {
  // First the table: a commit has only those that are older.
  std::unique_lock guard{groups_mutex_};
  auto i = groups().find(group);
  if (i == groups().end())
    throw storage_error{not_available(group, first, "it has no log here")};
  group_log log{group, i->second.entries};
  guard.unlock();
  return copy_entries(env_, data_, log, first, last, max_bytes,
                      settings_.codec);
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

size_t lmdb_store::for_groups() const {
  return (tables_.size() - 1) * overhead_per_table
         + groups().size() * overhead_per_group;
}

size_t lmdb_store::overhead() const {
  return least_overhead + for_groups();
}

size_t lmdb_store::slack_for(size_t entries) const {
  return has_shared_logs_ ? entries * slack_per_entry : 0;
}

size_t lmdb_store::free_space() const {
  auto freed = without(pages_.used(), table_bytes_ + overhead());
  return contiguous_space() + freed / 32 * usable_of_freed;
}

size_t lmdb_store::contiguous_space() const {
  return space_for_records(without(reserved(), for_groups()));
}

bool lmdb_store::reclaim_space() {
  auto wanted = settings_.reserve_bytes + for_groups();
  if (settings_.reserve_bytes == 0 || reserved() >= wanted)
    return true;
  // Before the file grows: a reader whose process died may be all that keeps
  // free pages from being reused.
  env_.check_readers();
  auto most = settings_.max_log_bytes ? settings_.max_log_bytes() : UINT64_MAX;
  most = std::max(most, granted_size_);
  // Even a commit that frees space needs pages.
  most = std::max<uint64_t>(most, pages_.used() + overhead());
  auto left = without(std::min(limit_, most), pages_.used() + reserved());
  return left == 0 || !reserve(std::min<uint64_t>(reserve_step, left))
         || reserved() >= wanted;
}

void lmdb_store::raise_reserve(size_t bytes) {
  auto needed = reserve_for(bytes) + least_overhead;
  if (settings_.reserve_bytes != 0)
    settings_.reserve_bytes = std::max(settings_.reserve_bytes, needed);
}

void lmdb_store::raise_limit(size_t bytes) {
  auto missing = without(bytes, free_space());
  if (missing == 0 || !settings_.max_log_bytes)
    return;
  uint64_t size = pages_.used() + std::max(reserved(), overhead())
                  + reserve_for(missing);
  // All or nothing, since the file never shrinks.
  if (size / 2 <= settings_.max_log_bytes())
    granted_size_ = std::max(granted_size_, size);
}

size_t lmdb_store::reserved() const {
  return without(reserved_end_, pages_.used());
}

bool lmdb_store::reserve(size_t bytes) {
  auto begin = std::max(reserved_end_, pages_.used());
  // With zeros each byte is written twice. Without them, a later flush has to
  // record that the blocks are in use. Behind a journal only new groups and
  // large or rare writes wait for flushes.
  auto added = settings_.journal_bytes > 0 ? data_.reserve(begin, bytes)
                                           : data_.write_zeros(begin, bytes);
  reserved_end_ = begin + added;
  return added == bytes;
}

} // namespace caf::raft::storage
