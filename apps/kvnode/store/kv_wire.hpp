#pragma once

// Builds and parses the messages of schemas/kv.capnp. Only for the codecs.

#include "kvnode/store/kv_codec.hpp"

#include "kv.capnp.h"

#include <capnp/message.h>
#include <capnp/serialize.h>

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace kvnode::kv_wire {

constexpr size_t word = sizeof(capnp::word);

/// Enough for transactions at any allowed depth.
constexpr int max_nesting = 512;

/// The size of a blob, in words.
inline size_t words(size_t num_bytes) {
  return (num_bytes + word - 1) / word;
}

inline capnp::Data::Reader blob(raft::bytes_view xs) {
  return {reinterpret_cast<const kj::byte*>(xs.data()), xs.size()};
}

inline capnp::Data::Reader blob(std::string_view xs) {
  return blob(raft::as_bytes(xs));
}

inline raft::bytes_view view(capnp::Data::Reader xs) {
  return {reinterpret_cast<const std::byte*>(xs.begin()), xs.size()};
}

inline std::string_view text(capnp::Data::Reader xs) {
  return raft::as_text(view(xs));
}

/// Builds a message of one segment in place, without copying it.
/// @param blob_words The size of all blobs and lists in it, in words.
template <class Root, class Fill>
raft::bytes build(size_t blob_words, Fill fill) {
  // The blobs follow the root pointer and the root.
  auto size = 1 + capnp::sizeInWords<Root>() + blob_words;
  raft::bytes result(size * word);
  auto* first = reinterpret_cast<capnp::word*>(result.data());
  capnp::FlatMessageBuilder message{kj::arrayPtr(first, size)};
  fill(message.template initRoot<Root>());
  result.resize(message.getSegmentsForOutput()[0].size() * word);
  return result;
}

inline raft::failure unreadable(const char* reason) {
  return {raft::errc::storage_failed, reason};
}

/// Parses a message of one segment in place.
template <class Result, class Root, class Read>
raft::result_of<Result> parse(raft::bytes_view from, Read read) {
  if (reinterpret_cast<uintptr_t>(from.data()) % word != 0
      || from.size() % word != 0)
    return unreadable("the message is not aligned to 8 bytes");
  try {
    auto* first = reinterpret_cast<const capnp::word*>(from.data());
    auto segment = kj::arrayPtr(first, from.size() / word);
    capnp::ReaderOptions options;
    // Allow for reading blobs twice.
    options.traversalLimitInWords = 2 * segment.size() + 64;
    options.nestingLimit = max_nesting;
    capnp::SegmentArrayMessageReader message{kj::arrayPtr(&segment, 1),
                                             options};
    return read(message.getRoot<Root>());
  } catch (const kj::Exception& ex) {
    return unreadable(ex.getDescription().cStr());
  }
}

/// Calls `f` with each new element and its original.
template <class List, class T, class F>
void fill_each(List to, const std::vector<T>& xs, F f) {
  for (unsigned i = 0; i < to.size(); ++i)
    f(to[i], xs[i]);
}

template <class T>
unsigned length(const std::vector<T>& xs) {
  return static_cast<unsigned>(xs.size());
}

template <class Schema, class T, class F>
size_t words_of_list(const std::vector<T>& xs, F words_of_one) {
  auto result = xs.empty() ? 0 : 1 + xs.size() * capnp::sizeInWords<Schema>();
  for (auto& x : xs)
    result += words_of_one(x);
  return result;
}

template <class List, class F>
auto read_each(List from, F f) {
  std::vector<decltype(f(from[0]))> result;
  result.reserve(from.size());
  for (auto x : from)
    result.push_back(f(x));
  return result;
}

raft::result_of<command> read_command(schema::Command::Reader from);

raft::result_of<query> read_query(schema::Query::Reader from);

} // namespace kvnode::kv_wire
