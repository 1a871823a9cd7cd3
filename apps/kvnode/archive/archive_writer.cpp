#include "kvnode/archive/archive_writer.hpp"

#include "kvnode/archive/archive_rules.hpp"

#include <fmt/format.h>

#include <fcntl.h>

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace kvnode::archive {

namespace {

/// A start reads the last segment.
constexpr uint64_t largest_segment = 16 << 20;

constexpr uint64_t segments_within_limit = 16;

// The pauses after a base has failed.
constexpr raft::timespan shortest_base_pause = std::chrono::seconds(1);
constexpr raft::timespan longest_base_pause = std::chrono::seconds(60);

/// Longer than an election usually takes.
constexpr auto most_time_cut_off = std::chrono::seconds(5);

constexpr auto unfinished_base = "unfinished-base";

void flush_directory(const std::filesystem::path& path) {
  open_file{path, O_RDONLY | O_DIRECTORY}.flush();
}

} // namespace

/// After a failure, only the files tell what was stored. So it opens them again.
template <class F>
void writer::attempt(raft::wall_time now, F f) {
  try {
    f();
  } catch (const std::exception& ex) {
    std::error_code ignored;
    if (segment_ && segment_bytes_ == 0)
      std::filesystem::remove(segment_->path(), ignored);
    segment_.reset();
    if (!is_writing_base_)
      lock_.reset();
    next_ = {};
    last_known_.reset();
    openings_.last = now;
    counts_.failure = ex.what();
    // The names of files differ from one attempt to the next.
    auto* error = dynamic_cast<const std::system_error*>(&ex);
    std::string kind = error != nullptr ? error->code().message() : ex.what();
    if (std::exchange(problem_, kind) != kind)
      cfg_.say(raft::log_level::error,
               fmt::format("the archive is not written: {}. Retrying",
                           ex.what()));
  }
}

void writer::take(applied_page page, raft::wall_time now) {
  if (!page.is_cut_off) {
    cut_off_at_.reset();
    left_at_ = {};
  }
  attempt(now, [&] {
    if (!next_ && !open(page, now))
      return;
    if (last_known_)
      compare_last(page);
    if (!page.content.empty() && page.content.front().index() == next_) {
      append(page.content, now);
    } else if (next_ < page.oldest && next_ <= page.applied) {
      ++counts_.gaps;
      cfg_.say(raft::log_level::warning,
               fmt::format("the archive lacks entries {} to {}, since "
                           "the log no longer has them. It goes on with a "
                           "new base",
                           next_.value, page.applied.value));
      skip_to(page.applied, now);
    }
    if (tidyings_.is_due(now))
      tidy(now);
    // A member with another history must not change the archive.
    if (check_ && !last_known_)
      read_back(now);
    if (page.is_cut_off)
      give_way(page, now);
  });
  if (flushes_.is_due(now))
    flush(now);
  if (is_standing_by_ && inspections_.is_due(now))
    inspect(page.applied, now);
  else if (next_ > page.applied && has_current_base(files_) && !check_)
    set_complete(now);
}

void writer::set_complete(raft::wall_time at) {
  counts_.complete_at = at;
  counts_.failure.clear();
}

/// The member that has the lock may hang. It is always a little behind, so this looks for
/// the entries that were applied at the last inspection.
void writer::inspect(raft::index_t applied, raft::wall_time now) {
  auto then = std::exchange(inspections_.last, now);
  auto wanted = std::exchange(inspected_, applied);
  counts_.failure_of_base.clear();
  try {
    if (auto files = list(path_); then && has_current_base(files)
                                  && last_index(files, cluster_) >= wanted)
      set_complete(*then);
  } catch (const std::exception&) {
    // The other member may be removing files. A lasting failure shows in `complete_at`.
  }
}

void writer::flush(raft::wall_time now) {
  if (!segment_ || is_flushed_)
    return;
  flushes_.last = now;
  attempt(now, [&] {
    segment_->flush();
    is_flushed_ = true;
    if (!std::exchange(problem_, {}).empty())
      cfg_.say(raft::log_level::info, "the archive is written again");
  });
}

bool writer::open(const applied_page& page, raft::wall_time now) {
  if (!page.cluster || page.applied <= left_at_ || is_writing_base_
      || !openings_.is_due(now))
    return false;
  openings_.last = now;
  auto has_stood_by = std::exchange(is_standing_by_, false);
  cluster_ = page.cluster;
  path_ = std::filesystem::path{cfg_.directory} / to_string(cluster_);
  mount_.check(cfg_.directory);
  if (std::filesystem::create_directories(path_)) {
    std::filesystem::permissions(path_, std::filesystem::perms::owner_all);
    flush_directory(cfg_.directory);
  }
  is_standing_by_ = !lock_.emplace(path_ / "lock", O_RDWR | O_CREAT).try_lock();
  if (is_standing_by_) {
    if (!has_stood_by)
      cfg_.say(raft::log_level::info,
               fmt::format("another member writes the archive in {}; this one "
                           "takes over when it stops",
                           path_.string()));
    return false;
  }
  // Some file systems make the writer of a base use a temporary name.
  for (auto& x : std::filesystem::directory_iterator{path_})
    if (x.path().filename().string().starts_with(unfinished_base))
      std::filesystem::remove(x);
  auto had_base = !files_.bases.empty();
  files_ = list(path_);
  written_.clear();
  if (had_base && files_.bases.empty()) {
    ++counts_.gaps;
    cfg_.say(raft::log_level::warning,
             "the archive has lost its bases. It goes on with a new one");
  }
  check_.reset();
  find_end(page.applied, now);
  read_log(files_, cluster_, next_ - 1, [this](const timed_entry& x) {
    last_known_ = x.entry;
    return false;
  });
  if (problem_.empty())
    cfg_.say(raft::log_level::info,
             fmt::format("archiving the log in {} from entry {} on",
                         path_.string(), next_.value));
  begin_read_back();
  tidy(now);
  return true;
}

/// Without a current base, a new one is due, and no older file is needed.
void writer::begin_read_back() {
  if (has_current_base(files_))
    check_.emplace(files_, cluster_, next_);
}

/// Sets `next_` to the entry after those that are on the disk.
void writer::find_end(raft::index_t applied, raft::wall_time now) {
  // The last writer may have ended before it flushed, or have failed to flush.
  if (!files_.segments.empty()) {
    open_file segment{files_.segments.back().path, O_RDONLY};
    segment.flush();
    segment.drop_cache();
  }
  raft::index_t last;
  try {
    last = last_index(files_, cluster_);
  } catch (const std::system_error& x) {
    if (x.code() != std::errc::io_error
        || applied < files_.segments.back().index)
      throw;
    next_ = applied + 1;
    return begin_anew(x.what(), now);
  }
  if (last)
    next_ = last + 1;
  else
    skip_to(applied, now);
}

/// A member that is cut off must not keep the others from writing a shared directory.
void writer::give_way(const applied_page& page, raft::wall_time now) {
  cut_off_at_ = std::min(cut_off_at_.value_or(now), now);
  if (now - *cut_off_at_ < most_time_cut_off || next_ <= page.applied
      || is_writing_base_)
    return;
  close_segment();
  lock_.reset();
  last_known_.reset();
  next_ = {};
  left_at_ = page.applied;
  is_standing_by_ = true;
  cfg_.say(
    raft::log_level::info,
    "this member does not follow a leader; another one may write its archive");
}

/// A cluster that is started from old copies of all its directories keeps its id, and
/// uses indexes again. Its log must not continue the one that it has abandoned.
void writer::compare_last(applied_page& page) {
  auto& xs = page.content;
  if (!xs.empty() && xs.front().index() == last_known_->index()) {
    // The archive has skipped entries without their content.
    auto is_skipped = last_known_->kind() == raft::entry_kind::noop
                      && last_known_->payload().empty();
    if (is_skipped
          ? xs.front().term() != last_known_->term()
          : !std::ranges::equal(xs.front().record(), last_known_->record()))
      throw std::runtime_error{fmt::format(
        "{} has another entry {} than this member. Move that directory aside",
        path_.string(), next_.value - 1)};
    xs.erase(xs.begin());
    last_known_.reset();
  } else if (page.oldest >= next_) {
    last_known_.reset();
  }
}

/// The file for the gap comes first, so that a later process knows of it, too.
void writer::skip_to(raft::index_t last, raft::wall_time now) {
  close_segment();
  check_.reset();
  open_file{path_ / name_of("gap", last, now), O_WRONLY | O_CREAT}.flush();
  flush_directory(path_);
  next_ = last + 1;
  tidy(now);
  // If the member lags, the newest base may be beyond the gap.
  begin_read_back();
}

void writer::append(raft::entries& xs, raft::wall_time now) {
  if (!cfg_.skipped.empty())
    for (auto& x : xs)
      if (x.kind() == raft::entry_kind::command
          && cfg_.skipped.contains(x.id()))
        x = raft::entry::make(x.index(), x.term(), raft::entry_kind::noop, {});
  if (!segment_) {
    segment_bytes_ = 0;
    // An empty segment with this index may have a later time. Ours must sort after it.
    auto time = now;
    if (auto& all = files_.segments; !all.empty() && all.back().index == next_)
      time = std::max<raft::wall_time>(now,
                                       all.back().time + raft::timespan{1});
    segment_.emplace(path_ / name_of("log", next_, time),
                     O_WRONLY | O_CREAT | O_EXCL | O_APPEND);
    flush_directory(path_);
  }
  auto block = encode_block(cluster_, xs, now);
  segment_->write(block);
  segment_bytes_ += block.size();
  written_[segment_->path()] = segment_bytes_;
  is_flushed_ = false;
  next_ = xs.back().index() + 1;
  if (segment_bytes_
      >= std::min(largest_segment, cfg_.kept.bytes / segments_within_limit))
    close_segment();
}

void writer::close_segment() {
  if (segment_)
    segment_->flush();
  segment_.reset();
}

/// Looks at the files that the newest state needs, as `files_` and `written_` have them.
std::optional<std::filesystem::path> writer::lost_file() const {
  auto lacks = [](const std::filesystem::path& x, uint64_t size) {
    return (exists(x) ? file_size(x) : 0) < size;
  };
  if (files_.bases.empty())
    return std::nullopt;
  auto& base = files_.bases.back();
  if (lacks(base.path, base.size))
    return base.path;
  // Without this file, the next base would no longer be due.
  if (!has_current_base(files_) && !exists(files_.gaps.back().path))
    return files_.gaps.back().path;
  for (auto& [path, size] : written_)
    if (lacks(path, size))
      return path;
  for (auto i = files_.segments.rbegin(); i != files_.segments.rend(); ++i) {
    if (lacks(i->path, i->size))
      return i->path;
    if (i->index <= base.index + 1)
      break;
  }
  return std::nullopt;
}

/// Readers take the last segment that begins before an entry. So one from a late copy, or
/// from a former writer, can hide ours. The next opening continues what readers see.
void writer::refuse_foreign_segments(const listing& found) {
  auto known = std::exchange(written_, {});
  for (auto& x : files_.segments)
    known.emplace(x.path, x.size);
  for (auto& x : found.segments)
    if (!known.contains(x.path))
      throw std::runtime_error{"somebody else has added a part of the log to "
                               + path_.string()};
}

void writer::read_back(raft::wall_time now) {
  switch (check_->step()) {
    case chain_check::result::unfinished:
      return;
    case chain_check::result::intact:
      return check_.reset();
    case chain_check::result::base_is_damaged:
      set_base_aside(check_->base());
      return begin_anew(
        fmt::format("the newest base in {} is damaged or unreadable",
                    path_.string()),
        now);
    case chain_check::result::is_incomplete:
      return begin_anew(fmt::format("entry {} cannot be restored from {}",
                                    check_->next().value, path_.string()),
                        now);
  }
}

/// Has no effect unless this is the newest base. Keeps the file, since an error in reading it may pass.
void writer::set_base_aside(const std::filesystem::path& base) {
  if (files_.bases.empty() || files_.bases.back().path != base)
    return;
  std::filesystem::rename(base,
                          path_ / ("damaged-" + base.filename().string()));
  files_.bases.pop_back();
}

void writer::begin_anew(const std::string& reason, raft::wall_time now) {
  ++counts_.gaps;
  cfg_.say(raft::log_level::warning,
           reason + ". The archive goes on with a new base");
  skip_to(next_ - 1, now);
}

void writer::tidy(raft::wall_time now) {
  tidyings_.last = now;
  if (!lock_->is_in_place() || (segment_ && !segment_->is_in_place()))
    throw std::runtime_error{"files in " + path_.string()
                             + " were removed or replaced"};
  auto lost = lost_file();
  auto found = list(path_);
  refuse_foreign_segments(found);
  files_ = std::move(found);
  if (lost && next_) {
    set_base_aside(*lost);
    return begin_anew(lost->string() + " was removed or shortened", now);
  }
  if (auto xs = expired_files(files_, cfg_.kept, now); !xs.empty()) {
    for (auto& x : xs)
      std::filesystem::remove(x.path);
    files_ = list(path_);
  }
  counts_.bytes = files_.bytes();
}

std::optional<std::filesystem::path> writer::begin_base(raft::wall_time now) {
  // Until the last entry is compared, the member may have another history.
  if (!next_ || last_known_ || is_writing_base_ || !failed_bases_.is_due(now)
      || !is_base_due(files_, cfg_.kept, next_ - 1, now))
    return std::nullopt;
  is_writing_base_ = true;
  return path_ / unfinished_base;
}

void writer::end_base(const raft::result_of<raft::index_t>& index,
                      raft::wall_time now) {
  is_writing_base_ = false;
  if (!index) {
    // A single failure is normal, as when a new cluster switches its version.
    auto is_first = !std::exchange(failed_bases_.last, now);
    if (!is_first)
      counts_.failure_of_base = index.error().text;
    failed_bases_.pause = std::clamp(2 * failed_bases_.pause,
                                     shortest_base_pause, longest_base_pause);
    return cfg_.say(is_first ? raft::log_level::info : raft::log_level::error,
                    fmt::format("cannot write a base of the archive: {}. "
                                "Retrying",
                                index.error().text));
  }
  failed_bases_ = {};
  counts_.failure_of_base.clear();
  attempt(now, [&] {
    std::filesystem::rename(path_ / unfinished_base,
                            path_ / name_of("base", *index, now));
    flush_directory(path_);
    check_.reset();
    cfg_.say(raft::log_level::info,
             fmt::format("the archive has a base at entry {}", index->value));
    // Then the log before the base can be removed by itself.
    close_segment();
    tidy(now);
  });
}

} // namespace kvnode::archive
