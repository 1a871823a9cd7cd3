#pragma once

#include "caf/raft/bytes.hpp"

#include <cstddef>
#include <cstdint>
#include <lmdb.h>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

/// A C++ interface to the part of LMDB that we need. All functions throw
/// `storage_error`: `no_space` if the disk or the map is full, `overloaded` if
/// there are too many readers at once, otherwise `storage_failed`.
namespace caf::raft::storage::lmdb {

/// The handle of one tree of keys and values.
using table = MDB_dbi;

/// The records of a table, or of one of the sections of a table. Within a section
/// the keys are numbers.
struct section {
  section(table in = 0, uint64_t which = 0) : handle(in), number(which) {
    // nop
  }

  table handle;
  /// Zero if the table has no sections.
  uint64_t number;
};

/// A key of a table with numbers. LMDB orders these by their last byte first, so
/// by section and then by number.
struct numbered_key {
  uint64_t number = 0;
  /// Not stored if it is zero.
  uint64_t section = 0;

  bytes_view view() const {
    return std::as_bytes(std::span{this, 1}).first(section != 0 ? 16 : 8);
  }
};

/// Owns an object of LMDB, together with the function that ends it.
template <class T>
using owned = std::unique_ptr<T, void (*)(T*)>;

/// An LMDB environment: a directory with `data.mdb` and `lock.mdb`.
class environment {
public:
  struct options {
    unsigned flags = 0;
    size_t map_size = 0;
    unsigned max_tables = 0;
  };

  static environment open(const std::string& path, const options& xs);

  /// The end of the last page that may be in use, in bytes.
  uint64_t used() const;

  uint64_t page_size() const;

  /// The number of the commit that a new transaction would see.
  uint64_t newest_commit() const;

  /// Makes all commits durable.
  void sync();

  /// Frees the slots of readers whose process has died.
  void check_readers();

  /// Whether transactions are still possible. They are not after LMDB failed to
  /// write a meta page, which completes a commit.
  bool is_alive() const;

  MDB_env* native() const {
    return env_.get();
  }

private:
  owned<MDB_env> env_{nullptr, mdb_env_close};
};

/// A transaction. The destructor aborts it unless it was committed. A write
/// transaction belongs to one thread.
class transaction {
public:
  enum class access { read, write };

  transaction(const environment& env, access mode);

  void commit();

  /// The number of this commit; for read transactions, of the commit that they
  /// see.
  uint64_t id() const;

  /// The unnamed table, which also holds the names of all others.
  table main_table();

  /// Opens a table with numbered keys.
  /// @param create Creates the table if it is missing. Only for write
  ///               transactions.
  /// @param order  `MDB_REVERSEKEY` if it has sections.
  /// @returns `nullopt` if there is no such table. The handle is valid for all
  ///          later transactions once this one is committed.
  std::optional<table> open_table(const std::string& name, bool create,
                                  unsigned order = MDB_INTEGERKEY);

  size_t size(table handle) const;

  /// The size of the pages of the table, including those of large values.
  size_t bytes_of(table handle) const;

  /// @returns The value, valid until the next write or the end of the
  ///          transaction; `nullopt` if there is no such key.
  std::optional<bytes_view> get(table handle, std::string_view key) const;

  void put(table handle, std::string_view key, bytes_view value);

  /// Removes a record if it exists.
  void erase(table handle, std::string_view key);

  /// Removes all records of a section. The table stays.
  void clear(section which);

  /// Removes a table. Its handle is invalid at once, even if the transaction
  /// fails, so no other thread may have it.
  void remove(table handle);

  MDB_txn* native() const {
    return txn_.get();
  }

private:
  owned<MDB_txn> txn_{nullptr, mdb_txn_abort};
};

/// A position in a table, which never leaves its section. Must not outlive its transaction.
class cursor {
public:
  cursor(const transaction& txn, section in);

  // These functions return whether there is such a record.

  /// @param operation `MDB_FIRST`, `MDB_LAST`, `MDB_NEXT` or `MDB_PREV`.
  bool move(MDB_cursor_op operation);

  /// Moves to exactly this key.
  bool find(uint64_t key) {
    return get(MDB_SET_KEY, key);
  }

  /// Moves to the highest key that is not above this one.
  bool find_at_most(uint64_t key);

  bytes_view key() const;

  /// The key as a number.
  uint64_t number() const;

  bytes_view value() const;

  /// Removes the record at this position.
  void erase();

  /// Appends a record.
  /// @pre `key` is higher than all others of the section.
  void append(uint64_t key, bytes_view value);

  /// The same for a value that the caller writes to the result, before any other change.
  std::byte* append_blank(uint64_t key, size_t size);

  /// @pre There is no record with this key.
  void insert(uint64_t key, bytes_view value);

private:
  bool get(MDB_cursor_op operation, uint64_t key = 0);
  std::byte* reserve(uint64_t key, size_t size, unsigned flags);

  uint64_t section_;
  owned<MDB_cursor> cursor_{nullptr, mdb_cursor_close};
  MDB_val key_{};
  MDB_val value_{};
};

} // namespace caf::raft::storage::lmdb
