#pragma once

#include "caf/raft/storage/file.hpp"

#include <array>
#include <cstdint>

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

} // namespace caf::raft::storage
