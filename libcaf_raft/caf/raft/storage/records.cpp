#include "caf/raft/storage/records.hpp"

#include <fmt/format.h>

#include <charconv>
#include <cstddef>

namespace caf::raft::storage {

namespace {

// These are stored as they are in memory.
static_assert(sizeof(hard_state) == 16 && offsetof(hard_state, term) == 0);
static_assert(sizeof(entry_id) == 16 && offsetof(entry_id, term) == 0);

/// The encoded initial configuration follows, if there is one.
struct identity_body {
  server_id id;
  incarnation_t incarnation;
  cluster_id cluster;
};

configuration_ptr decode_members(std::string_view key, bytes_view from,
                                 const configuration_codec& codec) {
  if (from.empty())
    return nullptr;
  auto result = codec.decode(from);
  if (!result)
    throw damage("the configuration in the record " + std::string{key}
                 + " cannot be read: " + result.error().text);
  return std::move(*result);
}

} // namespace

std::string key_of(std::string_view prefix, group_id group) {
  return std::string{prefix} + to_string(group);
}

std::optional<group_id> group_of(std::string_view prefix,
                                 std::string_view key) {
  if (!key.starts_with(prefix))
    return std::nullopt;
  group_id result;
  auto* end = key.data() + key.size();
  std::from_chars(key.data() + prefix.size(), end, result.value);
  // Rejects all but the one spelling of a number: no leading zeros, no rest.
  if (key_of(prefix, result) != key)
    return std::nullopt;
  return result;
}

uint64_t decode_format(bytes_view record) {
  auto version = unseal<uint64_t>(format_key, record).body;
  if (version < format_without_journal || version > format_version)
    throw unusable(fmt::format(
      "it has format {}, but this version supports only formats {} to {}",
      version, format_without_journal, format_version));
  return version;
}

bytes encode_identity(const identity& x, const configuration_codec& codec) {
  return seal(identity_key, identity_body{x.id, x.incarnation, x.cluster},
              x.initial ? codec.encode(*x.initial) : bytes{});
}

identity decode_identity(bytes_view record, const configuration_codec& codec) {
  auto [body, tail] = unseal<identity_body>(identity_key, record);
  return {body.id, body.incarnation, body.cluster,
          decode_members(identity_key, tail, codec)};
}

bytes encode_base(std::string_view key, const log_base& x,
                  const configuration_codec& codec) {
  bytes tail;
  if (x.members != nullptr) {
    append_bytes(tail, view_of(x.members_index));
    append_bytes(tail, codec.encode(*x.members));
  }
  return seal(key, x.id, tail);
}

log_base decode_base(std::string_view key, bytes_view record,
                     const configuration_codec& codec) {
  auto [id, tail] = unseal<entry_id>(key, record);
  if (tail.empty())
    return {id, nullptr, index_t{}};
  if (tail.size() < sizeof(index_t))
    throw damage("the record " + std::string{key} + " is too short");
  return {id, decode_members(key, tail.subspan(sizeof(index_t)), codec),
          read_as<index_t>(tail)};
}

} // namespace caf::raft::storage
