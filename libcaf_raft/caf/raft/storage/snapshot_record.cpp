#include "caf/raft/storage/snapshot_record.hpp"

#include "caf/raft/detail/crc32c.hpp"
#include "caf/raft/storage/sealed.hpp"

#include <charconv>
#include <cstdio>
#include <cstring>
#include <vector>

namespace caf::raft::storage {

namespace {

/// The encoded configuration follows.
struct head_body {
  uint64_t version;
  uint64_t group;
  uint64_t term;
  uint64_t index;
  uint64_t members_index;
  uint64_t size;
  uint64_t checksum;
  uint64_t is_complete;
};

struct whole_body {
  uint64_t size;
  uint64_t checksum;
};

uint32_t chunk_checksum(uint64_t number, bytes_view content) {
  return crc32c(static_cast<uint32_t>(number), content);
}

/// Parses numbers that are separated by dashes.
/// @returns `nullopt` if there is anything else.
std::optional<std::vector<uint64_t>> numbers_in(std::string_view text) {
  std::vector<uint64_t> result;
  auto* at = text.data();
  auto* end = at + text.size();
  while (true) {
    auto parsed = std::from_chars(at, end, result.emplace_back());
    if (parsed.ec != std::errc{})
      return std::nullopt;
    if (parsed.ptr == end)
      return result;
    if (*parsed.ptr != '-')
      return std::nullopt;
    at = parsed.ptr + 1;
  }
}

constexpr std::string_view suffix_of(snapshot_state state) {
  switch (state) {
    case snapshot_state::complete:
      return ".snapshot";
    case snapshot_state::received:
      return ".part";
    default:
      return ".new";
  }
}

constexpr size_t numbers_of(snapshot_state state) {
  switch (state) {
    case snapshot_state::complete:
      return 3;
    case snapshot_state::received:
      return 5;
    default:
      return 1;
  }
}

std::optional<snapshot_name> parse_as(snapshot_state state,
                                      std::string_view text) {
  auto suffix = suffix_of(state);
  if (!text.ends_with(suffix))
    return std::nullopt;
  auto xs = numbers_in(text.substr(0, text.size() - suffix.size()));
  if (!xs || xs->size() != numbers_of(state))
    return std::nullopt;
  xs->resize(numbers_of(snapshot_state::received));
  snapshot_name result{group_id{(*xs)[0]},
                       state,
                       {term_t{(*xs)[1]}, index_t{(*xs)[2]}},
                       static_cast<uint32_t>((*xs)[3]),
                       (*xs)[4]};
  // Rejects other spellings of the name, such as leading zeros.
  if (to_string(result) != text)
    return std::nullopt;
  return result;
}

} // namespace

uint64_t this_boot() {
  // A random UUID: hexadecimal digits and dashes. Half of it is enough.
  std::string text(36, '\0');
  if (auto* in = std::fopen("/proc/sys/kernel/random/boot_id", "re")) {
    text.resize(std::fread(text.data(), 1, text.size(), in));
    std::fclose(in);
  }
  std::erase(text, '-');
  uint64_t result = 0;
  auto digits = std::string_view{text}.substr(0, 16);
  std::from_chars(digits.data(), digits.data() + digits.size(), result, 16);
  return result;
}

bytes encode_snapshot(const snapshot_record& x,
                      const configuration_codec& codec) {
  auto& head = x.head;
  auto members = head.members ? codec.encode(*head.members) : bytes{};
  return seal(head_key,
              head_body{snapshot_version, x.group.value, head.last.term.value,
                        head.last.index.value, head.members_index.value,
                        head.size, head.checksum, x.is_complete ? 1u : 0u},
              members);
}

snapshot_record decode_snapshot(bytes_view from,
                                const configuration_codec& codec) {
  auto [body, tail] = unseal<head_body>(head_key, from);
  if (body.version != snapshot_version)
    throw damage("it has format " + std::to_string(body.version)
                 + ", but this version supports only format "
                 + std::to_string(snapshot_version));
  snapshot_record result;
  result.group = group_id{body.group};
  auto& head = result.head;
  head.last = {term_t{body.term}, index_t{body.index}};
  head.members_index = index_t{body.members_index};
  head.size = body.size;
  head.checksum = static_cast<uint32_t>(body.checksum);
  result.is_complete = body.is_complete != 0;
  if (tail.empty())
    return result;
  auto members = codec.decode(tail);
  if (!members)
    throw damage("its configuration cannot be read: " + members.error().text);
  head.members = std::move(*members);
  return result;
}

bytes encode_whole(const content_prefix& x) {
  return seal(whole_key, whole_body{x.size, x.checksum});
}

content_prefix decode_whole(bytes_view from) {
  auto body = unseal<whole_body>(whole_key, from).body;
  return {body.size, static_cast<uint32_t>(body.checksum)};
}

bytes encode_time(wall_time x) {
  return seal(time_key, int64_t{x.time_since_epoch().count()});
}

wall_time decode_time(bytes_view from) {
  return wall_time{timespan{unseal<int64_t>(time_key, from).body}};
}

bytes encode_chunk(uint64_t number, bytes_view content) {
  bytes result(checksum_size + content.size());
  auto crc = chunk_checksum(number, content);
  std::memcpy(result.data(), &crc, sizeof(crc));
  if (!content.empty())
    std::memcpy(result.data() + checksum_size, content.data(), content.size());
  return result;
}

bytes_view decode_chunk(uint64_t number, bytes_view from) {
  uint64_t crc = 0;
  if (from.size() < sizeof(crc))
    throw damage("chunk " + std::to_string(number) + " is too short");
  std::memcpy(&crc, from.data(), sizeof(crc));
  auto result = from.subspan(checksum_size);
  if (chunk_checksum(number, result) != crc)
    throw damage("chunk " + std::to_string(number) + " fails its checksum");
  return result;
}

std::string to_string(const snapshot_name& x) {
  auto result = to_string(x.group);
  if (x.state != snapshot_state::taken)
    result += "-" + to_string(x.last.term) + "-" + to_string(x.last.index);
  if (x.state == snapshot_state::received)
    result += "-" + std::to_string(x.checksum) + "-" + std::to_string(x.boot);
  return result + std::string{suffix_of(x.state)};
}

std::optional<snapshot_name> parse_snapshot_name(std::string_view text) {
  for (auto state : {snapshot_state::complete, snapshot_state::received,
                     snapshot_state::taken})
    if (auto result = parse_as(state, text))
      return result;
  return std::nullopt;
}

} // namespace caf::raft::storage
