#include "caf/raft/storage/record_packs.hpp"

#include "caf/raft/storage/records.hpp"

#include <algorithm>
#include <utility>

namespace caf::raft::storage {

namespace {

/// The beginning of a record (entry.hpp).
struct record_start {
  uint32_t checksum;
  uint32_t payload_size;
  uint64_t term;
};

/// Returns the size of the record that begins here; zero if there can be none.
size_t size_of_first(bytes_view rest) {
  if (rest.size() < entry::header_size)
    return 0;
  auto start = read_as<record_start>(rest);
  auto size = entry::header_size + (size_t{start.payload_size} + 7) / 8 * 8;
  return size <= rest.size() && start.term != 0 ? size : 0;
}

/// Divides bytes by the sizes in their headers, as far as these fit.
std::vector<bytes_view> split_records(bytes_view rest) {
  std::vector<bytes_view> result;
  while (auto size = size_of_first(rest)) {
    result.push_back(rest.first(size));
    rest = rest.subspan(size);
  }
  return result;
}

bool reach_end_of(const std::vector<bytes_view>& records, bytes_view pack) {
  return !records.empty() && records.back().end() == pack.end();
}

/// Adds `rest`, which begins with a damaged record. The checksum of a record depends on
/// its index, and so tells where the intact ones go on.
void add_damaged(std::vector<bytes_view>& records, index_t first,
                 bytes_view rest) {
  auto end = rest.size() <= max_pack_bytes ? rest.size() : 0;
  for (auto at = entry::header_size; at < end; at += 8) {
    auto later = split_records(rest.subspan(at));
    if (!reach_end_of(later, rest))
      continue;
    for (auto i = records.size() + 1; i + later.size() <= max_pack_records; ++i)
      if (entry::parse(first + i, later.front(), nullptr)) {
        records.push_back(rest.first(at));
        records.resize(i);
        records.insert(records.end(), later.begin(), later.end());
        return;
      }
  }
  records.push_back(rest);
}

} // namespace

uint32_t checksum_of(bytes_view record) {
  return record.size() < sizeof(uint32_t) ? 0 : read_as<uint32_t>(record);
}

size_t next_pack(std::span<const entry> xs) {
  size_t count = 1;
  for (auto size = xs.front().record().size();
       count < std::min(xs.size(), max_pack_records); ++count) {
    size += xs[count].record().size();
    if (size > max_pack_bytes)
      break;
  }
  return count;
}

std::vector<bytes_view> records_of(index_t first, bytes_view pack) {
  auto result = split_records(pack);
  auto is_intact = [&](size_t i) {
    return bool{entry::parse(first + i, result[i], nullptr)};
  };
  // A wrong size may skip whole records. The last one then has a wrong index.
  if (reach_end_of(result, pack)
      && (pack.size() > max_pack_bytes || is_intact(result.size() - 1)))
    return result;
  size_t intact = 0;
  while (intact < result.size() && is_intact(intact))
    pack = pack.subspan(result[intact++].size());
  result.resize(intact);
  add_damaged(result, first, pack);
  return result;
}

bool record_cursor::move(MDB_cursor_op operation) {
  if (operation == MDB_NEXT && place_ + 1 < records_.size()) {
    ++place_;
  } else if (operation == MDB_PREV && place_ > 0) {
    --place_;
  } else {
    if (!packs_.move(operation))
      return false;
    open_pack();
    place_ = operation == MDB_LAST || operation == MDB_PREV
               ? records_.size() - 1
               : 0;
  }
  return true;
}

bool record_cursor::find(uint64_t index) {
  if (!packs_.find_at_most(index))
    return false;
  open_pack();
  place_ = index - first_;
  return place_ < records_.size();
}

size_t record_cursor::erase_within_pack(index_t first, index_t last,
                                        uint64_t& sum, bool doubts_all) {
  std::vector<std::pair<index_t, bytes>> kept;
  index_t index{first_};
  for (auto record : records_) {
    if (index < first || index > last) {
      kept.emplace_back(index, bytes(record.begin(), record.end()));
    } else {
      sum ^= checksum_of(record);
      if (doubts_all || record.size() <= max_pack_bytes)
        has_erased_damage_ |= !entry::parse(index, record, nullptr);
    }
    ++index;
  }
  packs_.erase();
  for (auto& [key, record] : kept) {
    // A damaged key makes packs overlap.
    if (packs_.find(key.value)) {
      has_erased_damage_ = true;
      if (!entry::parse(key, record, nullptr))
        continue;
      packs_.erase();
    }
    packs_.insert(key.value, record);
  }
  return records_.size() - kept.size();
}

void record_cursor::open_pack() {
  first_ = packs_.number();
  records_ = records_of(index_t{first_}, packs_.value());
}

} // namespace caf::raft::storage
