#include "kvnode/store/comparison_table.hpp"

#include "kvnode/store/key_table.hpp"

#include <algorithm>
#include <utility>

namespace kvnode {

void comparison_table::begin(raft::index_t entry, version_t revision,
                             std::unique_ptr<raft::state_view> view) {
  std::lock_guard guard{mutex_};
  stop_hashing();
  view_ = std::move(view);
  progress_.entry = entry;
  progress_.revision = revision;
  progress_.is_hashing = true;
  progress_.own_hash = 0;
  progress_.reports.clear();
}

void comparison_table::hash_more() {
  if (!view_)
    return;
  // Members skip different garbage, so their reads end at different places.
  auto has_more = false;
  try {
    has_more = view_->read(unhashed_, piece_size - unhashed_.size());
  } catch (const raft::in_machine::snapshot_postponed&) {
    // A damaged value has its own report, and this member makes none of its hash.
    std::lock_guard guard{mutex_};
    return stop_hashing();
  }
  auto rest = raft::as_text(unhashed_);
  while (rest.size() >= piece_size || (!has_more && !rest.empty())) {
    auto piece = rest.substr(0, piece_size);
    hash_so_far_ = sip_hash({hash_so_far_, 0}, piece);
    rest.remove_prefix(piece.size());
  }
  unhashed_.erase(unhashed_.begin(),
                  unhashed_.end() - static_cast<std::ptrdiff_t>(rest.size()));
  if (has_more)
    return;
  std::lock_guard guard{mutex_};
  progress_.own_hash = std::max(hash_so_far_, uint64_t{1});
  stop_hashing();
}

void comparison_table::hash_for(size_t command_size) {
  // About the memory of a change beside its key and value.
  constexpr size_t overhead = 128;
  owed_ += 2 * (command_size + overhead);
  while (owed_ >= piece_size) {
    owed_ -= piece_size;
    hash_more();
  }
}

void comparison_table::add(const report_hash& x) {
  std::lock_guard guard{mutex_};
  if (x.entry == progress_.entry)
    progress_.reports[x.member] = x;
}

void comparison_table::add(const comparison_verdict& x) {
  std::lock_guard guard{mutex_};
  // A verdict that comes after the next comparison has begun is outdated.
  if (x.entry <= progress_.verdict.entry || x.entry < progress_.entry)
    return;
  progress_.verdict = x;
  if (progress_.is_judged())
    progress_.is_wrong = progress_.own_hash != x.right_hash;
  is_wrong_ = progress_.is_wrong;
  stop_hashing();
}

void comparison_table::forget_state() {
  std::lock_guard guard{mutex_};
  stop_hashing();
  progress_ = {.verdict = progress_.verdict, .loads = progress_.loads + 1};
  is_wrong_ = false;
}

comparison_progress comparison_table::progress() const {
  std::lock_guard guard{mutex_};
  return progress_;
}

comparison_news comparison_table::news() const {
  std::lock_guard guard{mutex_};
  return news_;
}

void comparison_table::publish(comparison_news x) {
  std::lock_guard guard{mutex_};
  news_ = std::move(x);
}

/// @pre The mutex is locked.
void comparison_table::stop_hashing() {
  view_.reset();
  unhashed_ = raft::bytes{};
  hash_so_far_ = 0;
  owed_ = 0;
  progress_.is_hashing = false;
}

} // namespace kvnode
