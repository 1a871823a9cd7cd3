// Disks that fail.

#include "storage/contents.hpp"
#include "storage/io.hpp"

#include <doctest/doctest.h>

#include <cerrno>
#include <functional>
#include <optional>
#include <set>

using namespace caf::raft;
using namespace caf::raft::storage;
using namespace caf::raft::test;

namespace {

enum class operation { write, meta_write, flush };

/// Fails one operation on the log's files, or all from then on. Like the
/// kernel, it reports a failed flush once to each descriptor.
class failing_io : public io_hooks {
public:
  /// The operation to fail, counted from one; zero for none.
  size_t number = 0;
  std::optional<operation> kind;
  int code = EIO;
  /// Instead of failing, write only a part.
  bool cut_short = false;
  bool for_ever = false;

  void fail(operation target, int with = EIO) {
    kind = target;
    code = with;
    number = count_ + 1;
  }

  void heal() {
    *this = failing_io{};
  }

  bool has_failed() const {
    return failed_;
  }

  ssize_t write(int fd, std::span<const std::byte> data,
                off_t offset) override {
    // The write that completes a commit is shorter than a page.
    auto meta = offset < 8192 && data.size() < 512;
    if ((!is_data_file(fd) && !is_journal(fd))
        || !fails(meta ? operation::meta_write : operation::write))
      return io_hooks::write(fd, data, offset);
    if (cut_short)
      return io_hooks::write(fd, data.first(data.size() / 2), offset);
    errno = code;
    return -1;
  }

  int flush(int fd) override {
    if (!is_data_file(fd) && !is_journal(fd))
      return 0;
    if (fails(operation::flush)) {
      told_ = {fd};
    } else if (told_.empty() || !told_.insert(fd).second) {
      return 0;
    }
    errno = code;
    return -1;
  }

  int drop_cache(int) override {
    return 0;
  }

private:
  bool fails(operation current) {
    if (kind && *kind != current)
      return false;
    ++count_;
    auto result = number != 0
                  && (for_ever ? count_ >= number : count_ == number);
    failed_ |= result;
    return result;
  }

  size_t count_ = 0;
  bool failed_ = false;
  std::set<int> told_;
};

void check_refuses_everything(log_store& store) {
  auto refused = [](const auto& x) {
    return !x && x.error().code == errc::storage_failed;
  };
  auto xs = appending(make_entries(1, 1, 1), group_id{9});
  CHECK(refused(store.commit({&xs, 1})));
  CHECK(refused(store.commit({})));
  CHECK(refused(store.sync()));
  CHECK(refused(store.recover(group, all)));
  CHECK(refused(store.bootstrap(cluster_id{9}, voters({1}))));
  CHECK(refused(store.read(group, index_t{1}, index_t{2}, all)));
  CHECK(store.reclaim_space());
}

} // namespace

TEST_CASE("a failed store refuses everything until it is opened again") {
  failing_io io;
  hooked hook{io};
  temp_dir dir;
  auto settings = settings_for(dir.path());
  {
    auto store = open_store(settings);
    put(*store, appending(make_entries(1, 1, 5)));
    REQUIRE(store->sync());
    put(*store, appending(make_entries(6, 1, 5)));
    auto next = appending(make_entries(11, 1, 5));
    auto failed = [&](const result_of<done>& x) {
      REQUIRE(io.has_failed());
      REQUIRE_FALSE(x);
      CHECK(x.error().code == errc::storage_failed);
    };
    SUBCASE("a flush fails in a commit") {
      io.fail(operation::flush);
      failed(commit(*store, next));
    }
    SUBCASE("a flush fails for lack of space") {
      // It is unknown what was lost, so this is worse than a full disk.
      io.fail(operation::flush, ENOSPC);
      failed(commit(*store, next));
    }
    SUBCASE("a flush fails in a sync") {
      io.fail(operation::flush);
      failed(store->sync());
    }
    SUBCASE("a flush fails in a recovery") {
      io.fail(operation::flush);
      auto log = store->recover(group, all);
      REQUIRE_FALSE(log);
      CHECK(log.error().code == errc::storage_failed);
    }
    SUBCASE("a bootstrap cannot be flushed") {
      io.fail(operation::flush);
      failed(store->bootstrap(cluster_id{8}, voters({1})));
    }
    SUBCASE("a page cannot be written") {
      io.fail(operation::write);
      failed(commit(*store, next));
    }
    SUBCASE("a commit cannot be completed") {
      io.fail(operation::meta_write);
      failed(commit(*store, next));
    }
    SUBCASE("a commit cannot be completed for lack of space") {
      io.fail(operation::meta_write, ENOSPC);
      failed(commit(*store, next));
    }
    io.heal();
    check_refuses_everything(*store);
    CHECK(store->durable_commits() == 1);
  }
  // Durable entries are there. The last batch is there as a whole or not at
  // all.
  auto log = recovered(*open_store(settings));
  CHECK(log.last_index >= index_t{5});
  CHECK(log.last_index.value % 5 == 0);
}

TEST_CASE("a failure to reserve space makes the store fail") {
  failing_io io;
  hooked hook{io};
  temp_dir dir;
  auto settings = settings_for(dir.path());
  settings.reserve_bytes = 8 << 20;
  auto store = open_store(settings);
  io.fail(operation::write);
  CHECK(store->reclaim_space());
  auto result = store->commit({});
  REQUIRE_FALSE(result);
  CHECK(result.error().code == errc::storage_failed);
}

TEST_CASE("a directory that cannot be flushed is not opened") {
  failing_io io;
  hooked hook{io};
  temp_dir dir;
  auto settings = settings_for(dir.path());
  open_store(settings);
  for (auto for_ever : {false, true}) {
    io.heal();
    io.for_ever = for_ever;
    io.fail(operation::flush);
    auto why = why_not(settings);
    CHECK(why.code == errc::storage_failed);
    CHECK(why.text.find(dir.path()) != std::string::npos);
  }
  io.heal();
  open_store(settings);
}

namespace {

/// Commits random batches, and repeats a batch that found no free space.
/// @returns The states that a later process may find.
std::vector<contents> work(const store_settings& settings, uint64_t seed) {
  generator numbers{seed};
  contents now;
  auto opened = open_log_store(settings);
  if (!opened)
    return {now};
  auto& store = **opened;
  if (settings.journal_bytes != 0)
    reclaim_space(store);
  std::vector<contents> after_commit;
  auto promised = now;
  for (auto i = 0; i < 6; ++i) {
    auto batch = random_batch(now, numbers);
    auto result = store.commit(batch);
    if (!result && result.error().code == errc::no_space) {
      auto intact = contents_of(store);
      REQUIRE(intact);
      CHECK(same(*intact, now));
      result = store.commit(batch);
      CHECK(result);
    }
    auto next = now;
    next.apply(batch);
    if (!result)
      return {promised, now, next};
    now = next;
    after_commit.push_back(now);
    if (i == 2 && !store.sync())
      return {promised, now};
    if (store.durable_commits() > 0)
      promised = after_commit[store.durable_commits() - 1];
  }
  return {promised, now};
}

} // namespace

TEST_CASE("a failure of any operation loses nothing that was promised") {
  size_t runs = 0;
  auto journal = false;
  SUBCASE("without a journal") {
  }
  SUBCASE("with a journal") {
    journal = true;
  }
  struct fault {
    int code;
    bool for_ever;
    bool cut_short;
  };
  constexpr fault faults[] = {{EIO, false, false},
                              {EIO, true, false},
                              {ENOSPC, false, false},
                              {EIO, false, true}};
  for (auto& x : faults) {
    // Not a structured binding: clang captures none in a lambda.
    auto code = x.code;
    auto for_ever = x.for_ever;
    auto cut_short = x.cut_short;
    auto done = false;
    for (size_t n = 1; !done; ++n, ++runs) {
      CAPTURE(code);
      CAPTURE(for_ever);
      CAPTURE(cut_short);
      CAPTURE(n);
      temp_dir dir;
      auto settings = settings_for(dir.path());
      if (journal)
        settings = with_journal(settings);
      std::vector<contents> possible;
      {
        failing_io io;
        hooked hook{io};
        io.number = n;
        io.code = code;
        io.for_ever = for_ever;
        io.cut_short = cut_short;
        if (cut_short)
          io.kind = operation::write;
        possible = work(settings, n);
        done = !io.has_failed();
      }
      fast_io fast;
      hooked hook{fast};
      auto found = contents_of(*open_store(settings));
      REQUIRE(found);
      auto is_found = [&](auto& x) { return same(x, *found); };
      CHECK(std::any_of(possible.begin(), possible.end(), is_found));
    }
  }
  CHECK(runs > 60);
}
