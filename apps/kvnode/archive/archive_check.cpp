#include "kvnode/archive/archive_check.hpp"

#include <fcntl.h>

#include <algorithm>
#include <system_error>
#include <utility>

namespace kvnode::archive {

namespace {

/// A step ends once it has read this much.
constexpr uint64_t step_bytes = 4 << 20;

} // namespace

void check_base(const backup_file::summary& content, const file& base,
                raft::cluster_id cluster) {
  if (content.cluster != cluster.value || content.index != base.index.value)
    throw backup_file::unreadable{"it is of another cluster or entry"};
}

chain_check::chain_check(listing files, raft::cluster_id cluster,
                         raft::index_t end)
  : files_(std::move(files)),
    cluster_(cluster),
    next_(files_.bases.back().index + 1),
    end_(end),
    base_(std::in_place, files_.bases.back().path, O_RDONLY),
    base_bytes_left_(files_.bases.back().size) {
  // nop
}

chain_check::result chain_check::step() {
  try {
    return read_segments(read_base());
  } catch (const backup_file::unreadable&) {
    return result::base_is_damaged;
  } catch (const std::system_error&) {
    return base_ ? result::base_is_damaged : result::is_incomplete;
  }
}

/// @param bytes What this step has read already.
chain_check::result chain_check::read_segments(uint64_t bytes) {
  while (next_ < end_ && bytes < step_bytes) {
    auto& all = files_.segments;
    auto later = std::ranges::upper_bound(all, next_, {}, &file::index);
    auto limit = later == all.end() ? end_ : std::min(later->index, end_);
    next_ = read_log(files_, cluster_, next_, [&](const timed_entry& x) {
      bytes += x.entry.record().size();
      return x.entry.index() < limit;
    });
    if (next_ < limit)
      return result::is_incomplete;
  }
  return base_ || next_ < end_ ? result::unfinished : result::intact;
}

uint64_t chain_check::read_base() {
  if (!base_)
    return 0;
  raft::bytes piece(std::min(base_bytes_left_, step_bytes));
  if (!base_->read(piece))
    throw backup_file::unreadable{"the backup is cut short"};
  base_reader_.write(raft::as_text(piece));
  base_bytes_left_ -= piece.size();
  if (base_bytes_left_ == 0) {
    base_.reset();
    check_base(base_reader_.finish(), files_.bases.back(), cluster_);
  }
  return piece.size();
}

} // namespace kvnode::archive
