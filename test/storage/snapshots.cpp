#include "storage/snapshots.hpp"

#include "caf/raft/detail/crc32c.hpp"
#include "caf/raft/storage/lmdb.hpp"
#include "caf/raft/storage/records.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <filesystem>

namespace caf::raft::test {

namespace fs = std::filesystem;

snapshots_ptr open_snapshots(const temp_dir& dir) {
  auto result = storage::open_snapshot_files(dir.path(), plain_codec());
  if (!result)
    FAIL(result.error().text);
  return std::move(*result);
}

void write_as_released(const std::string& path, const bytes& content,
                       std::optional<size_t> split, bool is_complete) {
  using namespace storage;
  fs::create_directories(fs::path{path}.parent_path());
  auto env = lmdb::environment::open(path, {.flags = MDB_NOSUBDIR | MDB_NOLOCK
                                                     | MDB_NOTLS | MDB_NOSYNC,
                                            .map_size = 64 << 20,
                                            .max_tables = 2});
  lmdb::transaction txn{env, lmdb::transaction::access::write};
  auto put = [&](const char* key, const auto& body, bytes_view tail) {
    txn.put(txn.main_table(), key, seal(key, body, tail));
  };
  auto append = [&](const char* table, uint64_t number, bytes_view piece) {
    if (piece.empty())
      return;
    auto crc = crc32c(static_cast<uint32_t>(number), piece);
    bytes record(8);
    std::memcpy(record.data(), &crc, sizeof(crc));
    record.insert(record.end(), piece.begin(), piece.end());
    lmdb::cursor{txn, *txn.open_table(table, true)}.append(number, record);
  };
  auto head = head_of(9, content);
  auto plain = bytes_view{content}.first(split.value_or(content.size()));
  // Version, group, term, index, index of the members, size, checksum.
  put("head",
      std::array<uint64_t, 8>{1, 1, 3, 9, 2, plain.size(), crc32c(0, plain),
                              is_complete ? 1u : 0u},
      plain_codec().encode(*head.members));
  if (split) {
    put("whole", std::array<uint64_t, 2>{head.size, head.checksum}, {});
    put("time", int64_t{5}, {});
  }
  for (uint64_t i = 0; i < head.chunks(); ++i) {
    auto chunk = chunk_of(content, i);
    auto left = plain.size() - std::min<size_t>(plain.size(), i * chunk_bytes);
    auto cut = std::min(chunk.size(), left);
    append("chunks", i, chunk.first(cut));
    append("rest", i, chunk.subspan(cut));
  }
  txn.commit();
}

std::vector<std::string> names_of_snapshots(const temp_dir& dir) {
  std::vector<std::string> result;
  for (auto& x : fs::directory_iterator{dir / "snapshots"})
    result.push_back(x.path().filename().string());
  std::sort(result.begin(), result.end());
  return result;
}

} // namespace caf::raft::test
