#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/storage/meta_pages.hpp"
#include "caf/raft/storage/storage_error.hpp"

#include <functional>
#include <vector>

namespace caf::raft::storage {

/// Reads a file of LMDB without LMDB, which trusts its pages and may crash on
/// damaged ones. This class checks every offset before it uses it, goes on after
/// damage, and needs no lock file.
class lmdb_pages {
public:
  /// Gets each error, and may end the reading by throwing.
  using reporter = std::function<void(const storage_error&)>;

  /// Gets a key and its value. If it throws `storage_error`, that is reported.
  using visitor = std::function<void(bytes_view, bytes_view)>;

  /// Finds the newest commit, by its records if a meta page is damaged.
  /// @param on_read Gets the size of each read; may be empty.
  lmdb_pages(file data, reporter report,
             std::function<void(size_t)> on_read = {});

  uint64_t commit() const {
    return meta_.transaction;
  }

  /// Visits the main table, which includes the records of all other tables.
  void read_main(const visitor& each);

  /// Visits a table in the order of its keys, which are numbers. Each table may
  /// be read once.
  /// @param table Its record in the main table.
  /// @param from  Pages with only lower keys are skipped.
  void read_table(bytes_view table, const visitor& each, uint64_t from = 0);

  /// Checks that no page is listed as free twice, or was read as a page in use.
  void check_free_pages();

  /// Checks the pages of all tables, and the free ones.
  void check_all();

private:
  struct walk;

  void choose_commit();

  void read_tree(const page_tree& tree, walk how);

  void read_page(walk& how, uint64_t number, unsigned depth, bytes_view low,
                 bytes_view high);

  /// Reads the first bytes of a page, or of adjacent ones, and checks the header.
  bytes load(uint64_t number, uint16_t kind, uint64_t size);

  void claim(uint64_t first, uint64_t count);

  template <class F>
  void attempt(F f);

  file data_;
  reporter report_;
  std::function<void(size_t)> on_read_;
  uint64_t page_size_ = 4096;
  meta_page meta_{};
  std::vector<bool> claimed_;
  std::vector<bytes> tables_;
  size_t errors_ = 0;
};

} // namespace caf::raft::storage
