// Each field of each kind of page and file is damaged in turn. Then the member starts,
// scrubs, compacts, writes and restarts. It has no others that could replace its data, so
// it must keep every acknowledged write, or stop because of damage.

#include "caf/raft/storage/examination.hpp"
#include "caf/raft/storage/lmdb_pages.hpp"
#include "caf/raft/storage/log_rewrite.hpp"
#include "storage/child.hpp"
#include "storage/contents.hpp"
#include "storage/io.hpp"
#include "storage/snapshots.hpp"

#include <doctest/doctest.h>

#include <cerrno>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <optional>
#include <set>
#include <unistd.h>

using namespace caf::raft;
using namespace caf::raft::storage;
using namespace caf::raft::test;

namespace fs = std::filesystem;

namespace {

constexpr size_t page = 4096;

/// Has a table of its own, and packs. The other group is in the shared table.
constexpr auto own = group_id{1};
constexpr auto other = group_id{2};

/// The first snapshot of `own` ends here, within a pack.
constexpr uint64_t covered = 75;

// -- the fields ---------------------------------------------------------------

struct field {
  std::string name;
  std::string file;
  size_t offset = 0;
  size_t size = 0;
  /// Nothing is lost with it, so it must not end the member.
  bool is_dispensable = false;
};

/// Lists the fields of a directory. Of many similar ones it takes the first and the last.
class field_list {
public:
  explicit field_list(std::string directory)
    : directory_(std::move(directory)) {
    add_lmdb("log/data.mdb");
    add_lmdb("snapshots/1-1-" + std::to_string(covered) + ".snapshot");
    add_journal();
    load("log/lock.mdb");
    add_struct("lock", 0, {{"magic", 4}, {"format", 4}, {"mutex", 40}}, true);
  }

  std::vector<field> all;

private:
  using layout = std::initializer_list<std::pair<const char*, size_t>>;

  void load(const std::string& name) {
    file_ = name;
    auto from = file::open(directory_ + "/" + name, O_RDONLY);
    image_.resize(from.size());
    from.read_at(0, image_);
  }

  bytes_view at(size_t offset) const {
    return bytes_view{image_}.subspan(offset);
  }

  size_t place_of(bytes_view x) const {
    return static_cast<size_t>(x.data() - image_.data());
  }

  void add_struct(const std::string& name, size_t offset, layout parts,
                  bool is_dispensable = false) {
    for (auto [part, size] : parts) {
      all.push_back({file_ + ", " + name + ", " + part, file_, offset, size,
                     is_dispensable});
      offset += size;
    }
  }

  void add_header(const std::string& name, uint64_t number, bool is_spare) {
    add_struct(
      name, number * page,
      {{"number", 8}, {"pad", 2}, {"flags", 2}, {"lower", 2}, {"upper", 2}},
      is_spare);
  }

  void add_tree_record(const std::string& name, size_t offset) {
    add_struct(name, offset,
               {{"page size", 4},
                {"flags", 2},
                {"depth", 2},
                {"inner pages", 8},
                {"leaves", 8},
                {"value pages", 8},
                {"records", 8},
                {"root", 8}});
  }

  void add_lmdb(const std::string& name) {
    load(name);
    meta_page newest{};
    for (size_t i = 0; i < 2; ++i) {
      auto meta = "meta " + std::to_string(i);
      add_header(meta, i, false);
      add_struct(
        meta, i * page + 16,
        {{"magic", 4}, {"version", 4}, {"address", 8}, {"map size", 8}});
      add_tree_record(meta + " free", i * page + 40);
      add_tree_record(meta + " main", i * page + 88);
      add_struct(meta, i * page + 136, {{"last page", 8}, {"commit", 8}});
      if (auto x = read_as<meta_page>(at(i * page));
          x.transaction >= newest.transaction)
        newest = x;
    }
    add_page("free", newest.trees[0].root, newest.trees[0].depth);
    add_page("main", newest.trees[1].root, newest.trees[1].depth);
  }

  void add_page(const std::string& tree, uint64_t number, unsigned depth) {
    auto name = tree + (depth > 1 ? " inner " : " leaf ")
                + std::to_string(number);
    auto is_free = tree == "free" && file_ == "log/data.mdb";
    add_header(name, number, is_free);
    auto nodes = nodes_of(at(number * page).first(page));
    for (size_t i = 0; i < nodes.size(); ++i) {
      auto& x = nodes[i];
      auto is_large = depth == 1 && x.flags == large_value;
      if (tree != "main" && i > 0 && i + 1 < nodes.size() && !is_large)
        continue;
      auto node = name + " node " + std::to_string(i);
      add_struct(node, number * page + 16 + 2 * i, {{"slot", 2}}, is_free);
      add_struct(node, place_of(x.key) - 8,
                 {{"size", 4}, {"flags", 2}, {"key size", 2}}, is_free);
      if (!x.key.empty())
        add_struct(node, place_of(x.key), {{"key", x.key.size()}}, is_free);
      if (depth > 1)
        add_page(tree, x.child(), depth - 1);
      else
        add_value(tree, node, x, is_free);
    }
  }

  void add_value(const std::string& tree, const std::string& name,
                 const page_node& x, bool is_free) {
    auto offset = place_of(x.value);
    if (x.flags == table_value) {
      add_tree_record(name, offset);
      auto table = read_as<page_tree>(x.value);
      return add_page(std::string{as_text(x.key)}, table.root, table.depth);
    }
    if (x.flags == large_value) {
      add_struct(name, offset, {{"first page", 8}}, is_free);
      auto first = read_as<uint64_t>(x.value);
      add_header(name + " value page", first, is_free || tree == "log.1");
      offset = first * page + 16;
    }
    if (tree == "free")
      add_struct(name, offset, {{"count", 8}, {"page", 8}}, is_free);
    else if (tree == "main" || tree == "chunks")
      add_struct(name, offset, {{"checksum", 4}, {"zeros", 4}, {"body", 8}});
    else
      add_records(name, read_as<uint64_t>(x.key), at(offset).first(x.size),
                  tree == "log.1");
  }

  void add_records(const std::string& name, uint64_t first, bytes_view pack,
                   bool is_own) {
    auto size = entry::header_size + read_as<uint32_t>(pack.subspan(4));
    auto last = first + pack.size() / size - 1;
    for (auto index : std::set{first, std::clamp(covered, first, last), last})
      add_struct(name + " entry " + std::to_string(index),
                 place_of(pack) + (index - first) * size,
                 {{"checksum", 4},
                  {"size", 4},
                  {"term", 8},
                  {"kind", 8},
                  {"payload", 8}},
                 is_own && index < covered);
  }

  void add_journal() {
    load("journal");
    add_struct("header", 0,
               {{"checksum", 4},
                {"version", 4},
                {"magic", 8},
                {"ring", 8},
                {"blocks", 8},
                {"has blanks", 8}});
    for (auto offset = page; offset < image_.size(); offset += page)
      if (read_as<journal_block>(at(offset)).number != 0)
        add_struct("block " + std::to_string(offset / page), offset,
                   {{"checksum", 4},
                    {"size", 4},
                    {"ring", 8},
                    {"number", 8},
                    {"first", 8},
                    {"count", 8},
                    {"content", 8}});
  }

  std::string directory_;
  std::string file_;
  bytes image_;
};

/// Flips one bit of the field; with `nullopt`, all bits.
void spoil(const std::string& directory, const field& x,
           std::optional<size_t> bit) {
  auto target = file::open(directory + "/" + x.file, O_RDWR);
  bytes content(x.size);
  target.read_at(x.offset, content);
  for (size_t i = 0; i < 8 * x.size; ++i)
    if (i == bit.value_or(i))
      content[i / 8] ^= std::byte{1} << i % 8;
  target.write_at(x.offset, content);
}

// -- the member ---------------------------------------------------------------

/// Ends a case.
struct ending {
  char outcome;
};

const std::map<char, std::string> names{{'k', "kept all"},
                                        {'s', "stopped for damage"},
                                        {'d',
                                         "stopped although nothing was lost"},
                                        {'e', "stopped for another reason"},
                                        {'w', "wrong data"},
                                        {'m', "missed by the scrubber"},
                                        {'u', "missed by the examination"},
                                        {'x', "crashed"},
                                        {'h', "hung"}};

void expect(bool holds, char otherwise) {
  if (!holds)
    throw ending{otherwise};
}

template <class T>
T must(result_of<T> x) {
  if (!x)
    throw ending{x.error().cause == failure_cause::damage ? 's' : 'e'};
  return std::move(*x);
}

/// Does with its directory what a member does, and remembers what it has acknowledged.
class lone_member {
public:
  explicit lone_member(const std::string& directory)
    : settings_(with_journal(settings_for(directory))) {
    settings_.map_size = 64 << 20;
    settings_.reserve_bytes = 2 << 20;
  }

  /// @param examines As with `node_settings::repair`.
  void start(bool examines) {
    stop();
    if (auto found = examines ? look() : examination{}; !found.damage.empty()) {
      expect(found.has_all_that_counts, 's');
      rewrite_log(settings_.directory, found, plain_codec(),
                  settings_.map_size);
    }
    try {
      open();
    } catch (const ending& x) {
      throw examines && x.outcome == 's' ? ending{'u'} : x;
    }
  }

  void stop() {
    log_.reset();
    snapshots_.reset();
  }

  void bootstrap() {
    must(log_->bootstrap(cluster_id{3}, voters({1})));
  }

  void store(const log_write& x) {
    must(commit(*log_, x));
    told_.apply({&x, 1});
    must(log_->seal());
  }

  /// Adds entries, in place of those from `first` on if that is set.
  void write(group_id id, size_t count, size_t size, index_t first = {}) {
    auto& log = told_.groups[id];
    auto x = with_state(
      std::max<uint64_t>(log.state.term.value, 1) + (first ? 1 : 0), 1, id);
    x.truncate_from = first;
    x.append = make_entries(first ? first : log.last() + 1, x.state->term,
                            count, size);
    store(x);
  }

  /// Copies the journal to LMDB.
  void write_through() {
    auto x = appending({}, own);
    x.base = told_.groups[own].base;
    must(commit(*log_, x));
  }

  void take_snapshot(index_t last) {
    snapshot_head head;
    head.last = id_at(last);
    must(snapshots_->take(own, head));
    must(snapshots_->write(own, content_of_snapshot()));
    must(snapshots_->finish(own));
    snapshot_ = last;
  }

  void compact(index_t last) {
    if (last <= base_)
      return;
    auto x = appending({}, own);
    x.base = log_base{id_at(last), nullptr, {}};
    store(x);
    base_ = last;
  }

  index_t last(group_id id) {
    return told_.groups[id].last();
  }

  bool is_intact() const {
    return look().damage.empty();
  }

  void scrub() const {
    auto found = must(guarded([&] {
      return storage::scrub(settings_.directory, plain_codec(),
                            [](size_t) { return true; });
    }));
    expect(!found.empty() || is_intact(), 'm');
  }

  /// As for a follower that is behind. Damage is an answer.
  void read_all() {
    for (auto& [id, log] : told_.groups)
      for (auto next = (id == own ? base_ : log.base.id.index) + 1;
           next <= log.last();) {
        auto xs = log_->read(id, next, log.last() + 1, 8 << 10);
        if (!xs) {
          expect(xs.error().cause == failure_cause::damage, 'e');
          break;
        }
        for (auto& x : *xs) {
          expect(same(x, log.xs.at(next - log.base.id.index - 1)), 'w');
          ++next;
        }
      }
    auto chunk = must(snapshots_->newest(own))->read(0);
    expect(chunk ? *chunk == content_of_snapshot()
                 : chunk.error().cause == failure_cause::damage,
           'w');
  }

  lone_member copy_in(const std::string& directory) const {
    fs::copy(settings_.directory, directory, fs::copy_options::recursive);
    lone_member result{directory};
    result.told_ = told_;
    result.snapshot_ = snapshot_;
    return result;
  }

private:
  static bytes content_of_snapshot() {
    return bytes(5000, std::byte{7});
  }

  entry_id id_at(index_t index) {
    auto& log = told_.groups[own];
    return log.xs.at(index - log.base.id.index - 1).id();
  }

  examination look() const {
    return must(
      guarded([&] { return examine(settings_.directory, plain_codec()); }));
  }

  void open() {
    log_ = must(open_log_store(settings_));
    log_->use_newest_format();
    reclaim_space(*log_);
    snapshots_ = must(open_snapshot_files(settings_.directory, plain_codec()));
    if (snapshot_) {
      auto newest = must(snapshots_->newest(own));
      expect(newest && newest->head().last.index == snapshot_
               && must(newest->read(0)) == content_of_snapshot(),
             'w');
    }
    for (auto& [id, log] : told_.groups) {
      auto found = must(log_->recover(id, all));
      auto skipped = found.base.index - log.base.id.index;
      expect(found.state == log.state && found.base.index >= log.base.id.index
               && found.base.index <= (id == own ? snapshot_ : index_t{})
               && same(found.recent,
                       entries(log.xs.begin() + skipped, log.xs.end())),
             'w');
      if (id == own)
        base_ = found.base.index;
    }
  }

  store_settings settings_;
  store_ptr log_;
  snapshots_ptr snapshots_;
  contents told_;
  index_t snapshot_;
  /// That of the store, which is ahead of `told_` after a rewrite.
  index_t base_;
};

enum class moment { running, stopped, stopped_without_repair };

/// Reserves space without writing it.
struct sparse_io : fast_io {
  int reserve(int fd, off_t offset, off_t size) override {
    auto is_long_enough = lseek(fd, 0, SEEK_END) >= offset + size;
    return is_long_enough || resize(fd, offset + size) == 0 ? 0 : EIO;
  }
};

struct damaged_directory {
  damaged_directory() {
    sample.start(false);
    sample.bootstrap();
    sample.write(own, 1, 40);
    sample.write(other, 40, 96);
    // Small packs for three leaves, then large ones on pages of their own.
    for (auto i = 0; i < 12; ++i) {
      sample.write(own, 5, 96);
      sample.write_through();
    }
    for (auto i = 0; i < 2; ++i) {
      sample.write(own, 20, 200);
      sample.write_through();
    }
    sample.take_snapshot(index_t{covered});
    sample.compact(index_t{3});
    sample.stop();
    // Each case copies this file, whose rest is only reserved.
    fs::resize_file(home / "log/data.mdb", 64 * page);
    temp_dir dir;
    auto member = begin(dir);
    fields = field_list{dir.path()}.all;
  }

  /// Returns a running member that has entries in its journal. Its files are always the
  /// same.
  lone_member begin(const temp_dir& dir) const {
    auto result = sample.copy_in(dir.path());
    result.start(false);
    result.write(own, 2, 40);
    return result;
  }

  static void go_on(lone_member& member) {
    member.scrub();
    member.read_all();
    // The slices end at the first pack, within it, and within the last one.
    member.take_snapshot(member.last(own));
    for (uint64_t last : {uint64_t{62}, covered, uint64_t{90}})
      member.compact(index_t{last});
    member.write(other, 30, 96, member.last(other) - 4);
    // These reuse the pages that were freed.
    for (auto i = 0; i < 4; ++i) {
      member.write(own, 20, 200);
      member.write_through();
    }
  }

  char run(const field& x, std::optional<size_t> bit, moment when) const {
    temp_dir dir;
    try {
      auto member = begin(dir);
      if (when != moment::running)
        member.stop();
      spoil(dir.path(), x, bit);
      if (when != moment::running)
        member.start(when == moment::stopped);
      try {
        go_on(member);
      } catch (const ending& end) {
        // Only a running member can meet damage that its start has not found.
        expect(end.outcome == 's', end.outcome);
        expect(when == moment::running, 'u');
        member.start(true);
        return 'k';
      }
      member.start(true);
      return 'k';
    } catch (const ending& end) {
      auto had_to_go_on = x.is_dispensable
                          && when != moment::stopped_without_repair;
      return end.outcome == 's' && had_to_go_on ? 'd' : end.outcome;
    }
  }

  /// Damages each field in several ways; some fields in one way each if `step` is large.
  void check_all(moment when, size_t step) const {
    struct fault {
      const field* where;
      std::optional<size_t> bit;
    };
    std::vector<fault> faults;
    size_t number = 0;
    for (auto& x : fields) {
      // In a running member, this file is shared memory.
      if (when == moment::running && x.file == "log/lock.mdb")
        continue;
      for (auto bit :
           {std::optional<size_t>{0}, {1}, {4}, {8 * x.size - 1}, {}})
        if (number++ % step == 0)
          faults.push_back({&x, bit});
    }
    outcomes found;
    std::string order;
    run_cases(
      faults.size(),
      [&](size_t i) { return run(*faults[i].where, faults[i].bit, when); },
      found, &order);
    MESSAGE(fields.size(), " fields: ", to_string(found, names));
    for (size_t i = 0; i < faults.size(); ++i)
      if (order[i] != 'k' && order[i] != 's')
        FAIL_CHECK(faults[i].where->name, ", bit ",
                   faults[i].bit ? std::to_string(*faults[i].bit) : "all", ": ",
                   names.at(order[i]));
    CHECK(count(found, 'k') > 0);
    CHECK((count(found, 's') > 0 || when == moment::running));
  }

  /// No step is a multiple of five, so that each way has its turn.
  static size_t step_of(size_t usual) {
    if (std::getenv("CAF_RAFT_ALL_FIELDS") != nullptr)
      return 1;
    return repeats(16) < 16 ? 6 * usual + 1 : usual;
  }

  sparse_io fast;
  hooked hook{fast};
  temp_dir home;
  lone_member sample{home.path()};
  std::vector<field> fields;
};

} // namespace

TEST_CASE_FIXTURE(damaged_directory,
                  "a running member hands on the damage of no field") {
  check_all(moment::running, step_of(3));
}

TEST_CASE_FIXTURE(damaged_directory,
                  "a start mends or names the damage of each field") {
  check_all(moment::stopped, step_of(7));
}

TEST_CASE_FIXTURE(damaged_directory,
                  "a start without repair is not misled by any field") {
  check_all(moment::stopped_without_repair, step_of(12));
}

TEST_CASE_FIXTURE(
  damaged_directory,
  "entries that a snapshot covers do not end a running member") {
  size_t tried = 0;
  for (auto& x : fields) {
    if (!contains(x.name, "log.1")
        || !(contains(x.name, "value page") || contains(x.name, "entry 62,")
             || contains(x.name, "entry 75,")))
      continue;
    INFO(x.name);
    ++tried;
    temp_dir dir;
    auto member = begin(dir);
    spoil(dir.path(), x, 4);
    CHECK_NOTHROW(go_on(member));
    CHECK(member.is_intact());
    CHECK_NOTHROW(member.start(false));
  }
  CHECK(tried == 20);
}

TEST_CASE_FIXTURE(damaged_directory,
                  "the main table of a running member is mended") {
  size_t number = 0;
  for (auto& x : fields) {
    if (!contains(x.name, "data.mdb, main") || number++ % step_of(1) != 0)
      continue;
    INFO(x.name);
    temp_dir dir;
    auto member = begin(dir);
    spoil(dir.path(), x, std::nullopt);
    CHECK_NOTHROW(go_on(member));
    CHECK(member.is_intact());
    CHECK_NOTHROW(member.start(false));
  }
  CHECK(number > 50);
}

TEST_CASE_FIXTURE(damaged_directory,
                  "no field of the main table hides the data from a recovery") {
  temp_dir dir;
  auto member = begin(dir);
  member.write_through();
  member.write(own, 3, 40);
  member.stop();
  size_t tried = 0;
  for (auto& x : field_list{dir.path()}.all) {
    if (!contains(x.name, "data.mdb, main"))
      continue;
    INFO(x.name);
    ++tried;
    spoil(dir.path(), x, std::nullopt);
    auto found = examine(dir.path(), plain_codec());
    CHECK(found.owner.cluster == cluster_id{3});
    auto last = index_t{covered};
    read_examined(dir.path(), found.groups.at(own), last + 1, plain_codec(),
                  [&](const entry& y) { return y.index() == ++last; });
    CHECK(last == member.last(own));
    spoil(dir.path(), x, std::nullopt);
  }
  CHECK(tried > 50);
}
