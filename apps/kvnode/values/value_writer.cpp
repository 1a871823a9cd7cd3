#include "kvnode/values/cleaning_rule.hpp"
#include "kvnode/values/value_store.hpp"

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

// The part of a value_store that appends new values to its last file.

namespace kvnode {

namespace {

/// A power failure can tear all of a page that is being written.
constexpr uint64_t page_of_disk = 4096;

/// Whether space or file descriptors are missing, which may be there later.
bool may_pass(const std::system_error& x, bool is_flush) {
  auto code = x.code().value();
  // After a failed flush, the kernel may have dropped what it could not write.
  return code == EMFILE || code == ENFILE
         || (!is_flush && (code == ENOSPC || code == EDQUOT || code == EFBIG));
}

} // namespace

bool value_store::write_step() {
  if (has_failed_)
    return false;
  std::unique_lock guard{mutex_};
  uint64_t from = written_;
  auto must_flush = flushed_ < wanted_flush_ && from >= wanted_flush_;
  if (wants_new_tail_ && from >= wanted_flush_) {
    wants_new_tail_ = false;
    tail_position_.reset();
    guard.unlock();
    tail_ = nullptr;
    cleaner_->wake();
    return true;
  }
  // The last block still grows, and is written only for a flush.
  auto end = std::max(wanted_flush_,
                      recent_.empty() ? 0 : recent_.back().position);
  block source;
  if (!must_flush && from >= end)
    return false;
  if (!must_flush) {
    auto found = block_at(from);
    source = *found;
    if (++found != recent_.end())
      end = found->position;
  }
  guard.unlock();
  // After a full disk, the waiting values may be mostly garbage. They could fill the space
  // that the cleaner needs, so the writer and the cleaner take turns.
  if (!must_flush && cfg_.runner && folder_->lacks_space(unwritten_bytes())
      && cleaned_ != from) {
    cleaner_->wake();
    return false;
  }
  try {
    if (must_flush)
      flush_files();
    else
      write_piece(from, {source.content.get() + (from - source.position),
                         end - from});
    return true;
  } catch (const std::system_error& x) {
    if (may_pass(x, must_flush) && cfg_.runner) {
      guard.lock();
      trouble_.writing = last_failure_ = x.what();
      return false;
    }
    has_failed_ = true;
    if (!cfg_.on_failure)
      throw cannot_store_values{x.what()};
    cfg_.on_failure(x.what());
    return false;
  }
}

/// Can be repeated after a failure.
void value_store::write_piece(uint64_t position, raft::bytes_view piece) {
  if (!tail_
      || tail_size_ >= full_file_size(live_bytes_, cfg_.least_file_bytes)) {
    tail_ = folder_->create();
    tail_size_ = 0;
    has_new_names_ = true;
    std::lock_guard guard{mutex_};
    tail_position_.reset();
  }
  if (unflushed_.empty() || unflushed_.back().lock() != tail_)
    unflushed_.push_back(tail_);
  tail_->write(tail_size_, piece);
  extent added{position, static_cast<uint32_t>(tail_size_),
               static_cast<uint32_t>(piece.size())};
  tail_size_ += piece.size();
  folder_->measure_space();
  {
    std::lock_guard guard{mutex_};
    tail_position_ = tail_position_.value_or(position);
    auto& to = segments_[*tail_position_];
    auto extents = to.extents ? *to.extents : extent_list{};
    append(extents, added);
    to.file = tail_;
    to.extents = std::make_shared<extent_list>(std::move(extents));
    to.size = tail_size_;
    to.stored_bytes += piece.size();
    written_ = added.end();
    // The cleaner sees only free bytes, and may have lacked something else, such as inodes.
    if (!last_failure_.empty())
      trouble_.cleaning = {};
    trouble_.writing = last_failure_ = {};
  }
  forget_written_blocks();
  if (added.offset == 0)
    cleaner_->wake();
}

/// Can be repeated after a lack of file descriptors.
void value_store::flush_files() {
  for (auto& x : unflushed_)
    if (auto file = x.lock())
      file->flush();
  unflushed_.clear();
  if (has_new_names_)
    folder_->disk().flush_names();
  has_new_names_ = false;
  // No later write touches a page that a checkpoint needs.
  tail_size_ = (tail_size_ + page_of_disk - 1) / page_of_disk * page_of_disk;
  flushed_ = written_.load();
  std::lock_guard guard{mutex_};
  trouble_.writing = last_failure_ = {};
}

/// @param up_to The blocks before this position go even if there is memory for them.
void value_store::forget_written_blocks(uint64_t up_to) {
  std::vector<block> freed;
  std::lock_guard guard{mutex_};
  while (
    recent_.size() > 1 && recent_[1].position <= written_
    && (recent_bytes_ > cfg_.recent_bytes || recent_[0].position < up_to)) {
    recent_bytes_ -= recent_.front().capacity;
    freed.push_back(std::move(recent_.front()));
    recent_.pop_front();
  }
}

} // namespace kvnode
