#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/storage/file.hpp"
#include "caf/raft/storage/lmdb.hpp"
#include "caf/raft/storage/storage_error.hpp"

#include <array>
#include <cstdint>
#include <functional>
#include <vector>

namespace caf::raft::storage {

// The layout of LMDB 0.9. mdb.c calls these MDB_page, MDB_db and MDB_meta.

struct page_header {
  uint64_t number;
  uint16_t unused;
  uint16_t flags;
  /// Where the free space of the page begins and ends, in 16 bits each. For a
  /// large value, the number of its pages.
  uint32_t bounds;
};

struct page_tree {
  uint32_t page_size; // only in the first tree
  uint16_t flags;
  uint16_t depth;
  /// How many inner pages, leaves and pages of large values it has.
  std::array<uint64_t, 3> pages;
  uint64_t records;
  uint64_t root;
};

struct meta_page {
  page_header header;
  uint32_t magic;
  uint32_t version;
  uint64_t address;
  uint64_t map_size;
  /// The lists of free pages, and the main table.
  std::array<page_tree, 2> trees;
  uint64_t last_page;
  uint64_t transaction;
};

static_assert(sizeof(meta_page) == 16 + 136);

/// Verifies `data.mdb` before LMDB opens it, since LMDB trusts the file. Of its
/// two meta pages it uses the one with the higher number, and a file that ends
/// too early ends the process with a signal.
///
/// Throws `storage_error` if this is not a file of LMDB, if it is shorter than
/// the pages in use, or if the meta pages do not belong to two consecutive
/// commits. Then one of them is damaged, and LMDB might use the older one.
void check_meta_pages(const file& data);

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

  /// Reads the main table, and returns how many other tables there are.
  unsigned count_tables();

  /// Visits a table, or one of its sections, in the order of its keys, which are
  /// numbers. Each may be read once.
  /// @param table Its record in the main table.
  /// @param from  Names the section. The visit begins at the last key that is not
  ///              above this one.
  void read_table(bytes_view table, const visitor& each,
                  lmdb::numbered_key from = {});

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
