#include "caf/raft/storage/lmdb_pages.hpp"

#include "caf/raft/storage/records.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <cstddef>
#include <lmdb.h>
#include <utility>

namespace caf::raft::storage {

namespace {

// The kinds of pages.
constexpr uint16_t inner_page = 1;
constexpr uint16_t leaf_page = 2;
constexpr uint16_t value_page = 4;

// The flags of a record in a leaf.
constexpr uint16_t large_value = 1;
constexpr uint16_t table_value = 2;

/// The file begins with so many.
constexpr uint64_t meta_pages = 2;

/// LMDB's cursors hold no more pages.
constexpr unsigned deepest_tree = 32;

/// Begins a record; mdb.c calls it MDB_node. In an inner page, the first six
/// bytes are the number of a page.
struct node_header {
  uint32_t size;
  uint16_t flags;
  uint16_t key_size;
};

struct page_node : node_header {
  bytes_view key;
  /// For a large value, the number of its first page.
  bytes_view value;
};

void require_of_page(bool holds, uint64_t number, const char* problem) {
  if (!holds)
    throw damage(fmt::format("page {} {}", number, problem));
}

/// Finds the records of a page. Together they must fill its end exactly.
std::vector<page_node> nodes_of(bytes_view page) {
  auto header = read_as<page_header>(page);
  auto require = [&](bool holds) {
    require_of_page(holds, header.number, "has an invalid layout");
  };
  size_t lower = header.bounds & 0xffff;
  size_t upper = header.bounds >> 16;
  require(lower >= sizeof(header) && lower % 2 == 0 && lower <= upper
          && upper <= page.size());
  std::vector<page_node> result;
  size_t used = 0;
  for (auto slot = sizeof(header); slot < lower; slot += 2) {
    size_t at = read_as<uint16_t>(page.subspan(slot));
    require(at >= upper && at + sizeof(node_header) <= page.size());
    auto x = read_as<node_header>(page.subspan(at));
    auto rest = page.subspan(at + sizeof(x));
    size_t size = x.flags == large_value ? sizeof(uint64_t) : x.size;
    if (header.flags == inner_page)
      size = 0;
    require(x.key_size + size <= rest.size());
    result.push_back(
      {x, rest.first(x.key_size), rest.subspan(x.key_size, size)});
    used += (sizeof(x) + x.key_size + size + 1) / 2 * 2;
  }
  require(used == page.size() - upper);
  return result;
}

constexpr uint32_t page_magic = 0xbeefc0de;
constexpr uint32_t swapped_magic = 0xdec0efbe;
constexpr uint32_t layout_version = 1;
constexpr uint16_t meta_flag = 8;

meta_page read_page(const file& data, uint64_t offset) {
  meta_page result;
  auto n = data.read_at(offset, std::as_writable_bytes(std::span{&result, 1}));
  if (n != sizeof(result))
    throw damage(data.path() + " is truncated");
  if (result.magic == swapped_magic)
    throw unusable(data.path()
                   + " was written by a machine with another byte order");
  if (result.magic != page_magic || (result.header.flags & meta_flag) == 0
      || result.version != layout_version)
    throw damage(data.path() + " is damaged or not a file of LMDB 0.9");
  return result;
}

} // namespace

struct lmdb_pages::walk {
  const visitor& each;
  bool is_main = false;
  lmdb::numbered_key from{};
  uint64_t records = 0;

  /// An empty key stands for no bound.
  bool is_before(bytes_view x, bytes_view y) const {
    if (x.empty() || y.empty())
      return true;
    if (is_main)
      return as_text(x) < as_text(y);
    return x.size() == y.size()
           && std::lexicographical_compare(x.rbegin(), x.rend(), y.rbegin(),
                                           y.rend());
  }

  /// Whether a part of the table that ends before `next` has nothing to visit.
  bool skips(bytes_view key, bytes_view next, bool is_leaf) const {
    lmdb::numbered_key begin{0, from.section};
    lmdb::numbered_key end{UINT64_MAX, from.section};
    return !is_whole()
           && (!is_before(from.view(), next)
               || (is_leaf && is_before(key, begin.view()))
               || !is_before(key, end.view()));
  }

  bool is_whole() const {
    return from.number == 0 && from.section == 0;
  }
};

template <class F>
void lmdb_pages::attempt(F f) {
  try {
    f();
  } catch (const storage_error& x) {
    ++errors_;
    report_(x);
  }
}

lmdb_pages::lmdb_pages(file data, reporter report,
                       std::function<void(size_t)> on_read)
  : data_(std::move(data)),
    report_(std::move(report)),
    on_read_(std::move(on_read)) {
  attempt([&] { check_meta_pages(data_); });
  choose_commit();
}

void lmdb_pages::choose_commit() {
  auto is_sound = errors_ == 0;
  std::array<meta_page, 2> metas{};
  data_.read_at(0, std::as_writable_bytes(std::span{metas}.first(1)));
  if (is_sound)
    page_size_ = metas[0].trees[0].page_size;
  data_.read_at(page_size_, std::as_writable_bytes(std::span{metas}.last(1)));
  if (metas[0].transaction < metas[1].transaction)
    std::swap(metas[0], metas[1]);
  auto pages = data_.size() / page_size_;
  auto choose = [&](const meta_page& x) {
    meta_ = x;
    claimed_.assign(is_sound ? std::min(pages, x.last_page + 1) : pages, false);
    tables_.clear();
  };
  // The main table of a log tells which commit has written it.
  auto writer_of = [&](const meta_page& x) {
    uint64_t result = 0;
    auto loud = std::exchange(report_, [](auto&) {});
    choose(x);
    read_main([&](bytes_view key, bytes_view value) {
      if (as_text(key) == commit_key)
        result = unseal<uint64_t>(commit_key, value).body;
    });
    report_ = std::move(loud);
    return result;
  };
  auto other = writer_of(metas[1]);
  auto is_swapped = is_sound ? other == metas[0].transaction + 1
                             : other > writer_of(metas[0]);
  choose(metas[is_swapped ? 1 : 0]);
  if (is_sound && is_swapped)
    report_(damage("its newest meta page has the number of an older commit"));
}

void lmdb_pages::read_main(const visitor& each) {
  read_tree(meta_.trees[1], {.each = each, .is_main = true});
}

unsigned lmdb_pages::count_tables() {
  read_main([](bytes_view, bytes_view) {});
  return static_cast<unsigned>(tables_.size());
}

void lmdb_pages::read_table(bytes_view table, const visitor& each,
                            lmdb::numbered_key from) {
  if (table.size() != sizeof(page_tree))
    return report_(damage("the record of a table has the wrong size"));
  read_tree(read_as<page_tree>(table), {.each = each, .from = from});
}

void lmdb_pages::check_free_pages() {
  visitor claim_listed = [&](bytes_view key, bytes_view list) {
    auto slots = list.size() / sizeof(uint64_t);
    if (slots == 0 || read_as<uint64_t>(list) >= slots
        || read_as<uint64_t>(key) > commit())
      throw damage("a list of free pages is invalid");
    for (auto i = read_as<uint64_t>(list); i > 0; --i)
      claim(read_as<uint64_t>(list.subspan(i * sizeof(i))), 1);
  };
  auto tree = meta_.trees[0];
  // This tree also has the flags of the environment.
  tree.flags &= static_cast<uint16_t>(~MDB_NOSUBDIR);
  read_tree(tree, {.each = claim_listed});
}

void lmdb_pages::check_all() {
  count_tables();
  for (auto& x : tables_)
    read_table(x, [](bytes_view, bytes_view) {});
  check_free_pages();
}

void lmdb_pages::read_tree(const page_tree& tree, walk how) {
  auto errors_before = errors_;
  auto is_empty = tree.root == ~uint64_t{0};
  if (!is_empty && tree.depth > 0 && tree.depth <= deepest_tree)
    attempt([&] { read_page(how, tree.root, tree.depth, {}, {}); });
  auto is_all = errors_ == errors_before && how.is_whole();
  auto order = how.from.section != 0 ? MDB_REVERSEKEY : MDB_INTEGERKEY;
  if (tree.flags != (how.is_main ? 0 : order) || is_empty != (tree.depth == 0)
      || std::ranges::max(tree.pages) > claimed_.size()
      || (is_all && how.records != tree.records))
    report_(damage("the description of a table does not match its pages"));
}

void lmdb_pages::read_page(walk& how, uint64_t number, unsigned depth,
                           bytes_view low, bytes_view high) {
  auto is_leaf = depth == 1;
  // Sections share pages. The order of the keys shows one in a wrong place.
  if (how.from.section != 0 && number < claimed_.size())
    claimed_[number] = false;
  auto page = load(number, is_leaf ? leaf_page : inner_page, page_size_);
  auto nodes = nodes_of(page);
  for (size_t i = 0; i < nodes.size(); ++i)
    attempt([&] {
      auto& x = nodes[i];
      // The first key of an inner page means nothing.
      auto is_implied = !is_leaf && i == 0;
      auto key = is_implied ? low : x.key;
      auto next = i + 1 < nodes.size() ? nodes[i + 1].key : high;
      auto has_size = how.is_main ? !key.empty()
                                  : key.size() == how.from.view().size();
      require_of_page((is_implied || has_size) && how.is_before(key, next)
                        && (std::ranges::equal(low, key)
                            || how.is_before(low, key)),
                      number, "has keys that are out of order");
      if (how.skips(key, next, is_leaf))
        return;
      if (!is_leaf)
        return read_page(how, x.size | uint64_t{x.flags} << 32, depth - 1, key,
                         next);
      ++how.records;
      // A sealed record of this size has zeros in place of the flags.
      auto is_table = how.is_main && x.value.size() == sizeof(page_tree)
                      && read_as<page_tree>(x.value).flags != 0;
      require_of_page(is_table ? x.flags == table_value
                               : x.flags <= large_value,
                      number, "has a record with invalid flags");
      if (is_table)
        tables_.emplace_back(x.value.begin(), x.value.end());
      if (x.flags != large_value)
        return how.each(key, x.value);
      auto value = load(read_as<uint64_t>(x.value), value_page,
                        sizeof(page_header) + x.size);
      how.each(key, bytes_view{value}.subspan(sizeof(page_header)));
    });
}

bytes lmdb_pages::load(uint64_t number, uint16_t kind, uint64_t size) {
  auto count = (size + page_size_ - 1) / page_size_;
  claim(number, count);
  bytes result(size);
  auto is_whole = data_.read_at(number * page_size_, result) == size;
  if (on_read_)
    on_read_(size);
  auto header = read_as<page_header>(result);
  require_of_page(is_whole && header.number == number && header.flags == kind
                    && (kind != value_page || header.bounds >= count),
                  number, "has an invalid header");
  if (kind == value_page && header.bounds > count)
    claim(number + count, header.bounds - count);
  return result;
}

void lmdb_pages::claim(uint64_t first, uint64_t count) {
  require_of_page(first >= meta_pages && first < claimed_.size()
                    && count <= claimed_.size() - first,
                  first, "is needed, but does not exist");
  for (auto i = first; i < first + count; ++i) {
    require_of_page(!claimed_[i], i, "is used twice");
    claimed_[i] = true;
  }
}

void check_meta_pages(const file& data) {
  auto first = read_page(data, 0);
  uint64_t page_size = first.trees[0].page_size;
  if (!std::has_single_bit(page_size) || page_size < 512
      || page_size > (1u << 16))
    throw damage(data.path() + " has an invalid page size");
  auto second = read_page(data, page_size);
  if (second.trees[0].page_size != page_size)
    throw damage(data.path() + " has meta pages with different page sizes");
  auto& newer = first.transaction < second.transaction ? second : first;
  auto& older = first.transaction < second.transaction ? first : second;
  if (newer.transaction != older.transaction + 1 || second.transaction % 2 != 1)
    throw damage(fmt::format(
      "{} is damaged: its two newest commits, {} and {}, are not consecutive",
      data.path(), older.transaction, newer.transaction));
  if (data.size() / page_size <= newer.last_page)
    throw damage(
      fmt::format("{} is truncated: it has {} bytes, but page {} is in use",
                  data.path(), data.size(), newer.last_page));
}

} // namespace caf::raft::storage
