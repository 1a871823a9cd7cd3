#pragma once

#include "kvnode/support/archive_fixture.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <vector>

namespace kvnode::testing {

/// An archive as people leave it: copies from several members and moments in one folder,
/// with damaged and lost files. It knows what can still be read there, because it compares
/// each file with its original.
class mixed_archive {
public:
  /// Returns a number below its argument.
  using dice = std::function<uint64_t(uint64_t)>;

  /// @param copies At least one `--archive-dir`, all of one cluster.
  mixed_archive(const std::vector<std::filesystem::path>& copies, dice draw);

  const std::string& path() const {
    return home_.path;
  }

  /// Returns whether the newest intact base up to this entry is followed by all
  /// entries up to it, each before any damage of its file.
  bool covers(raft::index_t until) const;

  /// Returns the newest entry of all intact bases and blocks, also behind damage.
  raft::index_t newest() const {
    return newest_;
  }

  /// Returns the newest entry that any file had, or that a gap names.
  raft::index_t newest_before_damage() const {
    return newest_before_damage_;
  }

private:
  struct entry_range {
    raft::index_t first;
    raft::index_t last;
  };

  void add_segment(const archive::file& x, raft::cluster_id cluster);
  void add_base(const archive::file& x);

  /// Damages some files, and returns the new content of this one.
  std::string maybe_damage(const archive::file& x, std::string content);

  dice draw_;
  archive_home home_;
  std::vector<raft::index_t> bases_;
  /// Ordered by their first entries.
  std::vector<entry_range> readable_;
  raft::index_t newest_;
  raft::index_t newest_before_damage_;
};

} // namespace kvnode::testing
