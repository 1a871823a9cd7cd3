#include "caf/raft/entry.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/detail/crc32c.hpp"

#include <bit>
#include <cstring>
#include <limits>
#include <span>

namespace caf::raft {

// Records are read and written in place.
static_assert(std::endian::native == std::endian::little,
              "records on disk and wire are little-endian");

namespace {

struct record_header {
  uint32_t crc = 0;
  uint32_t payload_size = 0;
  uint64_t term = 0;
  uint32_t kind = 0;
  uint32_t flags = 0;
};

static_assert(sizeof(record_header) == entry::header_size);

constexpr size_t padded(size_t n) {
  return (n + 7) & ~size_t{7};
}

/// The header of an empty entry is all zero.
record_header header_of(bytes_view record) {
  record_header result{};
  if (!record.empty())
    std::memcpy(&result, record.data(), sizeof(result));
  return result;
}

uint32_t checksum(index_t index, bytes_view record) {
  return crc32c(static_cast<uint32_t>(index.value),
                record.subspan(sizeof(uint32_t)));
}

failure bad_record(index_t index, const char* problem,
                   failure_cause cause = failure_cause::damage) {
  return {.code = errc::storage_failed,
          .text = "the record of entry " + to_string(index) + " " + problem,
          .cause = cause};
}

} // namespace

entry entry::make(index_t index, term_t term, entry_kind kind,
                  bytes_view payload) {
  CAF_RAFT_ASSERT(payload.size() <= std::numeric_limits<uint32_t>::max());
  auto size = header_size + padded(payload.size());
  auto buf = std::make_shared<uint64_t[]>(size / sizeof(uint64_t));
  auto* data = reinterpret_cast<std::byte*>(buf.get());
  record_header header{.payload_size = static_cast<uint32_t>(payload.size()),
                       .term = term.value,
                       .kind = static_cast<uint32_t>(kind)};
  std::memcpy(data, &header, sizeof(header));
  if (!payload.empty())
    std::memcpy(data + header_size, payload.data(), payload.size());
  header.crc = checksum(index, {data, size});
  std::memcpy(data, &header.crc, sizeof(header.crc));
  entry result;
  result.index_ = index;
  result.record_ = {data, size};
  result.owner_ = std::move(buf);
  return result;
}

entry entry::make(index_t index, term_t term, configuration_ptr value,
                  bytes_view payload) {
  CAF_RAFT_ASSERT(value != nullptr);
  auto result = make(index, term, entry_kind::configuration, payload);
  result.configuration_ = std::move(value);
  return result;
}

entry entry::make(index_t index, term_t term, wall_time time) {
  int64_t count[] = {time.time_since_epoch().count()};
  return make(index, term, entry_kind::noop, std::as_bytes(std::span{count}));
}

result_of<entry> entry::parse(index_t index, bytes_view record,
                              std::shared_ptr<const void> owner) {
  if (record.size() < header_size)
    return bad_record(index, "is shorter than its header");
  auto header = header_of(record);
  if (record.size() != header_size + padded(header.payload_size))
    return bad_record(index, "has another size than its header says");
  if (checksum(index, record) != header.crc)
    return bad_record(index, "fails its checksum");
  if (header.kind > static_cast<uint32_t>(entry_kind::operation)
      || header.flags != 0)
    return bad_record(index, "is of a kind that this version does not know",
                      failure_cause::newer_release);
  entry result;
  result.index_ = index;
  result.record_ = record;
  result.owner_ = std::move(owner);
  return result;
}

term_t entry::term() const {
  return term_t{header_of(record_).term};
}

entry_kind entry::kind() const {
  return static_cast<entry_kind>(header_of(record_).kind);
}

bytes_view entry::payload() const {
  if (record_.empty())
    return {};
  return record_.subspan(header_size, header_of(record_).payload_size);
}

std::optional<wall_time> entry::time() const {
  int64_t count = 0;
  if (kind() != entry_kind::noop || payload().size() != sizeof(count))
    return std::nullopt;
  std::memcpy(&count, payload().data(), sizeof(count));
  return wall_time{timespan{count}};
}

size_t size_in_bytes(const entries& xs) {
  size_t result = 0;
  for (auto& x : xs)
    result += x.record().size();
  return result;
}

} // namespace caf::raft
