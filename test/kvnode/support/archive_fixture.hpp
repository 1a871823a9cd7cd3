#pragma once

#include "backup_file/backup_file.hpp"
#include "kvnode/archive/archive_writer.hpp"
#include "kvnode/offline/saved_state.hpp"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <string>

#include <stdlib.h>

namespace kvnode::testing {

/// A directory for archives, which is removed with the object. It is in memory if
/// possible, since archives flush often.
class archive_home {
public:
  archive_home() {
    REQUIRE(mkdtemp(path.data()) != nullptr);
  }

  archive_home(const archive_home&) = delete;

  ~archive_home() {
    std::error_code ignored;
    std::filesystem::remove_all(path, ignored);
  }

  std::string path = std::filesystem::exists("/dev/shm")
                       ? "/dev/shm/kvnode-archive-XXXXXX"
                       : "/tmp/kvnode-archive-XXXXXX";
};

inline void write_base(const std::filesystem::path& path,
                       raft::cluster_id cluster, raft::index_t index,
                       raft::bytes_view snapshot) {
  std::ofstream to{path, std::ios::binary};
  backup_file::writer file{{.cluster = cluster.value, .index = index.value},
                           [&](std::string_view x) { to << x; }};
  file.write(raft::as_text(snapshot));
  file.finish();
}

inline void flip_bit(const std::filesystem::path& path, uint64_t position) {
  std::fstream file{path, std::ios::in | std::ios::out | std::ios::binary};
  auto at = static_cast<std::streamoff>(position);
  auto old = file.seekg(at).get();
  file.seekp(at).put(static_cast<char>(old ^ (1 << position % 8)));
}

} // namespace kvnode::testing
