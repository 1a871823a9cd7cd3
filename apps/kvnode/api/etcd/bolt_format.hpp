#pragma once

// The layout of a file of bbolt, etcd's database: a B+ tree of buckets, each a B+ tree
// of keys. Only files of little-endian machines are understood.

#include <boost/endian/arithmetic.hpp>

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace kvnode::etcd::bolt {

using u16 = boost::endian::little_uint16_t;
using u32 = boost::endian::little_uint32_t;
using u64 = boost::endian::little_uint64_t;

constexpr uint16_t branch_page = 0x01;
constexpr uint16_t leaf_page = 0x02;
constexpr uint16_t meta_page = 0x04;
constexpr uint16_t free_list_page = 0x10;

constexpr uint32_t signature = 0xed0cdaed;
constexpr uint32_t format = 2;

/// Its elements follow.
struct page_head {
  u64 number{};
  u16 kind{};
  u16 elements{};
  /// The page goes on in this many more.
  u32 overflow{};
};

// The offset of a key counts from its element. The value follows the key.

struct branch_element {
  u32 offset{};
  u32 key_size{};
  u64 child{};
};

struct leaf_element {
  u32 is_bucket{};
  u32 offset{};
  u32 key_size{};
  u32 value_size{};
};

/// The value of a bucket. If `root` is zero, its only page follows.
struct bucket_head {
  u64 root{};
  u64 sequence{};
};

/// The content of pages 0 and 1. The one with the later transaction counts.
struct meta {
  u32 signature{};
  u32 format{};
  u32 page_size{};
  u32 flags{};
  bucket_head buckets{};
  u64 free_list{};
  u64 pages{};
  u64 transaction{};
  u64 checksum{};
};

template <class T>
std::string_view as_stored(const T& x) {
  return {reinterpret_cast<const char*>(&x), sizeof(x)};
}

/// FNV-1a with 64 bits.
constexpr uint64_t checksum_of(std::string_view bytes) {
  uint64_t result = 0xcbf29ce484222325;
  for (auto x : bytes)
    result = (result ^ static_cast<uint8_t>(x)) * 0x100000001b3;
  return result;
}

inline uint64_t checksum_of(const meta& x) {
  return checksum_of(as_stored(x).substr(0, sizeof(x) - sizeof(x.checksum)));
}

} // namespace kvnode::etcd::bolt
