// Owners for the handles of LMDB. Errors are exceptions: a member whose state
// machine cannot store its state must stop.

#pragma once

#include <lmdb.h>

#include <cstddef>
#include <filesystem>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

namespace example {

/// @returns False if there is no such key.
inline bool found(int code) {
  if (code != MDB_SUCCESS && code != MDB_NOTFOUND)
    throw std::runtime_error(std::string{"LMDB: "} + mdb_strerror(code));
  return code == MDB_SUCCESS;
}

using environment = std::unique_ptr<MDB_env, void (*)(MDB_env*)>;

inline environment open_environment(const std::filesystem::path& directory,
                                    unsigned tables, unsigned flags) {
  constexpr size_t largest_size = size_t{16} << 30;
  std::filesystem::create_directories(directory);
  MDB_env* env = nullptr;
  found(mdb_env_create(&env));
  environment result{env, &mdb_env_close};
  found(mdb_env_set_maxdbs(env, tables));
  found(mdb_env_set_mapsize(env, largest_size));
  // One thread has the transaction of a view beside others.
  found(mdb_env_open(env, directory.c_str(), flags | MDB_NOTLS, 0600));
  return result;
}

/// Has no effect unless it is committed. Its results are valid until it ends.
class transaction {
public:
  using pair = std::pair<std::string_view, std::string_view>;

  explicit transaction(const environment& env, unsigned flags = 0) {
    MDB_txn* txn = nullptr;
    found(mdb_txn_begin(env.get(), nullptr, flags, &txn));
    txn_.reset(txn);
  }

  MDB_dbi open(const char* table) {
    MDB_dbi result = 0;
    found(mdb_dbi_open(txn_.get(), table, MDB_CREATE, &result));
    return result;
  }

  std::optional<std::string_view> get(MDB_dbi table,
                                      std::string_view key) const {
    auto k = value_of(key);
    MDB_val v{};
    if (!found(mdb_get(txn_.get(), table, &k, &v)))
      return std::nullopt;
    return text_of(v);
  }

  /// Returns the first pair whose key is greater; all are greater than "".
  std::optional<pair> after(MDB_dbi table, std::string_view key) const {
    MDB_cursor* at = nullptr;
    found(mdb_cursor_open(txn_.get(), table, &at));
    auto k = value_of(key);
    MDB_val v{};
    auto code = mdb_cursor_get(at, &k, &v,
                               key.empty() ? MDB_FIRST : MDB_SET_RANGE);
    if (code == MDB_SUCCESS && text_of(k) == key)
      code = mdb_cursor_get(at, &k, &v, MDB_NEXT);
    mdb_cursor_close(at);
    if (!found(code))
      return std::nullopt;
    return pair{text_of(k), text_of(v)};
  }

  void put(MDB_dbi table, std::string_view key, std::string_view value) {
    auto k = value_of(key);
    auto v = value_of(value);
    found(mdb_put(txn_.get(), table, &k, &v, 0));
  }

  void erase(MDB_dbi table, std::string_view key) {
    auto k = value_of(key);
    found(mdb_del(txn_.get(), table, &k, nullptr));
  }

  void clear(MDB_dbi table) {
    found(mdb_drop(txn_.get(), table, 0));
  }

  void commit() {
    found(mdb_txn_commit(txn_.release()));
  }

private:
  static MDB_val value_of(std::string_view x) {
    return {x.size(), const_cast<char*>(x.data())};
  }

  static std::string_view text_of(const MDB_val& x) {
    return {static_cast<const char*>(x.mv_data), x.mv_size};
  }

  std::unique_ptr<MDB_txn, void (*)(MDB_txn*)> txn_{nullptr, &mdb_txn_abort};
};

} // namespace example
