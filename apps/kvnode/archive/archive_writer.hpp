#pragma once

#include "kvnode/archive/applied_page.hpp"
#include "kvnode/archive/archive_check.hpp"
#include "kvnode/archive/archive_files.hpp"
#include "kvnode/archive/archive_limits.hpp"
#include "kvnode/backup/mount_guard.hpp"

#include <caf/raft/log.hpp>

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace kvnode::archive {

struct settings {
  /// Gets a directory for each cluster.
  std::string directory;
  limits kept{};
  /// The entries of `--skip-entries`. They are archived as empty ones.
  std::set<raft::entry_id> skipped{};
  std::function<void(raft::log_level, const std::string&)> say{};
};

/// Appends a member's log to an archive. It blocks on files, and has no thread or clock.
///
/// It never changes a file that it has closed: after a crash or a failure, it begins
/// another segment with the first entry that is not intact.
class writer {
public:
  struct numbers {
    /// When the archive last had all that the member had applied, and a base for it.
    raft::wall_time complete_at{};
    uint64_t bytes = 0;
    uint64_t gaps = 0;
    /// The last failure since `complete_at`; empty if there was none.
    std::string failure{};
    /// Why several attempts to write a base have failed. An older one may still serve.
    std::string failure_of_base{};
  };

  explicit writer(settings cfg) : cfg_(std::move(cfg)) {
    // nop
  }

  /// The entry to fetch next; zero while the archive is not open.
  raft::index_t next() const {
    return last_known_ ? next_ - 1 : next_;
  }

  /// Stores the answer to a question for `next()`. Logs a failure, and tries again a
  /// few seconds later.
  void take(applied_page page, raft::wall_time now);

  /// Makes the entries durable. `take` does so twice a second.
  void flush(raft::wall_time now);

  /// If a base is due, returns where to write a backup of the member's present state.
  /// `end_base` must follow.
  std::optional<std::filesystem::path> begin_base(raft::wall_time now);

  /// @param index The last entry in that backup, which is durable.
  void end_base(const raft::result_of<raft::index_t>& index,
                raft::wall_time now);

  const numbers& counts() const {
    return counts_;
  }

private:
  /// When something was last done. A clock that is set back makes it due again.
  struct rhythm {
    raft::timespan pause{};
    std::optional<raft::wall_time> last{};

    bool is_due(raft::wall_time now) const {
      return !last || now < *last || now - *last >= pause;
    }
  };

  template <class F>
  void attempt(raft::wall_time now, F f);

  void set_complete(raft::wall_time at);
  bool open(const applied_page& page, raft::wall_time now);
  void find_end(raft::index_t applied, raft::wall_time now);
  void inspect(raft::index_t applied, raft::wall_time now);
  void give_way(const applied_page& page, raft::wall_time now);
  void compare_last(applied_page& page);
  void skip_to(raft::index_t last, raft::wall_time now);
  void append(raft::entries& xs, raft::wall_time now);
  void close_segment();
  std::optional<std::filesystem::path> lost_file() const;
  void refuse_foreign_segments(const listing& found);
  void begin_read_back();
  void read_back(raft::wall_time now);
  void set_base_aside(const std::filesystem::path& base);
  void begin_anew(const std::string& reason, raft::wall_time now);
  void tidy(raft::wall_time now);

  settings cfg_;
  raft::cluster_id cluster_;
  std::filesystem::path path_;
  mount_guard mount_;
  std::optional<open_file> lock_;
  std::optional<open_file> segment_;
  uint64_t segment_bytes_ = 0;
  bool is_flushed_ = true;
  /// As of the last call of `tidy`.
  listing files_;
  /// The segments that it has written to since then, and their sizes.
  std::map<std::filesystem::path, uint64_t> written_;
  raft::index_t next_;
  /// Set until the files that it has found at the opening are read back, or are not needed.
  std::optional<chain_check> check_;
  /// The last entry that it has found in the files, until the member's is compared.
  std::optional<raft::entry> last_known_;
  /// Since when the member has been cut off.
  std::optional<raft::wall_time> cut_off_at_;
  /// The last entry that it had applied when it gave way to other members; zero if it has not.
  raft::index_t left_at_;
  /// The last applied entry at the last inspection.
  raft::index_t inspected_;
  bool is_standing_by_ = false;
  bool is_writing_base_ = false;
  /// The last failure that was logged.
  std::string problem_;
  rhythm flushes_{std::chrono::milliseconds(500)};
  rhythm tidyings_{std::chrono::seconds(2)};
  rhythm openings_{std::chrono::seconds(2)};
  rhythm inspections_{std::chrono::seconds(15)};
  rhythm failed_bases_{};
  numbers counts_;
};

} // namespace kvnode::archive
