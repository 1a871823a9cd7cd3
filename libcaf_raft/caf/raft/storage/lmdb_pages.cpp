#include "caf/raft/storage/lmdb_pages.hpp"

#include "caf/raft/storage/records.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <cstddef>
#include <fcntl.h>
#include <lmdb.h>
#include <utility>

namespace caf::raft::storage {

namespace {

/// The file begins with so many.
constexpr uint64_t meta_pages = 2;

/// LMDB's cursors hold no more pages.
constexpr unsigned deepest_tree = 32;

void require_of_page(bool holds, uint64_t number, const char* problem) {
  if (!holds)
    throw damage(fmt::format("page {} {}", number, problem));
}

bool is_key_before(bytes_view x, bytes_view y, tree_kind kind) {
  if (kind == tree_kind::main)
    return as_text(x) < as_text(y);
  return x.size() == y.size()
         && std::lexicographical_compare(x.rbegin(), x.rend(), y.rbegin(),
                                         y.rend());
}

/// A sealed record of this size has zeros in place of the flags.
bool is_table_record(bytes_view value) {
  return value.size() == sizeof(page_tree)
         && read_as<page_tree>(value).flags != 0;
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

std::vector<page_node> nodes_of(bytes_view page) {
  auto header = read_as<page_header>(page);
  auto require = [&](bool holds) {
    require_of_page(holds, header.number, "has an invalid layout");
  };
  size_t lower = header.bounds & 0xffff;
  size_t upper = header.bounds >> 16;
  require(lower > sizeof(header) && lower % 2 == 0 && lower <= upper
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

size_t child_with(const std::vector<page_node>& xs, bytes_view key,
                  tree_kind kind) {
  auto is_not_above = [&](auto& x) { return !is_key_before(key, x.key, kind); };
  auto end = std::partition_point(xs.begin() + 1, xs.end(), is_not_above);
  return static_cast<size_t>(end - xs.begin()) - 1;
}

uint64_t pages_of(const page_node& x, uint64_t page_size) {
  return (sizeof(page_header) + x.size + page_size - 1) / page_size;
}

std::vector<uint64_t> free_pages_in(bytes_view list) {
  auto slots = list.size() / sizeof(uint64_t);
  if (slots == 0 || read_as<uint64_t>(list) >= slots)
    throw damage("a list of free pages is invalid");
  std::vector<uint64_t> result(read_as<uint64_t>(list));
  for (size_t i = 0; i < result.size(); ++i)
    result[i] = read_as<uint64_t>(list.subspan((i + 1) * sizeof(uint64_t)));
  return result;
}

struct lmdb_pages::walk {
  /// Null if the values are not wanted.
  const visitor* each = nullptr;
  tree_kind kind = tree_kind::entries;
  lmdb::numbered_key from{};
  /// Whether the keys have sections.
  bool is_shared = from.section != 0;
  bool with_headers = true;
  /// The only key of the main table that is wanted, if there is one.
  bytes_view name{};
  /// What was met, as in `page_tree`.
  uint64_t records = 0;
  std::array<uint64_t, 3> pages{};

  /// An empty key stands for no bound.
  bool is_before(bytes_view x, bytes_view y) const {
    return x.empty() || y.empty() || is_key_before(x, y, kind);
  }

  bool has_size(bytes_view key) const {
    return kind == tree_kind::main ? !key.empty()
                                   : key.size() == (is_shared ? 16 : 8);
  }

  /// Whether a part of the table that ends before `next` has nothing to visit.
  bool skips(bytes_view key, bytes_view next, bool is_leaf) const {
    if (!name.empty())
      return !is_before(name, next) || (!key.empty() && is_before(name, key));
    lmdb::numbered_key begin{0, from.section};
    lmdb::numbered_key end{UINT64_MAX, from.section};
    return !is_whole()
           && (!is_before(from.view(), next)
               || (is_leaf && is_before(key, begin.view()))
               || !is_before(key, end.view()));
  }

  bool is_whole() const {
    return from.number == 0 && from.section == 0 && name.empty();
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
  : owned_(std::move(data)),
    report_(std::move(report)),
    on_read_(std::move(on_read)) {
  attempt([&] { check_meta_pages(owned_); });
  choose_commit();
}

lmdb_pages::lmdb_pages(const file& data, uint64_t page_size,
                       const meta_page& commit, reporter report)
  : borrowed_(&data),
    report_(std::move(report)),
    page_size_(page_size),
    meta_(commit),
    claimed_(std::min(data.size() / page_size, commit.last_page + 1)) {
  // nop
}

void lmdb_pages::choose_commit() {
  auto is_sound = errors_ == 0;
  std::array<meta_page, 2> metas{};
  data().read_at(0, std::as_writable_bytes(std::span{metas}.first(1)));
  if (is_sound)
    page_size_ = metas[0].trees[0].page_size;
  data().read_at(page_size_, std::as_writable_bytes(std::span{metas}.last(1)));
  if (metas[0].transaction < metas[1].transaction)
    std::swap(metas[0], metas[1]);
  auto pages = data().size() / page_size_;
  auto choose = [&](const meta_page& x) {
    meta_ = x;
    claimed_.assign(is_sound ? std::min(pages, x.last_page + 1) : pages, false);
    tables_ = 0;
    has_page_twice_ = false;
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
  previous_ = metas[is_swapped ? 0 : 1];
  has_older_number_ = is_sound && is_swapped;
  if (has_older_number_)
    report_(damage("its newest meta page has the number of an older commit"));
}

void lmdb_pages::read_main(const visitor& each) {
  read_tree(meta_.trees[1], {.each = &each, .kind = tree_kind::main});
}

std::optional<bytes> lmdb_pages::find(std::string_view key) {
  std::optional<bytes> result;
  visitor take = [&](bytes_view found, bytes_view value) {
    if (as_text(found) == key)
      result.emplace(value.begin(), value.end());
  };
  read_tree(meta_.trees[1],
            {.each = &take, .kind = tree_kind::main, .name = as_bytes(key)});
  return result;
}

unsigned lmdb_pages::count_tables() {
  read_main([](bytes_view, bytes_view) {});
  return tables_;
}

void lmdb_pages::read_table(bytes_view table, const visitor& each,
                            lmdb::numbered_key from) {
  if (table.size() != sizeof(page_tree))
    return report_(damage("the record of a table has the wrong size"));
  read_tree(read_as<page_tree>(table), {.each = &each, .from = from});
}

void lmdb_pages::check_free_pages() {
  visitor claim_listed = [&](bytes_view key, bytes_view list) {
    if (auto id = read_as<uint64_t>(key); id == 0 || id > commit())
      throw damage("a list of free pages is invalid");
    for (auto number : free_pages_in(list))
      claim(number, 1);
  };
  auto tree = meta_.trees[0];
  // This tree also has the flags of the environment.
  tree.flags &= static_cast<uint16_t>(~MDB_NOSUBDIR);
  read_tree(tree, {.each = &claim_listed, .kind = tree_kind::free_pages});
}

void lmdb_pages::check_tables(bool with_headers) {
  std::vector<std::pair<page_tree, bool>> tables;
  read_main([&](bytes_view key, bytes_view value) {
    if (is_table_record(value))
      tables.emplace_back(read_as<page_tree>(value),
                          as_text(key) == shared_key);
  });
  for (auto& [tree, is_shared] : tables)
    read_tree(tree, {.is_shared = is_shared, .with_headers = with_headers});
}

void lmdb_pages::check_all() {
  check_tables();
  check_free_pages();
}

void lmdb_pages::read_tree(const page_tree& tree, walk how) {
  auto errors_before = errors_;
  auto is_empty = tree.root == ~uint64_t{0};
  if (!is_empty && tree.depth > 0 && tree.depth <= deepest_tree)
    attempt([&] { read_page(how, tree.root, tree.depth, {}, {}); });
  auto is_all = !std::exchange(is_stopped_, false) && errors_ == errors_before
                && how.is_whole();
  auto order = how.is_shared ? MDB_REVERSEKEY : MDB_INTEGERKEY;
  if (tree.flags != (how.kind == tree_kind::main ? 0 : order)
      || is_empty != (tree.depth == 0)
      || std::ranges::max(tree.pages) > claimed_.size()
      || (is_all && how.records != tree.records)
      || (is_all && how.kind == tree_kind::entries && how.pages != tree.pages))
    report_(damage("the description of a table does not match its pages"));
}

void lmdb_pages::read_page(walk& how, uint64_t number, unsigned depth,
                           bytes_view low, bytes_view high) {
  auto is_leaf = depth == 1;
  // Sections and searches share pages. The order of the keys shows one in a wrong place.
  if ((how.from.section != 0 || !how.name.empty()) && number < claimed_.size())
    claimed_[number] = false;
  claim(number, 1);
  auto page = load(number, page_size_);
  auto header = read_as<page_header>(page);
  require_of_page(header.number == number
                    && header.flags == (is_leaf ? leaf_page : inner_page),
                  number, "has an invalid header");
  auto nodes = nodes_of(page);
  ++how.pages[is_leaf ? 1 : 0];
  for (size_t i = 0; i < nodes.size() && !is_stopped_; ++i)
    attempt([&] {
      auto& x = nodes[i];
      // The first key of an inner page means nothing.
      auto is_implied = !is_leaf && i == 0;
      auto key = is_implied ? low : x.key;
      auto next = i + 1 < nodes.size() ? nodes[i + 1].key : high;
      require_of_page(
        (is_implied || how.has_size(key)) && how.is_before(key, next)
          && (std::ranges::equal(low, key) || how.is_before(low, key)),
        number, "has keys that are out of order");
      if (how.skips(key, next, is_leaf))
        return;
      if (!is_leaf)
        return read_page(how, x.child(), depth - 1, key, next);
      ++how.records;
      auto is_table = how.kind == tree_kind::main && is_table_record(x.value);
      require_of_page(is_table ? x.flags == table_value
                               : x.flags <= large_value,
                      number, "has a record with invalid flags");
      tables_ += is_table ? 1 : 0;
      if (x.flags == large_value)
        read_value(how, x);
      else if (how.each != nullptr)
        (*how.each)(key, x.value);
    });
}

void lmdb_pages::read_value(walk& how, const page_node& x) {
  auto first = read_as<uint64_t>(x.value);
  auto count = pages_of(x, page_size_);
  claim(first, count);
  how.pages[2] += count;
  if (!how.with_headers)
    return;
  auto value = load(first,
                    sizeof(page_header) + (how.each != nullptr ? x.size : 0));
  // The value may be intact nevertheless.
  attempt([&] {
    auto header = read_as<page_header>(value);
    // Only a value that was overwritten can have pages to spare.
    auto has_spare = header.bounds > count && how.kind != tree_kind::entries;
    require_of_page(header.number == first && header.flags == value_page
                      && (header.bounds == count || has_spare),
                    first, "has an invalid header");
    if (has_spare)
      claim(first + count, header.bounds - count);
  });
  if (how.each != nullptr)
    (*how.each)(x.key, bytes_view{value}.subspan(sizeof(page_header)));
}

bytes lmdb_pages::load(uint64_t number, uint64_t size) {
  bytes result(size);
  auto is_whole = data().read_at(number * page_size_, result) == size;
  if (on_read_)
    on_read_(size);
  require_of_page(is_whole, number, "is needed, but does not exist");
  return result;
}

void lmdb_pages::claim(uint64_t first, uint64_t count) {
  require_of_page(first >= meta_pages && first < claimed_.size()
                    && count <= claimed_.size() - first,
                  first, "is needed, but does not exist");
  for (auto i = first; i < first + count; ++i) {
    has_page_twice_ = has_page_twice_ || claimed_[i];
    require_of_page(!claimed_[i], i, "is used twice");
    claimed_[i] = true;
  }
}

void renumber_newest_commit(file& data) {
  lmdb_pages found{file::open(data.path(), O_RDONLY), [](auto&) {}};
  if (!found.has_older_number_)
    return;
  auto meta = found.meta_;
  meta.transaction += 2;
  // LMDB has taken this field back, too.
  meta.last_page = data.size() / found.page_size_ - 1;
  lmdb_pages all{data, found.page_size_, meta,
                 [](auto& why) { throw storage_error{why}; }};
  all.check_all();
  while (!all.claimed_[meta.last_page])
    --meta.last_page;
  data.write_at(meta.transaction % 2 * found.page_size_, view_of(meta));
  data.flush();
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
