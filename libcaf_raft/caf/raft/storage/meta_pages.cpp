#include "caf/raft/storage/meta_pages.hpp"

#include "caf/raft/storage/storage_error.hpp"

#include <fmt/format.h>

#include <bit>
#include <cstddef>
#include <cstdint>

namespace caf::raft::storage {

namespace {

constexpr uint32_t page_magic = 0xbeefc0de;
constexpr uint32_t swapped_magic = 0xdec0efbe;
constexpr uint32_t layout_version = 1;
constexpr uint16_t meta_flag = 8;

meta_page read_page(const file& data, uint64_t offset) {
  meta_page result;
  auto n = data.read_at(offset, std::as_writable_bytes(std::span{&result, 1}));
  if (n != sizeof(result))
    throw damage(data.path() + " is truncated");
  if (result.magic == swapped_magic)
    throw unusable(data.path()
                   + " was written by a machine with another byte order");
  if (result.magic != page_magic || (result.header.flags & meta_flag) == 0
      || result.version != layout_version)
    throw damage(data.path() + " is damaged or not a file of LMDB 0.9");
  return result;
}

} // namespace

void check_meta_pages(const file& data) {
  auto first = read_page(data, 0);
  uint64_t page_size = first.trees[0].page_size;
  if (!std::has_single_bit(page_size) || page_size < 512
      || page_size > (1u << 16))
    throw damage(data.path() + " has an invalid page size");
  auto second = read_page(data, page_size);
  if (second.trees[0].page_size != page_size)
    throw damage(data.path() + " has meta pages with different page sizes");
  auto& newer = first.transaction < second.transaction ? second : first;
  auto& older = first.transaction < second.transaction ? first : second;
  if (newer.transaction != older.transaction + 1 || second.transaction % 2 != 1)
    throw damage(fmt::format(
      "{} is damaged: its two newest commits, {} and {}, are not consecutive",
      data.path(), older.transaction, newer.transaction));
  if (data.size() / page_size <= newer.last_page)
    throw damage(
      fmt::format("{} is truncated: it has {} bytes, but page {} is in use",
                  data.path(), data.size(), newer.last_page));
}

} // namespace caf::raft::storage
