#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/storage/file.hpp"
#include "caf/raft/storage/lmdb.hpp"
#include "caf/raft/storage/storage_error.hpp"

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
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

// The kinds of pages.
constexpr uint16_t inner_page = 1;
constexpr uint16_t leaf_page = 2;
constexpr uint16_t value_page = 4;

// The flags of a record in a leaf.
constexpr uint16_t large_value = 1;
constexpr uint16_t table_value = 2;

/// Begins a record; mdb.c calls it MDB_node.
struct node_header {
  uint32_t size;
  uint16_t flags;
  uint16_t key_size;
};

struct page_node : node_header {
  bytes_view key;
  /// For a large value, the number of its first page.
  bytes_view value;

  /// The page that a record of an inner page leads to.
  uint64_t child() const {
    return size | uint64_t{flags} << 32;
  }
};

/// The main table has names as keys, all others have numbers.
enum class tree_kind { main, free_pages, entries };

/// Returns the records of a page, at least one. Throws unless they fill its end exactly.
std::vector<page_node> nodes_of(bytes_view page);

/// Returns the position of the last record whose key is not above this one; else zero.
size_t child_with(const std::vector<page_node>& xs, bytes_view key,
                  tree_kind kind);

/// Returns how many pages a large value needs.
uint64_t pages_of(const page_node& x, uint64_t page_size);

/// Decodes a list of free pages. Throws if it is invalid.
std::vector<uint64_t> free_pages_in(bytes_view list);

/// Verifies `data.mdb` before LMDB opens it, since LMDB trusts the file. Of its
/// two meta pages it uses the one with the higher number, and a file that ends
/// too early ends the process with a signal.
///
/// Throws `storage_error` if this is not a file of LMDB, if it is shorter than
/// the pages in use, or if the meta pages do not belong to two consecutive
/// commits. Then one of them is damaged, and LMDB might use the older one.
void check_meta_pages(const file& data);

/// Gives the newest commit its number back if its meta page has that of the commit before
/// the last, so that LMDB would drop it. One flipped bit does that, and so does LMDB when
/// it fails to write the page. Throws `storage_error`.
void renumber_newest_commit(file& data);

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

  /// Reads a known commit, whose pages must stay as they are.
  /// @param data Must outlive this object.
  lmdb_pages(const file& data, uint64_t page_size, const meta_page& commit,
             reporter report);

  uint64_t commit() const {
    return meta_.transaction;
  }

  const meta_page& meta() const {
    return meta_;
  }

  /// Turns to the commit before the newest one. LMDB has not reused its pages yet.
  /// @pre The first constructor was used, and nothing was read.
  void use_previous_commit() {
    meta_ = previous_;
  }

  /// Visits the main table, which includes the records of all other tables.
  void read_main(const visitor& each);

  /// Returns a record of the main table, if it has one with this key.
  std::optional<bytes> find(std::string_view key);

  /// Reads the main table, and returns how many other tables there are.
  unsigned count_tables();

  /// Visits a table, or one of its sections, in the order of its keys, which are
  /// numbers. Each may be read once.
  /// @param table Its record in the main table.
  /// @param from  Names the section. The visit begins at the last key that is not
  ///              above this one.
  void read_table(bytes_view table, const visitor& each,
                  lmdb::numbered_key from = {});

  /// Lets a visitor end the visit.
  void stop() {
    is_stopped_ = true;
  }

  /// Checks that no page is listed as free twice, or was read as a page in use.
  void check_free_pages();

  /// Checks the structure of all tables, but not their values.
  /// @param with_headers Whether to read the headers of the entries' large values.
  void check_tables(bool with_headers = true);

  /// Does that, and checks the free pages.
  void check_all();

  /// Whether a page was found in two places. One of them may then show old content.
  bool has_page_twice() const {
    return has_page_twice_;
  }

private:
  friend void renumber_newest_commit(file& data);

  struct walk;

  void choose_commit();

  void read_tree(const page_tree& tree, walk how);

  void read_page(walk& how, uint64_t number, unsigned depth, bytes_view low,
                 bytes_view high);

  void read_value(walk& how, const page_node& x);

  /// Reads the first bytes of a page, or of adjacent ones.
  bytes load(uint64_t number, uint64_t size);

  const file& data() const {
    return borrowed_ != nullptr ? *borrowed_ : owned_;
  }

  void claim(uint64_t first, uint64_t count);

  template <class F>
  void attempt(F f);

  file owned_;
  const file* borrowed_ = nullptr;
  reporter report_;
  std::function<void(size_t)> on_read_;
  uint64_t page_size_ = 4096;
  meta_page meta_{};
  meta_page previous_{};
  std::vector<bool> claimed_;
  unsigned tables_ = 0;
  size_t errors_ = 0;
  bool has_older_number_ = false;
  bool is_stopped_ = false;
  bool has_page_twice_ = false;
};

} // namespace caf::raft::storage
