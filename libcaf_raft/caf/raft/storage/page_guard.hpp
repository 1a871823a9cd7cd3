#pragma once

#include "caf/raft/storage/file.hpp"
#include "caf/raft/storage/lmdb.hpp"
#include "caf/raft/storage/lmdb_pages.hpp"

#include <cstdint>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace caf::raft::storage {

/// Checks the pages that a write is about to use. LMDB trusts them: it would copy their
/// damage to new pages, free pages that are in use, or crash.
///
/// The guard remembers a checksum of each page that a commit has written. If a page has
/// changed since, it verifies the structure of the whole file, and throws `storage_error`
/// unless that is sound. Damaged content passes, since it has checksums of its own and
/// must be removable. Meta pages and the headers of large entries are mended in place. So
/// is the main table, which no snapshot can replace: the guard keeps a copy of its pages.
///
/// Only for the writer. All checks look at the newest commit, also during a transaction.
class page_guard {
public:
  /// @param data The file of the log. Must outlive this object.
  explicit page_guard(file& data) : data_(data) {
    // nop
  }

  /// Verifies the structure of the whole file, and remembers its pages.
  void open();

  /// Comes before a transaction. Checks the meta pages, and the lists of the free pages
  /// that LMDB takes next.
  /// @param bytes How much the transaction adds.
  void begin(size_t bytes);

  /// Comes first within the transaction.
  void check_number(const lmdb::transaction& txn) const;

  /// Comes before a record of the main table is read, stored or removed.
  void check_record(std::string_view key, bool removes = false);

  /// Comes before an entry is appended.
  /// @returns Whether there is such a table.
  bool check_place(std::string_view table, lmdb::numbered_key key);

  /// Comes before the entries in this range are read or removed. Both ends are included.
  void check_entries(std::string_view table, lmdb::numbered_key first,
                     lmdb::numbered_key last);

  /// Comes after a commit. Remembers its pages, and checks those that it has used
  /// without a check.
  void committed();

  /// Whether any page has changed behind LMDB's back since `open`.
  bool has_seen_change() const {
    return has_seen_change_;
  }

  /// The end of the last page that may be in use, in bytes.
  uint64_t used() const {
    return (newest().last_page + 1) * page_size_;
  }

private:
  /// Views of its own content, so it is moved but never copied.
  struct parsed_page {
    bytes content;
    std::vector<page_node> nodes;
  };

  /// The keys of a tree that a change concerns.
  struct key_range {
    tree_kind kind;
    bytes_view first;
    bytes_view last;
    /// LMDB then merges pages with their neighbors.
    bool removes = false;
  };

  const meta_page& newest() const {
    return metas_[metas_[0].transaction < metas_[1].transaction ? 1 : 0];
  }

  bytes read(uint64_t number, size_t size) const;

  void read_metas();

  void mend_metas();

  void mend_main_table();

  void verify_all();

  /// Runs `f`, and verifies the whole file if that meets a changed page.
  template <class F>
  void checking(F f);

  void compare(uint64_t number, bytes_view content);

  /// Reads a page of a tree, and compares it. It is kept until the next transaction.
  const parsed_page& checked(uint64_t number);

  void check_tree(const page_tree& tree, const key_range& range);

  void check_page(uint64_t number, unsigned depth, const key_range& range);

  void check_value(const page_node& x, tree_kind kind);

  /// Checks the pages that lead to the first lists, until these have `budget` bytes.
  /// @returns The key of the last such list.
  uint64_t next_free_lists(uint64_t number, unsigned depth, int64_t& budget);

  std::optional<page_tree> checked_table(std::string_view name);

  /// Remembers the pages of a tree that have no checksum yet.
  void learn(uint64_t number, unsigned depth, tree_kind kind);

  void learn_all_trees();

  void remember(uint64_t number, bytes_view content, tree_kind kind);

  /// Forgets the pages that the newest commit has freed.
  void forget_freed();

  file& data_;
  uint64_t page_size_ = 0;
  std::array<meta_page, 2> metas_{};
  /// By page; zero for free pages, and for all but the first one of a large entry.
  std::vector<uint32_t> sums_;
  /// The pages of the main table, as they were written.
  std::unordered_map<uint64_t, bytes> main_pages_;
  /// The pages that were compared for this transaction, and some of their contents.
  std::unordered_set<uint64_t> compared_;
  std::unordered_map<uint64_t, parsed_page> kept_;
  bool has_seen_change_ = false;
};

} // namespace caf::raft::storage
