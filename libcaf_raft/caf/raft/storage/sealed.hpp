#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/detail/crc32c.hpp"
#include "caf/raft/storage/storage_error.hpp"

#include <cstdint>
#include <cstring>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>

/// Small records: a checksum that is seeded with the record's key, a body of
/// little-endian numbers, and a tail of any size.
namespace caf::raft::storage {

/// The bytes of a number, or of a struct of numbers.
template <class T>
bytes_view view_of(const T& x) {
  static_assert(std::has_unique_object_representations_v<T>);
  return std::as_bytes(std::span{&x, 1});
}

/// The reverse of `view_of`.
/// @pre `from` has at least the size of `T`. It need not be aligned.
template <class T>
T read_as(bytes_view from) {
  T result;
  std::memcpy(&result, from.data(), sizeof(result));
  return result;
}

inline void append_bytes(bytes& to, bytes_view xs) {
  to.insert(to.end(), xs.begin(), xs.end());
}

/// In bytes. The checksum takes four of them; the others keep the body aligned.
constexpr size_t checksum_size = 8;

inline uint32_t seal_of(std::string_view key, bytes_view rest) {
  return crc32c(crc32c(0, as_bytes(key)), rest);
}

template <class Body>
bytes seal(std::string_view key, const Body& body, bytes_view tail = {}) {
  static_assert(std::has_unique_object_representations_v<Body>);
  bytes result(checksum_size + sizeof(body) + tail.size());
  auto* to = result.data() + checksum_size;
  std::memcpy(to, &body, sizeof(body));
  if (!tail.empty())
    std::memcpy(to + sizeof(body), tail.data(), tail.size());
  auto crc = seal_of(key, bytes_view{result}.subspan(checksum_size));
  std::memcpy(result.data(), &crc, sizeof(crc));
  return result;
}

template <class Body>
struct unsealed {
  Body body;
  bytes_view tail;
};

/// Throws `storage_error` if the record is too short or fails its checksum.
template <class Body>
unsealed<Body> unseal(std::string_view key, bytes_view record) {
  if (record.size() < checksum_size + sizeof(Body))
    throw damage("the record " + std::string{key} + " is too short");
  auto rest = record.subspan(checksum_size);
  if (seal_of(key, rest) != read_as<uint64_t>(record))
    throw damage("the record " + std::string{key} + " fails its checksum");
  return {read_as<Body>(rest), rest.subspan(sizeof(Body))};
}

} // namespace caf::raft::storage
