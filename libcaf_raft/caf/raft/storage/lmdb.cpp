#include "caf/raft/storage/lmdb.hpp"

#include "caf/raft/storage/records.hpp"
#include "caf/raft/storage/storage_error.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <fcntl.h>

namespace caf::raft::storage::lmdb {

namespace {

errc code_of(int code) {
  if (code == MDB_MAP_FULL || is_no_space(code))
    return errc::no_space;
  return code == MDB_READERS_FULL ? errc::overloaded : errc::storage_failed;
}

void check(int code, std::string_view attempt) {
  if (code == MDB_SUCCESS)
    return;
  auto text = fmt::format("cannot {}: {}", attempt, mdb_strerror(code));
  auto is_damage = code == MDB_CORRUPTED || code == MDB_PAGE_NOTFOUND
                   || code == MDB_MAP_RESIZED || code == MDB_KEYEXIST;
  throw storage_error{{.code = code_of(code),
                       .text = std::move(text),
                       .cause = is_damage ? failure_cause::damage
                                          : failure_cause::other},
                      code};
}

/// Returns whether the record was found.
bool check_found(int code, const char* attempt) {
  if (code == MDB_NOTFOUND)
    return false;
  check(code, attempt);
  return true;
}

MDB_val to_val(bytes_view xs) {
  // LMDB does not change the data.
  return {xs.size(), const_cast<std::byte*>(xs.data())};
}

bytes_view to_view(const MDB_val& x) {
  return {static_cast<const std::byte*>(x.mv_data), x.mv_size};
}

int begin(MDB_env* env, unsigned flags, MDB_txn*& txn) {
  auto code = mdb_txn_begin(env, nullptr, flags, &txn);
  if (code != MDB_READERS_FULL)
    return code;
  // Some readers may belong to processes that died.
  mdb_reader_check(env, nullptr);
  return mdb_txn_begin(env, nullptr, flags, &txn);
}

} // namespace

environment environment::open(const std::string& path, const options& xs) {
  MDB_env* env = nullptr;
  check(mdb_env_create(&env), "create an LMDB environment");
  environment result;
  result.env_.reset(env);
  check(mdb_env_set_mapsize(env, xs.map_size), "set the map size");
  check(mdb_env_set_maxdbs(env, xs.max_tables), "set the number of tables");
  check(mdb_env_open(env, path.c_str(), xs.flags, 0600), "open " + path);
  // LMDB lets programs that this process starts inherit the data file.
  mdb_filehandle_t data = -1;
  check(mdb_env_get_fd(env, &data), "inspect the environment");
  ::fcntl(data, F_SETFD, FD_CLOEXEC);
  return result;
}

uint64_t environment::used() const {
  MDB_envinfo info;
  check(mdb_env_info(env_.get(), &info), "inspect the environment");
  return (info.me_last_pgno + 1) * page_size();
}

uint64_t environment::page_size() const {
  MDB_stat stat;
  check(mdb_env_stat(env_.get(), &stat), "inspect the environment");
  return stat.ms_psize;
}

uint64_t environment::newest_commit() const {
  return transaction{*this, transaction::access::read}.id();
}

void environment::sync() {
  check(mdb_env_sync(env_.get(), 1), "make the log durable");
}

void environment::check_readers() {
  check(mdb_reader_check(env_.get(), nullptr), "check for dead readers");
}

bool environment::is_alive() const {
  MDB_txn* txn = nullptr;
  auto code = begin(env_.get(), MDB_RDONLY, txn);
  if (code == MDB_SUCCESS)
    mdb_txn_abort(txn);
  // Too many readers are not a failure.
  return code == MDB_SUCCESS || code == MDB_READERS_FULL;
}

transaction::transaction(const environment& env, access mode) {
  MDB_txn* txn = nullptr;
  auto flags = mode == access::read ? MDB_RDONLY : 0u;
  check(begin(env.native(), flags, txn), "begin a transaction");
  txn_.reset(txn);
}

void transaction::commit() {
  check(mdb_txn_commit(txn_.release()), "commit a transaction");
}

uint64_t transaction::id() const {
  return mdb_txn_id(txn_.get());
}

table transaction::main_table() {
  table result = 0;
  check(mdb_dbi_open(txn_.get(), nullptr, 0, &result), "open the main table");
  return result;
}

std::optional<table> transaction::open_table(const std::string& name,
                                             bool create, unsigned order) {
  table result = 0;
  auto flags = order | (create ? MDB_CREATE : 0u);
  auto code = mdb_dbi_open(txn_.get(), name.c_str(), flags, &result);
  if (code == MDB_NOTFOUND)
    return std::nullopt;
  check(code, "open the table " + name);
  return result;
}

size_t transaction::size(table handle) const {
  MDB_stat stat;
  check(mdb_stat(txn_.get(), handle, &stat), "inspect a table");
  return stat.ms_entries;
}

size_t transaction::bytes_of(table handle) const {
  MDB_stat stat;
  check(mdb_stat(txn_.get(), handle, &stat), "inspect a table");
  return stat.ms_psize
         * (stat.ms_branch_pages + stat.ms_leaf_pages + stat.ms_overflow_pages);
}

std::optional<bytes_view> transaction::get(table handle,
                                           std::string_view key) const {
  auto k = to_val(as_bytes(key));
  MDB_val value;
  if (!check_found(mdb_get(txn_.get(), handle, &k, &value), "read a record"))
    return std::nullopt;
  return to_view(value);
}

void transaction::put(table handle, std::string_view key, bytes_view value) {
  auto k = to_val(as_bytes(key));
  auto v = to_val(value);
  check(mdb_put(txn_.get(), handle, &k, &v, 0), "store a record");
}

void transaction::erase(table handle, std::string_view key) {
  auto k = to_val(as_bytes(key));
  check_found(mdb_del(txn_.get(), handle, &k, nullptr), "remove a record");
}

void transaction::clear(section which) {
  if (which.number == 0)
    return check(mdb_drop(txn_.get(), which.handle, 0), "clear a table");
  for (cursor at{*this, which}; at.move(MDB_FIRST);)
    at.erase();
}

void transaction::remove(table handle) {
  check(mdb_drop(txn_.get(), handle, 1), "remove a table");
}

cursor::cursor(const transaction& txn, section in) : section_(in.number) {
  MDB_cursor* ptr = nullptr;
  check(mdb_cursor_open(txn.native(), in.handle, &ptr), "open a cursor");
  cursor_.reset(ptr);
}

bool cursor::get(MDB_cursor_op operation, uint64_t key) {
  numbered_key wanted{key, section_};
  key_ = to_val(wanted.view());
  return check_found(mdb_cursor_get(cursor_.get(), &key_, &value_, operation),
                     "read the log");
}

bool cursor::move(MDB_cursor_op operation) {
  if (section_ == 0)
    return get(operation);
  if (operation == MDB_LAST)
    operation = get(MDB_SET_RANGE, UINT64_MAX) ? MDB_PREV : MDB_LAST;
  return get(operation == MDB_FIRST ? MDB_SET_RANGE : operation)
         && as_text(key()).ends_with(as_text(view_of(section_)));
}

bool cursor::find_at_most(uint64_t key) {
  return find(key) || move(get(MDB_SET_RANGE, key) ? MDB_PREV : MDB_LAST);
}

bytes_view cursor::key() const {
  return to_view(key_);
}

uint64_t cursor::number() const {
  if (key_.mv_size != numbered_key{0, section_}.view().size())
    throw damage("a key of the log has the wrong size");
  return read_as<uint64_t>(key());
}

bytes_view cursor::value() const {
  return to_view(value_);
}

void cursor::erase() {
  check(mdb_cursor_del(cursor_.get(), 0), "remove an entry");
}

void cursor::append(uint64_t key, bytes_view value) {
  std::copy_n(value.data(), value.size(), append_blank(key, value.size()));
}

std::byte* cursor::append_blank(uint64_t key, size_t size) {
  // MDB_APPEND works only at the end of a table.
  return reserve(key, size, section_ == 0 ? MDB_APPEND : MDB_NOOVERWRITE);
}

void cursor::insert(uint64_t key, bytes_view value) {
  std::copy_n(value.data(), value.size(),
              reserve(key, value.size(), MDB_NOOVERWRITE));
}

std::byte* cursor::reserve(uint64_t key, size_t size, unsigned flags) {
  numbered_key whole{key, section_};
  auto k = to_val(whole.view());
  MDB_val v{size, nullptr};
  check(mdb_cursor_put(cursor_.get(), &k, &v, flags | MDB_RESERVE),
        "store an entry");
  return static_cast<std::byte*>(v.mv_data);
}

} // namespace caf::raft::storage::lmdb
