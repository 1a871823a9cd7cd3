#include "caf/raft/storage/records.hpp"

#include <fmt/format.h>

#include <algorithm>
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

/// Parses a key that `key_of` returned.
/// @returns `nullopt` if the key is of another kind.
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

} // namespace

std::string key_of(std::string_view prefix, group_id group) {
  return std::string{prefix} + to_string(group);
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

bytes encode_base(std::string_view key, const log_base& x,
                  const configuration_codec& codec) {
  bytes tail;
  if (x.members != nullptr) {
    append_bytes(tail, view_of(x.members_index));
    append_bytes(tail, codec.encode(*x.members));
  }
  return seal(key, x.id, tail);
}

void main_records::add(std::string_view key, bytes_view value,
                       const configuration_codec& codec) {
  auto part_of = [&](group_id id) -> group_log& {
    ++parts;
    return groups.try_emplace(id, group_log{id}).first->second;
  };
  if (auto id = group_of(base_prefix, key)) {
    auto& log = part_of(*id);
    log.base = decode_base(key, value, codec);
  } else if (auto id = group_of(state_prefix, key)) {
    auto& log = part_of(*id);
    log.state = unseal<group_state>(key, value).body;
  } else if (key == shared_key || group_of(log_prefix, key)) {
    tables[std::string{key}].assign(value.begin(), value.end());
  } else if (key == format_key) {
    format = decode_format(value);
  } else if (key == identity_key) {
    auto [body, tail] = unseal<identity_body>(key, value);
    owner = {body.id, body.incarnation, body.cluster,
             decode_members(key, tail, codec), std::move(owner.founding)};
  } else if (key == founding_key) {
    auto tail = unseal<uint64_t>(key, value).tail;
    owner.founding.assign(tail.begin(), tail.end());
  } else if (key == journal_key) {
    mark = unseal<journal_mark>(key, value).body;
  } else if (key == commit_key) {
    commit = unseal<uint64_t>(key, value).body;
  } else {
    throw damage("it has an unknown record");
  }
}

void main_records::check(uint64_t opened_commit) const {
  auto has_table = [&](auto& x) { return tables.contains(table_of(x.first)); };
  // Keys are unique, so the count shows that each group has both records.
  if (format == 0 || !owner.id || parts != 2 * groups.size()
      || !std::ranges::all_of(groups, has_table))
    throw damage("records are missing");
  if (mark.has_value() != (format > format_without_journal))
    throw damage("its format and its journal record contradict each other");
  if (commit != opened_commit)
    throw damage(fmt::format("it is damaged: LMDB opened commit {}, but its "
                             "records are those of commit {}",
                             opened_commit, commit));
}

std::string main_records::table_of(group_id group) const {
  auto own = key_of(log_prefix, group);
  return tables.contains(own) ? own : std::string{shared_key};
}

} // namespace caf::raft::storage
