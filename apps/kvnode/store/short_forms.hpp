#pragma once

// A transaction that only puts, deletes or reads one key, or reads a page of a prefix, has
// a short form (kv_codec.hpp). That costs less, and version 1 of the store understands it.
//
// Its result is brief: records have only `value` and `modified`, and in a page `key`. Of the
// other fields, there are `succeeded`, the `count` of a delete and the `revision` of a put.

#include "kvnode/store/kv_requests.hpp"

#include <optional>
#include <string_view>

namespace kvnode {

/// Returns the payload for a put or a delete of one key. It may have one comparison of
/// the key's `modified`, and then a read of that key as its other branch.
std::optional<raft::bytes> short_write(const transaction& x);

/// Returns the key if the transaction only reads its newest value.
std::optional<std::string_view> only_key_read(const transaction& x);

raft::bytes short_read(std::string_view key);

/// Returns the payload for a page of the newest keys. If the result has a record without
/// `modified`, that only names the first key after the page.
/// @pre Its range ends where a prefix of its first key ends, or is empty.
std::optional<raft::bytes> short_page(const transaction& x);

/// Decodes the answer to any of these.
raft::result_of<store_result> decode_brief_result(raft::bytes_view from);

} // namespace kvnode
