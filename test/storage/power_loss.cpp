// Power failures at every flush and after every commit of a store that is
// killed and restarted several times. Further tests leave out a precaution of
// the store and check that this would be noticed; sanitizers find nothing new
// there.

#include "caf/raft/storage/examination.hpp"
#include "storage/child.hpp"
#include "storage/contents.hpp"
#include "storage/volatile_disk.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <optional>

using namespace caf::raft;
using namespace caf::raft::storage;
using namespace caf::raft::test;
using doctest::skip;

namespace fs = std::filesystem;

namespace {

/// How to run the store, and which precautions to leave out.
struct conditions {
  /// Commits count as durable when they return.
  bool acknowledge_early = false;
  /// Commits do not flush: LMDB's MDB_NOSYNC.
  bool commit_without_flush = false;
  /// Opening flushes nothing, but what it finds counts as durable.
  bool open_without_flush = false;
  /// When a process dies, the kernel fails to write back some of its data.
  bool fail_write_back = false;
  /// Opening trusts the page cache.
  bool open_from_cache = false;
  size_t fragment = 4096;
  size_t reserve_bytes = 0;
  size_t journal_bytes = 0;
  /// Each process has a journal of another size, or none, and another reserve.
  bool change_options = false;
  bool packs = false;
  /// How many cases to try at each point.
  size_t cases = 4;
};

const conditions journal{.reserve_bytes = 2 << 20,
                         .journal_bytes = small_journal,
                         .cases = 2};

const std::map<char, std::string> names{
  {'k', "good"},  {'l', "that lost something"}, {'r', "refused"},
  {'w', "wrong"}, {'x', "that crashed"},        {'h', "that hung"}};

/// The same with another journal, reserve and number of tables, which may change at each start.
store_settings with_other_options(store_settings xs, generator& numbers) {
  constexpr std::array<size_t, 3> journals{0, small_journal, 2 * small_journal};
  xs.journal_bytes = journals[numbers.below(journals.size())];
  xs.reserve_bytes = numbers.below(3) << 20;
  xs.own_tables = static_cast<unsigned>(numbers.below(max_group + 1));
  return xs;
}

/// A power failure must never lead to a repair: it may hit all members at once.
bool looks_damaged(const std::string& directory) {
  // These logs have bases without snapshots.
  return std::ranges::any_of(examine(directory, plain_codec()).damage,
                             [](auto& x) {
                               return !contains(x, "the snapshot of group");
                             });
}

/// A store on a simulated disk, and a record of all that was promised.
class store_trial {
public:
  store_trial(uint64_t seed, const conditions& how)
    : how_(how),
      numbers_(seed),
      settings_(settings_for(dir_ / "real")) {
    settings_.map_size = 64 << 20;
    settings_.reserve_bytes = how.reserve_bytes;
    settings_.journal_bytes = how.journal_bytes;
    fs::create_directories(dir_ / "copy/log");
    {
      fast_io fast;
      hooked hook{fast};
      open_store(settings_);
    }
    real_ = fs::canonical(dir_ / "real").string();
    disk_.emplace(std::vector{real_ + "/log/data.mdb", real_ + "/journal"},
                  how.fragment);
    disk_->before_flush = [this] { note_power_loss(); };
  }

  outcomes live(size_t lives) {
    hooked hook{*disk_};
    for (size_t i = 0; i < lives; ++i) {
      start_process();
      // Enough for the ring to wrap around now and then.
      auto usual = settings_.journal_bytes == 0 ? 5u : 25u;
      auto steps = usual + numbers_.below(2 * usual);
      for (size_t j = 0; j < steps; ++j)
        step();
      end_process();
    }
    try_power_losses();
    return result_;
  }

private:
  struct power_loss {
    disk_image left;
    uint64_t seed;
    /// The states that may be found: [promised, attempted).
    size_t promised;
    size_t attempted;
  };

  void start_process() {
    disk_->ignore_flushes = how_.open_without_flush;
    disk_->ignore_drops = how_.open_from_cache;
    if (how_.change_options)
      settings_ = with_other_options(settings_, numbers_);
    store_ = open_store(settings_);
    if (how_.packs)
      store_->use_newest_format();
    auto found = contents_of(*store_);
    REQUIRE(found);
    auto newest = find(*found, promised_, history_.size());
    // `kill -9` loses nothing that was promised.
    REQUIRE(newest);
    try_power_losses();
    history_.resize(*newest + 1);
    commits_.clear();
    // A server may promise anything that it has read.
    promised_ = *newest;
    note_power_loss();
    disk_->ignore_flushes = false;
  }

  void step() {
    if (numbers_.one_in(8))
      make_durable();
    else if (numbers_.one_in(8))
      store_->reclaim_space();
    else if (!history_.back().cluster && numbers_.one_in(4))
      bootstrap();
    else
      commit();
    note_power_loss();
  }

  void end_process() {
    if (numbers_.one_in(2)) {
      // Dies in the middle of a commit.
      disk_->die_after(numbers_.below(12));
      auto promised = promised_;
      commit();
      promised_ = promised;
    } else {
      disk_->die();
    }
    store_.reset();
    disk_->live();
    if (how_.fail_write_back)
      disk_->fail_write_back(numbers_);
    note_power_loss();
  }

  void commit() {
    auto batch = random_batch(history_.back(), numbers_);
    commits_.push_back(history_.size());
    history_.push_back(history_.back());
    history_.back().apply(batch);
    disk_->ignore_flushes = how_.commit_without_flush;
    REQUIRE(store_->commit(batch));
    disk_->ignore_flushes = false;
    auto durable = how_.acknowledge_early ? commits_.size()
                                          : store_->durable_commits();
    REQUIRE(durable <= commits_.size());
    if (durable > 0)
      promised_ = std::max(promised_, commits_[durable - 1]);
  }

  void bootstrap() {
    history_.push_back(history_.back());
    history_.back().cluster = cluster_id{9};
    REQUIRE(store_->bootstrap(cluster_id{9}, voters({1, 2, 3})));
    promised_ = history_.size() - 1;
  }

  void make_durable() {
    REQUIRE(store_->sync());
    REQUIRE(store_->durable_commits() == commits_.size());
    promised_ = history_.size() - 1;
  }

  /// Returns which of the states [oldest, end) this is; `nullopt` if none.
  std::optional<size_t> find(const contents& state, size_t oldest,
                             size_t end) const {
    for (auto i = end; i > oldest; --i)
      if (same(history_[i - 1], state))
        return i - 1;
    return std::nullopt;
  }

  /// Records some of the states that a power failure may leave now. They are
  /// tried later, many at a time, since processes are costly.
  void note_power_loss() {
    constexpr size_t enough = 64;
    for (size_t i = 0; i < how_.cases; ++i)
      losses_.push_back({disk_->after_power_loss(numbers_), numbers_(),
                         promised_, history_.size()});
    if (losses_.size() >= enough)
      try_power_losses();
  }

  void try_power_losses() {
    auto run = [this](size_t i) { return lose_power(losses_[i]); };
    run_cases(losses_.size(), run, result_);
    losses_.clear();
  }

  /// Starts a store on a copy of what a power failure left.
  /// @returns The outcome.
  char lose_power(const power_loss& loss) {
    generator numbers{loss.seed};
    fast_io fast;
    hooked hook{fast};
    for (auto& [path, image] : loss.left)
      write_file(dir_ / "copy" + path.substr(real_.size()), image);
    auto settings = how_.change_options ? with_other_options(settings_, numbers)
                                        : settings_;
    settings.directory = dir_ / "copy";
    if (looks_damaged(settings.directory))
      return 'r';
    auto store = open_log_store(settings);
    if (!store)
      return 'r';
    auto now = contents_of(**store);
    if (!now)
      return 'r';
    if (!find(*now, loss.promised, loss.attempted))
      return find(*now, 0, loss.attempted) ? 'l' : 'w';
    return goes_on(std::move(*store), settings, *now, numbers) ? 'k' : 'w';
  }

  /// Commits more batches and checks the result after another restart.
  static bool goes_on(store_ptr store, const store_settings& settings,
                      contents& now, generator& numbers) {
    // The journal is used only with reserved space, which takes time.
    auto use_journal = settings.journal_bytes != 0 && numbers.one_in(3);
    while (use_journal && !store->reclaim_space())
      ; // nop
    for (auto left = 1 + numbers.below(6); left > 0; --left) {
      auto batch = random_batch(now, numbers);
      if (!store->commit(batch))
        return false;
      now.apply(batch);
    }
    store.reset();
    auto next = open_log_store(settings);
    if (!next)
      return false;
    auto then = contents_of(**next);
    return then && same(*then, now);
  }

  conditions how_;
  generator numbers_;
  temp_dir dir_;
  std::string real_;
  store_settings settings_;
  std::optional<volatile_disk> disk_;
  store_ptr store_;
  /// The contents of the store after each commit.
  std::vector<contents> history_{contents{}};
  /// For each commit of this process, the state that it made.
  std::vector<size_t> commits_;
  /// The newest state that must not be lost.
  size_t promised_ = 0;
  std::vector<power_loss> losses_;
  outcomes result_;
};

outcomes live(const conditions& how, size_t stories, uint64_t first_seed = 1) {
  outcomes result;
  for (size_t i = 0; i < stories; ++i) {
    CAPTURE(first_seed + i);
    store_trial trial{first_seed + i, how};
    for (auto& [outcome, n] : trial.live(3))
      result[outcome] += n;
  }
  return result;
}

/// Returns how many cases are not good.
size_t bad(const outcomes& xs) {
  size_t result = 0;
  for (auto& [outcome, n] : xs)
    result += outcome == 'k' ? 0 : n;
  return result;
}

void report(const outcomes& xs) {
  MESSAGE("after a power loss: ", to_string(xs, names));
}

/// Runs stores until a case is not good. A few must be enough.
outcomes live_until_bad(const conditions& how) {
  outcomes result;
  for (uint64_t seed = 1; seed <= 20 && bad(result) == 0; ++seed)
    for (auto& [outcome, n] : live(how, 1, seed))
      result[outcome] += n;
  report(result);
  return result;
}

} // namespace

TEST_CASE("a power failure loses nothing that was promised") {
  conditions how;
  SUBCASE("with atomic writes of pages") {
    how.reserve_bytes = 1 << 20;
  }
  SUBCASE("with atomic writes of sectors") {
    how.fragment = 512;
  }
  SUBCASE("after the kernel failed to write back data of a dead process") {
    how.fail_write_back = true;
  }
  SUBCASE("with a journal and atomic writes of pages") {
    how = journal;
  }
  SUBCASE("with a journal and atomic writes of sectors") {
    how = journal;
    how.fragment = 512;
  }
  SUBCASE("with a journal, after the kernel failed to write back") {
    how = journal;
    how.fail_write_back = true;
  }
  SUBCASE("with a journal of another size, or none, at each start") {
    how = journal;
    how.change_options = true;
  }
  SUBCASE("with packs") {
    how = journal;
    how.packs = true;
  }
  auto result = live(how, repeats(8));
  report(result);
  CHECK(bad(result) == 0);
  CHECK(count(result, 'k') > 100);
}

TEST_CASE("these tests notice commits that are acknowledged too early"
          * skip(under_sanitizer)) {
  conditions how;
  how.acknowledge_early = true;
  CHECK(count(live_until_bad(how), 'l') > 0);
}

TEST_CASE("these tests notice commits without a flush"
          * skip(under_sanitizer)) {
  conditions how;
  how.commit_without_flush = true;
  auto result = live_until_bad(how);
  CHECK(bad(result) > count(result, 'l'));
}

TEST_CASE("these tests notice a store that is not flushed when opened"
          * skip(under_sanitizer)) {
  conditions how;
  how.open_without_flush = true;
  CHECK(count(live_until_bad(how), 'l') > 0);
}

TEST_CASE("these tests notice a store that trusts the page cache"
          * skip(under_sanitizer)) {
  conditions how;
  how.fail_write_back = true;
  how.open_from_cache = true;
  CHECK(count(live_until_bad(how), 'l') > 0);
}

TEST_CASE("these tests notice a journal that is written without a flush"
          * skip(under_sanitizer)) {
  auto how = journal;
  how.commit_without_flush = true;
  CHECK(count(live_until_bad(how), 'l') > 0);
}

TEST_CASE("these tests notice a journal that is not flushed when opened"
          * skip(under_sanitizer)) {
  auto how = journal;
  how.open_without_flush = true;
  CHECK(bad(live_until_bad(how)) > 0);
}
