#pragma once

// Snapshots for the tests of real and of simulated stores.

#include "caf/raft/detail/crc32c.hpp"
#include "caf/raft/storage/snapshot_store.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstring>
#include <limits>
#include <memory>
#include <random>

namespace caf::raft::test {

constexpr size_t chunk_bytes = snapshot_chunk_bytes;

/// The group of all these snapshots.
constexpr group_id sample_group{1};

/// Random content; another one for each seed.
inline bytes made_up_content(uint64_t seed, size_t size) {
  bytes result(size);
  std::mt19937_64 numbers{seed};
  for (size_t i = 0; i < size; i += sizeof(uint64_t)) {
    auto x = numbers();
    std::memcpy(result.data() + i, &x, std::min(sizeof(x), size - i));
  }
  return result;
}

/// The head before a snapshot is taken: without size and checksum.
inline snapshot_head head_at(uint64_t index) {
  configuration members;
  members.voters = {server_id{1}, server_id{2}, server_id{3}};
  return {.last = {term_t{3}, index_t{index}},
          .members = std::make_shared<configuration>(members),
          .members_index = index_t{2},
          .time = wall_time{timespan{5}}};
}

inline snapshot_head head_of(uint64_t index, const bytes& content) {
  auto result = head_at(index);
  result.size = content.size();
  result.checksum = crc32c(0, content);
  return result;
}

inline bytes_view chunk_of(const bytes& content, uint64_t number) {
  auto rest = bytes_view{content}.subspan(number * chunk_bytes);
  return rest.first(std::min(rest.size(), chunk_bytes));
}

/// Writes the chunks from `next` up to `end`, exclusive, or to the last one.
/// @param next Is advanced for each chunk that was stored.
inline result_of<done>
write_chunks(storage::snapshot_store& to, const bytes& content, uint64_t& next,
             uint64_t end = std::numeric_limits<uint64_t>::max()) {
  for (; next < end && next * chunk_bytes < content.size(); ++next)
    if (auto ok = to.write(sample_group, chunk_of(content, next)); !ok)
      return ok;
  return done{};
}

/// Begins to take a snapshot and writes its chunks before `end`.
inline void take_chunks(storage::snapshot_store& store, uint64_t index,
                        const bytes& content,
                        uint64_t end = std::numeric_limits<uint64_t>::max()) {
  REQUIRE(store.take(sample_group, head_at(index)));
  uint64_t next = 0;
  REQUIRE(write_chunks(store, content, next, end));
}

/// Takes a whole snapshot.
inline void take_all(storage::snapshot_store& store, uint64_t index,
                     const bytes& content) {
  take_chunks(store, index, content);
  CHECK(store.finish(sample_group)->is_same(head_of(index, content)));
}

/// Begins or continues to receive a snapshot, and writes the missing chunks
/// before `end`.
inline void
receive_chunks(storage::snapshot_store& store, const snapshot_head& head,
               const bytes& content,
               uint64_t end = std::numeric_limits<uint64_t>::max()) {
  auto next = *store.receive(sample_group, head);
  REQUIRE(write_chunks(store, content, next, end));
}

/// Reads all chunks. Returns the error if one cannot be read.
inline result_of<bytes> read_all(const storage::snapshot_reader& from) {
  bytes result;
  for (uint64_t i = 0; i < from.head().chunks(); ++i) {
    auto chunk = from.read(i);
    if (!chunk)
      return chunk.error();
    result.insert(result.end(), chunk->begin(), chunk->end());
  }
  return result;
}

/// Reads the newest snapshot. Returns an error if it does not match its head.
inline result_of<bytes> newest_content(storage::snapshot_store& store) {
  auto found = store.newest(sample_group);
  if (!found)
    return found.error();
  if (!*found)
    return failure{errc::rejected, "there is no snapshot"};
  auto& head = (*found)->head();
  auto result = read_all(**found);
  if (result && !head.is_same(head_of(head.last.index.value, *result)))
    return failure{errc::invalid_argument,
                   "the snapshot does not match its head"};
  return result;
}

} // namespace caf::raft::test
