#include "caf/raft/storage/journaled_store.hpp"

#include "caf/raft/storage/batch_codec.hpp"
#include "caf/raft/storage/storage_error.hpp"

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <iterator>
#include <system_error>
#include <utility>

namespace caf::raft::storage {

namespace {

/// Copy the journal to LMDB when it has so many entries: enough to cost little,
/// few enough not to delay the next commit for long.
constexpr size_t entries_at_a_time = 2048;

/// Copy it earlier if one block in four is in use.
constexpr uint64_t share_in_use = 4;

/// Writing a batch of this size twice costs more than the second flush of LMDB.
constexpr size_t large_batch = 256 << 10;

/// How many bytes of writes go to LMDB in one transaction when a store is
/// opened.
constexpr size_t bytes_at_the_start = 4 << 20;

size_t bytes_of(std::span<const log_write> batch) {
  size_t result = 0;
  for (auto& x : batch)
    result += size_in_bytes(x.append);
  return result;
}

void check(const result_of<done>& x) {
  if (!x)
    throw storage_error{x.error()};
}

bool has_journal(const lmdb_store& below) {
  return below.mark() && below.mark()->ring != 0;
}

void set_mark(lmdb_store& below, const journal_mark& to) {
  check(below.commit({}, to));
  check(below.sync());
}

tail_journal open_journal(const lmdb_store& below) {
  return {below.path(), below.mark()->ring};
}

/// Creates an empty journal and only then makes it known to LMDB: a journal
/// that LMDB does not know is ignored.
tail_journal make_journal(lmdb_store& below, uint64_t ring, size_t bytes) {
  if (has_journal(below))
    set_mark(below, {});
  tail_journal::create(below.path(), ring, bytes);
  set_mark(below, {ring, 0});
  return open_journal(below);
}

/// Returns a journal whose content is in LMDB.
tail_journal prepare_journal(lmdb_store& below, uint64_t ring, size_t bytes) {
  constexpr auto block = tail_journal::block_size;
  if (!has_journal(below))
    return make_journal(below, ring, bytes);
  journaled_store::take_over(below);
  auto result = open_journal(below);
  if (result.size() != bytes / block * block)
    return make_journal(below, ring, bytes);
  result.restart(below.mark()->taken);
  return result;
}

/// Reads the newest entries from the overlay, all others from LMDB.
class journaled_reader : public log_reader {
public:
  journaled_reader(std::unique_ptr<log_reader> below,
                   const log_overlay& overlay, const std::atomic<bool>& failed)
    : below_(std::move(below)),
      overlay_(overlay),
      failed_(failed) {
    // nop
  }

  result_of<entries> read(group_id group, index_t first, index_t last,
                          size_t max_bytes) override {
    // The overlay is cleared only when LMDB has all its entries, so an entry
    // that is not found here is found there.
    if (first < last && !failed_)
      if (auto newest = overlay_.read(group, first, last, max_bytes))
        return std::move(*newest);
    return below_->read(group, first, last, max_bytes);
  }

private:
  std::unique_ptr<log_reader> below_;
  const log_overlay& overlay_;
  const std::atomic<bool>& failed_;
};

} // namespace

journaled_store::journaled_store(std::unique_ptr<lmdb_store> below,
                                 uint64_t ring, size_t bytes)
  : below_(std::move(below)),
    journal_(prepare_journal(*below_, ring, bytes)),
    taken_(journal_.newest()) {
  // nop
}

void journaled_store::take_over(lmdb_store& below) {
  if (!has_journal(below))
    return;
  auto mark = *below.mark();
  auto left = open_journal(below).recover(mark.taken);
  std::vector<log_write> writes;
  size_t bytes = 0;
  for (auto& batch : left.batches) {
    auto some = decode_batch(batch.content);
    std::move(some.begin(), some.end(), std::back_inserter(writes));
    bytes += batch.content.size();
    mark.taken = batch.last;
    if (bytes < bytes_at_the_start)
      continue;
    check(below.commit(writes, mark));
    writes.clear();
    bytes = 0;
  }
  // Numbers that may already be in the ring are not reused.
  mark.taken = left.newest;
  if (mark.taken != below.mark()->taken || !writes.empty())
    check(below.commit(writes, mark));
  check(below.sync());
}

void journaled_store::remove(lmdb_store& from) {
  take_over(from);
  // LMDB must forget the journal first: one that it knows must exist.
  if (has_journal(from))
    set_mark(from, {});
  std::error_code ignored;
  std::filesystem::remove(from.path() + "/journal", ignored);
}

result_of<done> journaled_store::bootstrap(cluster_id cluster,
                                           configuration_ptr initial) {
  return below_->bootstrap(cluster, std::move(initial));
}

result_of<recovered_log> journaled_store::recover(group_id group,
                                                  size_t max_recent_bytes) {
  if (auto ok = empty_journal(); !ok)
    return ok.error();
  return below_->recover(group, max_recent_bytes);
}

result_of<done> journaled_store::commit(std::span<const log_write> batch) {
  if (auto& why = below_->failed())
    return *why;
  auto written = write_to_journal(batch);
  if (!written)
    return written.error();
  if (!*written)
    if (auto ok = write_through(batch); !ok)
      return ok;
  ++commits_;
  return done{};
}

result_of<done> journaled_store::sync() {
  if (auto& why = below_->failed())
    return *why;
  return done{};
}

size_t journaled_store::free_space() const {
  auto result = below_->free_space();
  return result - std::min(result, pending_bytes_);
}

bool journaled_store::reclaim_space() {
  // A full disk does no harm here. If the store failed, the next call says so.
  if (!below_->failed() && is_due())
    (void) take_over();
  return below_->reclaim_space();
}

std::unique_ptr<log_reader> journaled_store::reader() {
  return std::make_unique<journaled_reader>(below_->reader(), overlay_,
                                            below_->has_failed());
}

journal_mark journaled_store::mark() const {
  return {below_->mark()->ring, journal_.newest()};
}

bool journaled_store::is_due() const {
  return pending_entries_ >= entries_at_a_time
         || journal_.newest() - taken_ >= journal_.blocks() / share_in_use;
}

result_of<done> journaled_store::take_over() {
  if (taken_ == journal_.newest())
    return done{};
  if (auto ok = below_->commit(pending_, mark()); !ok)
    return ok;
  forget_pending();
  // This commit made the previous one durable.
  journal_.release(taken_);
  taken_ = journal_.newest();
  return done{};
}

result_of<done> journaled_store::empty_journal() {
  if (auto ok = take_over(); !ok)
    return ok;
  if (auto ok = below_->sync(); !ok)
    return ok;
  journal_.release(taken_);
  return done{};
}

result_of<done>
journaled_store::write_through(std::span<const log_write> batch) {
  auto all = pending_;
  all.insert(all.end(), batch.begin(), batch.end());
  if (auto ok = below_->commit(all, mark()); !ok)
    return ok;
  if (auto ok = below_->sync(); !ok)
    return ok;
  forget_pending();
  taken_ = journal_.newest();
  journal_.restart(taken_);
  journal_is_broken_ = false;
  return done{};
}

bool journaled_store::can_be_taken_over(
  std::span<const log_write> batch) const {
  for (auto& x : batch) {
    // A new group needs a table, and their number is limited.
    if (!below_->has(x.group))
      return false;
    // Rare. And so only LMDB has to know where a log begins.
    if (x.base)
      return false;
  }
  return below_->contiguous_space() > pending_bytes_ + bytes_of(batch);
}

result_of<bool>
journaled_store::write_to_journal(std::span<const log_write> batch) {
  if (journal_is_broken_ || bytes_of(batch) >= large_batch
      || !can_be_taken_over(batch))
    return false;
  auto content = encode_batch(batch);
  if (!journal_.can_hold(content.size()))
    return false;
  if (!journal_.has_space_for(content.size()))
    if (auto ok = empty_journal(); !ok)
      return ok.error();
  try {
    journal_.write(content);
  } catch (const storage_error& x) {
    if (x.why().code != errc::no_space)
      return below_->give_up(x.why());
    // The file system copies on write and has no free block. The batch may or
    // may not be in the journal; writing it to LMDB settles that.
    journal_is_broken_ = true;
    return false;
  }
  for (auto& x : batch)
    pending_entries_ += x.append.size();
  pending_bytes_ += bytes_of(batch);
  pending_.insert(pending_.end(), batch.begin(), batch.end());
  overlay_.add(batch);
  return true;
}

void journaled_store::forget_pending() {
  overlay_.clear();
  pending_.clear();
  pending_entries_ = 0;
  pending_bytes_ = 0;
}

result_of<std::unique_ptr<log_store>> open_log_store(const store_settings& xs) {
  auto below = lmdb_store::open(xs);
  if (!below)
    return below.error();
  using store_ptr = std::unique_ptr<log_store>;
  auto result = guarded([&]() -> result_of<store_ptr> {
    if (xs.journal_bytes == 0) {
      journaled_store::remove(**below);
      return store_ptr{std::move(*below)};
    }
    return store_ptr{std::make_unique<journaled_store>(
      std::move(*below), xs.incarnation.value, xs.journal_bytes)};
  });
  if (!result)
    return failure{result.error().code, "cannot use the data directory "
                                          + xs.directory + ": "
                                          + result.error().text};
  return result;
}

} // namespace caf::raft::storage
