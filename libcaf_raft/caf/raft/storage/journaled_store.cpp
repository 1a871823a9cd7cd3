#include "caf/raft/storage/journaled_store.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/storage/member_note.hpp"
#include "caf/raft/storage/storage_error.hpp"
#include "caf/raft/storage/tail_journal.hpp"

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <map>
#include <mutex>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

namespace caf::raft::storage {

namespace {

/// Copy the journal to LMDB when it has so many entries: enough to cost little,
/// few enough not to delay the next commit for long.
constexpr size_t entries_at_a_time = 2048;

/// Each group changes a page of its own then. So with many groups, wait for so
/// many entries of each.
constexpr size_t entries_for_a_group = 32;

/// Copy it earlier if one block in four is in use.
constexpr uint64_t share_in_use = 4;

/// Writing a batch of this size twice costs more than the second flush of LMDB.
constexpr size_t large_batch = 256 << 10;

bool has_base(std::span<const log_write> batch) {
  return std::ranges::any_of(batch, [](auto& x) { return x.base.has_value(); });
}

/// Decides which writes go where. The classes below it throw; this one turns
/// their errors into values, and refuses everything after a failure.
class journaled_store : public log_store {
public:
  explicit journaled_store(const store_settings& xs)
    : lmdb_(xs),
      codec_(xs.codec),
      on_bootstrap_(xs.on_bootstrap) {
    if (xs.notes_members)
      open_note();
    if (has_journal())
      take_over_what_was_left();
    lmdb_.share_tables();
    if (xs.journal_bytes > 0) {
      open_journal(xs.incarnation.value, xs.journal_bytes);
      return;
    }
    // LMDB must forget the journal first: one that it knows must exist.
    forget_journal();
    std::error_code ignored;
    std::filesystem::remove(lmdb_.path() + "/journal", ignored);
  }

  const identity& owner() const override {
    return lmdb_.owner();
  }

  result_of<done> bootstrap(cluster_id cluster,
                            configuration_ptr initial) override {
    CAF_RAFT_ASSERT(cluster && initial != nullptr);
    if (owner().cluster == cluster)
      return done{};
    if (owner().cluster)
      return failure{errc::wrong_cluster,
                     "this member already belongs to cluster "
                       + to_string(owner().cluster)};
    return attempt([&] {
      lmdb_.bootstrap(cluster, std::move(initial));
      sync_lmdb();
      if (on_bootstrap_)
        on_bootstrap_(cluster);
      save_note();
    });
  }

  result_of<done> store_founding(bytes record) override {
    return attempt([&] {
      lmdb_.store_founding(std::move(record));
      sync_lmdb();
    });
  }

  /// Complete, since the first write of a group goes to LMDB directly.
  std::vector<group_id> groups() const override {
    std::vector<group_id> result;
    result.reserve(lmdb_.groups().size());
    for (auto& [id, log] : lmdb_.groups())
      result.push_back(id);
    return result;
  }

  result_of<recovered_log> recover(group_id group,
                                   size_t max_recent_bytes) override {
    auto ok = attempt([&] {
      if (!journal_)
        sync_lmdb();
      else if (pending_.contains(group))
        write_through({});
    });
    if (!ok)
      return ok.error();
    return guarded([&] {
      auto result = lmdb_.recover(group, max_recent_bytes);
      correct_note(group, result.configurations);
      return result;
    });
  }

  result_of<done> commit(std::span<const log_write> batch) override {
    return attempt([&] {
      // Its snapshot has gone into another directory.
      if (has_base(batch) && !lmdb_.is_in_place())
        throw unusable("the log in " + lmdb_.path() + " was moved or removed");
      if (!journal_)
        lmdb_.commit(batch);
      else if (!write_to_journal(batch))
        write_through(batch);
      ++commits_;
      // The flush of a commit of LMDB makes only the previous one durable.
      durable_ = journal_ ? commits_ : commits_ - 1;
      add_to_note(batch);
    });
  }

  uint64_t durable_commits() const override {
    return durable_;
  }

  result_of<done> sync() override {
    return attempt([&] {
      if (durable_ < commits_)
        sync_lmdb();
    });
  }

  bool needs_seal() const override {
    return needs_seal_;
  }

  /// A later batch shows that those before it were complete.
  result_of<done> seal() override {
    return attempt([&] {
      if (needs_seal_ && !write_to_journal({}))
        write_through({});
    });
  }

  bool is_in_place() const override {
    return lmdb_.is_in_place();
  }

  result_of<done> restore_removed_files() override {
    return attempt([&] {
      replace_lost_journal();
      if (owes_note_
          || is_missing(std::filesystem::path{lmdb_.path()} / member_note_name))
        save_note();
    });
  }

  bool use_newest_format() override {
    return lmdb_.use_newest_format();
  }

  size_t free_space() const override {
    auto result = lmdb_.free_space();
    return result - std::min(result, pending_bytes_);
  }

  bool reclaim_space() override {
    // A full disk does no harm here. If the store fails, the next call says so.
    if (journal_)
      (void) attempt([&] { take_over_if_due(); });
    auto is_all = true;
    (void) attempt([&] { is_all = lmdb_.reclaim_space(); });
    return is_all;
  }

  void raise_reserve(size_t bytes) override {
    // `free_space` leaves room for the writes in the journal.
    lmdb_.raise_reserve(bytes + pending_bytes_);
  }

  void raise_limit(size_t bytes) override {
    lmdb_.raise_limit(bytes + pending_bytes_);
  }

  /// Reads the newest entries from the pending writes, all others from LMDB. A write
  /// is pending until LMDB has it, so an entry that is not found here is found there.
  result_of<entries> read(group_id group, index_t first, index_t last,
                          size_t max_bytes) const override {
    if (has_failed_)
      return failure{errc::storage_failed, "the log store has failed"};
    if (first >= last)
      return failure{errc::invalid_argument, "the range of entries is empty"};
    std::unique_lock guard{pending_mutex_};
    auto i = pending_.find(group);
    auto begin = i == pending_.end() ? index_t{} : i->second.truncate_from;
    if (!begin || first < begin) {
      guard.unlock();
      last = begin ? std::min(last, begin) : last;
      return guarded([&] { return lmdb_.read(group, first, last, max_bytes); });
    }
    auto& xs = i->second.append;
    auto end = begin + xs.size();
    if (first >= end)
      return not_available(group, first,
                           "the log ends with " + to_string(end - 1));
    entries result;
    size_t total = 0;
    for (auto index = first; index < std::min(last, end); ++index) {
      total += xs[index - begin].record().size();
      if (!result.empty() && total > max_bytes)
        break;
      result.push_back(xs[index - begin]);
    }
    return result;
  }

private:
  /// Runs `f` unless the store has failed. Every error but `no_space` makes the
  /// store and its readers refuse everything from then on.
  template <class F>
  result_of<done> attempt(F f) {
    if (has_failed_)
      return failure_;
    auto result = guarded(f);
    if (result || result.error().code == errc::no_space)
      return result;
    failure_.text = result.error().text;
    failure_.cause = result.error().cause;
    has_failed_ = true;
    return failure_;
  }

  void sync_lmdb() {
    lmdb_.sync();
    durable_ = commits_;
  }

  // -- the note of the members ------------------------------------------------

  void open_note() {
    note_ = read_member_note(lmdb_.path(), codec_);
    if (!note_ || note_->owner.incarnation != lmdb_.owner().incarnation)
      note_ = member_note{};
  }

  void save_note() {
    if (!note_ || !owner().cluster || !lmdb_.is_in_place())
      return;
    note_->owner = owner();
    owes_note_ = !write_member_note(lmdb_.path(), *note_, codec_);
  }

  void add_to_note(std::span<const log_write> batch) {
    auto has_changed = false;
    for (auto& x : batch)
      has_changed |= note_ && note_->add(x);
    if (has_changed)
      save_note();
  }

  /// A crash, a truncation or an earlier release may have left the note behind.
  void correct_note(group_id group,
                    const std::vector<placed_configuration>& stored) {
    if (!note_ || !member_note::covers(group))
      return;
    if (stored.empty() || !stored.back().value)
      note_->groups.erase(group);
    else
      note_->groups[group] = stored.back();
    save_note();
  }

  // -- opening ----------------------------------------------------------------

  /// Checks whether LMDB knows of a journal. Any other file is ignored.
  bool has_journal() const {
    return lmdb_.mark().ring != 0;
  }

  void set_mark(const journal_mark& to) {
    lmdb_.commit({}, to);
    lmdb_.sync();
  }

  void forget_journal() {
    if (has_journal())
      set_mark(journal_mark{});
  }

  /// Copies what an earlier process left in the journal to LMDB.
  void take_over_what_was_left() {
    auto mark = lmdb_.mark();
    auto left = tail_journal{lmdb_.path(), mark.ring}.recover(mark.taken);
    std::vector<log_write> writes;
    for (auto& batch : left.batches)
      decode_batch(batch, writes);
    // Numbers that may already be in the ring are not reused.
    if (left.newest != mark.taken)
      lmdb_.commit(writes, journal_mark{mark.ring, left.newest});
    lmdb_.sync();
  }

  /// Opens the journal, whose content is in LMDB. Creates a new one with this id
  /// if there is none of this size.
  void open_journal(uint64_t new_ring, size_t bytes) {
    constexpr auto block = tail_journal::block_size;
    if (has_journal())
      journal_.emplace(lmdb_.path(), lmdb_.mark().ring);
    if (!journal_ || journal_->size() != bytes / block * block) {
      forget_journal();
      // LMDB learns of the journal only when that is complete.
      tail_journal::create(lmdb_.path(), new_ring, bytes);
      set_mark({.ring = new_ring, .taken = 0});
      journal_.emplace(lmdb_.path(), new_ring);
    }
    journal_->restart(lmdb_.mark().taken);
    journal_->mend();
  }

  /// The writes of a journal that somebody has removed are still in memory.
  void replace_lost_journal() {
    if (!journal_ || !journal_->has_lost_its_name() || !lmdb_.is_in_place())
      return;
    write_through({});
    // With another id, the old file is refused if it comes back.
    auto ring = ~lmdb_.mark().ring * 3 | 1;
    auto size = journal_->size();
    journal_.reset();
    forget_journal();
    open_journal(ring, size);
  }

  // -- writing, with a journal ------------------------------------------------

  /// Stores a batch in the journal.
  /// @returns False if the batch must be written through instead.
  bool write_to_journal(std::span<const log_write> batch) {
    auto bytes = appended_bytes(batch);
    if (journal_is_broken_ || bytes >= large_batch
        || !can_be_taken_over(batch, bytes))
      return false;
    auto content = encode_batch(batch);
    if (!journal_->can_hold(content.size()))
      return false;
    if (!journal_->has_space_for(content.size()))
      write_through({});
    try {
      journal_->write(content);
    } catch (const storage_error& x) {
      if (x.why().code != errc::no_space)
        throw;
      // The file system copies on write and has no free block. The batch may or
      // may not be in the journal; writing it to LMDB settles that.
      journal_is_broken_ = true;
      return false;
    }
    needs_seal_ = !batch.empty();
    pending_bytes_ += bytes;
    std::lock_guard guard{pending_mutex_};
    for (auto& x : batch) {
      pending_entries_ += x.append.size();
      add_write(pending_[x.group], x);
    }
    return true;
  }

  /// Checks that the batch can be copied to LMDB later, whatever happens. The
  /// journal must not accept anything else, since its content counts as
  /// durable.
  bool can_be_taken_over(std::span<const log_write> batch, size_t bytes) const {
    auto count = pending_entries_;
    for (auto& x : batch) {
      // Rare. And so only LMDB has to know which logs exist and where they begin.
      if (x.base || x.drops || !lmdb_.groups().contains(x.group))
        return false;
      count += x.append.size();
    }
    return lmdb_.contiguous_space()
           > pending_bytes_ + bytes + lmdb_.slack_for(count);
  }

  /// Stores a batch in LMDB directly, after everything in the journal. Durable
  /// when it returns, and the whole ring is free.
  void write_through(std::span<const log_write> batch) {
    store_pending(batch);
    lmdb_.sync();
    journal_->restart(journal_->newest());
    journal_is_broken_ = false;
    needs_seal_ = false;
    // A member compacts its log to get rid of damage.
    if (has_base(batch))
      journal_->mend();
  }

  /// Copies the journal to LMDB if there is enough in it.
  void take_over_if_due() {
    auto taken_before = lmdb_.mark().taken;
    auto for_groups = pending_.size() * entries_for_a_group;
    if (pending_entries_ < std::max(entries_at_a_time, for_groups)
        && journal_->newest() - taken_before
             < journal_->blocks() / share_in_use)
      return;
    store_pending({});
    // This commit made the previous one durable.
    journal_->release(taken_before);
  }

  /// Commits the pending writes to LMDB, followed by `batch`.
  void store_pending(std::span<const log_write> batch) {
    std::vector<log_write> all;
    all.reserve(pending_.size() + batch.size());
    for (auto& [group, sum] : pending_)
      all.push_back(sum);
    all.insert(all.end(), batch.begin(), batch.end());
    lmdb_.commit(all, journal_mark{lmdb_.mark().ring, journal_->newest()});
    pending_entries_ = 0;
    pending_bytes_ = 0;
    std::lock_guard guard{pending_mutex_};
    pending_.clear();
  }

  lmdb_store lmdb_;
  configuration_codec codec_;
  std::function<void(cluster_id)> on_bootstrap_;
  /// `nullopt` if the settings ask for none.
  std::optional<member_note> note_;
  /// The last attempt to write it has failed.
  bool owes_note_ = false;
  /// `nullopt` if the settings ask for none.
  std::optional<tail_journal> journal_;
  /// For each group the sum of the writes that are in the journal, but not in LMDB.
  std::map<group_id, log_write> pending_;
  /// The writer locks this to change `pending_`, readers to read it.
  mutable std::mutex pending_mutex_;
  size_t pending_entries_ = 0;
  size_t pending_bytes_ = 0;
  /// Set if a write to the journal failed for lack of space. The next
  /// write-through makes the journal usable again.
  bool journal_is_broken_ = false;
  bool needs_seal_ = false;
  uint64_t commits_ = 0;
  uint64_t durable_ = 0;
  /// Readers look at this, too. Only the writer needs the reason.
  std::atomic<bool> has_failed_ = false;
  failure failure_{errc::storage_failed, ""};
};

} // namespace

result_of<std::unique_ptr<log_store>> open_log_store(const store_settings& xs) {
  CAF_RAFT_ASSERT(xs.id && xs.incarnation);
  CAF_RAFT_ASSERT(xs.codec.encode != nullptr && xs.codec.decode != nullptr);
  return guarded(
    [&]() -> std::unique_ptr<log_store> {
      return std::make_unique<journaled_store>(xs);
    },
    "cannot use the data directory " + xs.directory + ": ");
}

} // namespace caf::raft::storage
