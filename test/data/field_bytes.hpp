#pragma once

#include "caf/raft/fields.hpp"

#include <doctest/doctest.h>

#include <string>

inline std::string hex(caf::raft::bytes_view xs) {
  constexpr auto digits = "0123456789abcdef";
  std::string result;
  for (auto x : xs) {
    result += digits[std::to_integer<size_t>(x >> 4)];
    result += digits[std::to_integer<size_t>(x & std::byte{15})];
  }
  return result;
}

inline caf::raft::bytes from_hex(const std::string& text) {
  caf::raft::bytes result;
  for (size_t i = 0; i < text.size(); i += 2)
    result.push_back(
      static_cast<std::byte>(std::stoi(text.substr(i, 2), nullptr, 16)));
  return result;
}

/// Decodes a value, and checks that this reads all bytes.
template <class T>
T read_whole(caf::raft::bytes_view from) {
  T result{};
  caf::raft::field_reader in{from};
  in(result);
  CHECK(in.at_end());
  return result;
}

/// Encodes a value by its `fields` as the first release did.
template <class T>
caf::raft::bytes first_release_fields(const T& x) {
  caf::raft::field_writer out;
  auto copy = x;
  out(copy);
  auto size = out.size_without_bounds();
  auto result = out.take();
  result.resize(size);
  return result;
}
