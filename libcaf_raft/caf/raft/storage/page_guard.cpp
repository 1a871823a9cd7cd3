#include "caf/raft/storage/page_guard.hpp"

#include "caf/raft/storage/records.hpp"

#include <algorithm>

namespace caf::raft::storage {

namespace {

/// Thrown if a page is not as it was written.
struct page_changed {};

/// So many pages on each side may be merged with those that lose records.
constexpr size_t merged_neighbors = 2;

/// So many bytes of the lists of free pages are checked before each transaction, and one
/// more for each eight that it adds. That names 64 times the pages that it needs.
constexpr int64_t least_checked_lists = 16 << 10;

/// The checksum of a large entry's first page covers the header of the page, and the
/// checksum and size of the record.
constexpr size_t start_of_large_entry = sizeof(page_header) + 8;

/// Never zero.
uint32_t sum_of_page(bytes_view content) {
  return std::max(crc32c(0, content), uint32_t{1});
}

} // namespace

void page_guard::open() {
  auto first = read_as<meta_page>(read(0, sizeof(meta_page)));
  page_size_ = first.trees[0].page_size;
  read_metas();
  verify_all();
}

bytes page_guard::read(uint64_t number, size_t size) const {
  bytes result(size);
  if (data_.read_at(number * page_size_, result) != size)
    throw damage(data_.path() + " is truncated");
  return result;
}

void page_guard::read_metas() {
  for (uint64_t i = 0; i < metas_.size(); ++i)
    metas_[i] = read_as<meta_page>(read(i, sizeof(meta_page)));
}

void page_guard::mend_metas() {
  for (uint64_t i = 0; i < metas_.size(); ++i) {
    auto found = read_as<meta_page>(read(i, sizeof(meta_page)));
    if (as_text(view_of(found)) == as_text(view_of(metas_[i])))
      continue;
    // A commit changes both fields. That of another program must not be undone.
    if (found.transaction == metas_[i].transaction
        || found.trees[1].root == metas_[i].trees[1].root)
      data_.write_at(i * page_size_, view_of(metas_[i]));
    else
      throw damage(data_.path()
                   + " is damaged, or was changed by another program: a meta "
                     "page is not as it was written");
  }
}

void page_guard::mend_main_table() {
  for (auto& [number, content] : main_pages_)
    if (read(number, page_size_) != content)
      data_.write_at(number * page_size_, content);
}

void page_guard::verify_all() {
  auto refuse = [&](const storage_error& why) {
    throw why.code() != 0 ? why
                          : damage(data_.path() + " is damaged: " + why.what());
  };
  lmdb_pages{data_, page_size_, newest(), refuse}.check_all();
  sums_.clear();
  main_pages_.clear();
  kept_.clear();
  learn_all_trees();
}

// -- before a write -----------------------------------------------------------

template <class F>
void page_guard::checking(F f) {
  try {
    f();
  } catch (const page_changed&) {
    has_seen_change_ = true;
    mend_main_table();
    verify_all();
  }
}

void page_guard::begin(size_t bytes) {
  compared_.clear();
  kept_.clear();
  mend_metas();
  auto& tree = newest().trees[0];
  if (tree.depth == 0)
    return;
  checking([&] {
    auto budget = least_checked_lists + static_cast<int64_t>(bytes / 8);
    lmdb::numbered_key first{0};
    lmdb::numbered_key last{next_free_lists(tree.root, tree.depth, budget)};
    check_tree(tree, {tree_kind::free_pages, first.view(), last.view(), true});
    lmdb::numbered_key end{UINT64_MAX};
    check_tree(tree, {tree_kind::free_pages, end.view(), end.view()});
  });
}

void page_guard::check_number(const lmdb::transaction& txn) const {
  if (txn.id() != newest().transaction + 1)
    throw damage("the lock file of " + data_.path() + " is damaged");
}

uint64_t page_guard::next_free_lists(uint64_t number, unsigned depth,
                                     int64_t& budget) {
  uint64_t result = 0;
  for (auto& x : checked(number).nodes) {
    if (budget <= 0)
      break;
    if (depth > 1) {
      result = next_free_lists(x.child(), depth - 1, budget);
    } else {
      result = read_as<uint64_t>(x.key);
      budget -= static_cast<int64_t>(x.size + sizeof(node_header));
    }
  }
  return result;
}

void page_guard::check_record(std::string_view key, bool removes) {
  checking([&] {
    check_tree(newest().trees[1],
               {tree_kind::main, as_bytes(key), as_bytes(key), removes});
  });
}

std::optional<page_tree> page_guard::checked_table(std::string_view name) {
  auto& main = newest().trees[1];
  auto number = main.root;
  for (unsigned depth = main.depth; depth > 1; --depth) {
    auto& xs = checked(number).nodes;
    number = xs[child_with(xs, as_bytes(name), tree_kind::main)].child();
  }
  for (auto& x : checked(number).nodes)
    if (as_text(x.key) == name && x.flags == table_value)
      return read_as<page_tree>(x.value);
  return std::nullopt;
}

bool page_guard::check_place(std::string_view table, lmdb::numbered_key key) {
  check_record(table);
  auto tree = checked_table(table);
  if (tree)
    checking([&] {
      check_tree(*tree, {tree_kind::entries, key.view(), key.view()});
    });
  return tree.has_value();
}

void page_guard::check_entries(std::string_view table, lmdb::numbered_key first,
                               lmdb::numbered_key last) {
  checking([&] {
    if (auto tree = checked_table(table))
      check_tree(*tree, {tree_kind::entries, first.view(), last.view(), true});
  });
}

void page_guard::compare(uint64_t number, bytes_view content) {
  if (number >= sums_.size() || sums_[number] != sum_of_page(content))
    throw page_changed{};
  compared_.insert(number);
}

const page_guard::parsed_page& page_guard::checked(uint64_t number) {
  if (auto i = kept_.find(number); i != kept_.end())
    return i->second;
  auto content = read(number, page_size_);
  compare(number, content);
  auto nodes = nodes_of(content);
  return kept_[number] = {std::move(content), std::move(nodes)};
}

void page_guard::check_tree(const page_tree& tree, const key_range& range) {
  if (tree.depth > 0)
    check_page(tree.root, tree.depth, range);
}

void page_guard::check_page(uint64_t number, unsigned depth,
                            const key_range& range) {
  auto is_log_leaf = depth == 1 && range.kind == tree_kind::entries;
  if (is_log_leaf && !range.removes && compared_.contains(number))
    return;
  auto& xs = checked(number).nodes;
  auto first = child_with(xs, range.first, range.kind);
  auto last = child_with(xs, range.last, range.kind);
  if (depth > 1) {
    auto margin = range.removes ? merged_neighbors : 0;
    first -= std::min(first, margin);
    last = std::min(last + margin, xs.size() - 1);
    // A merge of inner pages reads the lowest key below them.
    if (range.removes && first > 0)
      check_page(xs.front().child(), depth - 1, range);
    for (auto i = first; i <= last; ++i)
      check_page(xs[i].child(), depth - 1, range);
  } else if (!is_log_leaf || range.removes) {
    for (auto i = first; i <= last; ++i)
      if (xs[i].flags == large_value)
        check_value(xs[i], range.kind);
  }
  // These may be as large as the log.
  if (is_log_leaf)
    kept_.erase(number);
}

void page_guard::check_value(const page_node& x, tree_kind kind) {
  auto first = read_as<uint64_t>(x.value);
  auto count = pages_of(x, page_size_);
  if (compared_.contains(first))
    return;
  if (kind != tree_kind::entries) {
    auto all = read(first, count * page_size_);
    for (uint64_t i = 0; i < count; ++i)
      compare(first + i, bytes_view{all}.subspan(i * page_size_, page_size_));
    return;
  }
  compared_.insert(first);
  auto start = read(first, start_of_large_entry);
  if (sums_[first] == sum_of_page(start))
    return;
  // LMDB frees the pages that the header names. The leaf is intact, and says which
  // these are.
  has_seen_change_ = true;
  page_header header{first, 0, value_page, static_cast<uint32_t>(count)};
  data_.write_at(first * page_size_, view_of(header));
}

// -- after a commit -----------------------------------------------------------

void page_guard::committed() {
  read_metas();
  kept_.clear();
  checking([&] {
    forget_freed();
    learn_all_trees();
  });
}

void page_guard::forget_freed() {
  auto& tree = newest().trees[0];
  if (tree.depth == 0)
    return;
  auto page = read(tree.root, page_size_);
  for (unsigned depth = tree.depth; depth > 1; --depth)
    page = read(nodes_of(page).back().child(), page_size_);
  auto x = nodes_of(page).back();
  if (read_as<uint64_t>(x.key) != newest().transaction)
    return;
  bytes large;
  auto list = x.value;
  if (x.flags == large_value) {
    large = read(read_as<uint64_t>(x.value), sizeof(page_header) + x.size);
    list = bytes_view{large}.subspan(sizeof(page_header));
  }
  for (auto number : free_pages_in(list)) {
    if (number >= sums_.size() || sums_[number] == 0)
      continue;
    // In search of adjacent pages, LMDB may have gone beyond the checked lists.
    if (!compared_.contains(number))
      compare(number, read(number, page_size_));
    sums_[number] = 0;
    main_pages_.erase(number);
  }
}

void page_guard::learn_all_trees() {
  sums_.resize(newest().last_page + 1);
  auto& [free, main] = newest().trees;
  learn(free.root, free.depth, tree_kind::free_pages);
  learn(main.root, main.depth, tree_kind::main);
}

void page_guard::remember(uint64_t number, bytes_view content, tree_kind kind) {
  sums_[number] = sum_of_page(content);
  if (kind == tree_kind::main)
    main_pages_[number].assign(content.begin(), content.end());
}

void page_guard::learn(uint64_t number, unsigned depth, tree_kind kind) {
  // A commit copies all pages that lead to a new one.
  if (depth == 0 || sums_.at(number) != 0)
    return;
  auto page = read(number, page_size_);
  remember(number, page, kind);
  for (auto& x : nodes_of(page)) {
    if (depth > 1) {
      learn(x.child(), depth - 1, kind);
    } else if (x.flags == table_value) {
      auto table = read_as<page_tree>(x.value);
      learn(table.root, table.depth, tree_kind::entries);
    } else if (x.flags == large_value) {
      auto is_entry = kind == tree_kind::entries;
      auto first = read_as<uint64_t>(x.value);
      auto end = first + (is_entry ? 1 : pages_of(x, page_size_));
      for (auto i = first; i < end && sums_.at(i) == 0; ++i)
        remember(i, read(i, is_entry ? start_of_large_entry : page_size_),
                 kind);
    }
  }
}

} // namespace caf::raft::storage
