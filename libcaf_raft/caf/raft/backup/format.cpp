#include "caf/raft/backup/format.hpp"

#include "caf/raft/backup/new_file.hpp"
#include "caf/raft/detail/crc32c.hpp"
#include "caf/raft/fields.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

namespace caf::raft::in_backup {

namespace {

constexpr std::string_view first_line = "libcaf_raft groups 1\n";

/// The size of the rest and its checksum, four bytes each, the lowest first.
constexpr size_t record_head = 8;

constexpr size_t max_record = 16 << 20;

uint32_t word_at(std::string_view from, size_t offset) {
  uint32_t result = 0;
  for (size_t i = 0; i < 4; ++i)
    result |= uint32_t{static_cast<uint8_t>(from[offset + i])} << (8 * i);
  return result;
}

/// @pre `from` has the head of the record.
size_t record_size(std::string_view from) {
  return record_head + word_at(from, 0);
}

failure damaged_backup() {
  return {errc::invalid_argument, "the backup is damaged"};
}

} // namespace

std::vector<part> parts_of(saved_group group, bytes_view content) {
  group.state.size = content.size();
  group.state.checksum = crc32c(0, content);
  std::vector<part> result;
  for (uint64_t i = 0; i < group.state.parts(); ++i) {
    auto chunk = content.subspan(i * snapshot_chunk_bytes,
                                 group.state.head().size_of_chunk(i));
    result.push_back({group, i, {chunk.begin(), chunk.end()}});
  }
  return result;
}

std::string encode(const part& x) {
  auto content = to_fields(x);
  std::string result;
  for (auto word : {static_cast<uint32_t>(content.size()), crc32c(0, content)})
    for (auto shift : {0, 8, 16, 24})
      result += static_cast<char>(word >> shift);
  return result.append(as_text(content));
}

result_of<part> decode(std::string_view record) {
  if (record.size() <= record_head || record_size(record) != record.size())
    return damaged_backup();
  auto content = as_bytes(record.substr(record_head));
  part result;
  auto& state = result.group.state;
  if (crc32c(0, content) != word_at(record, 4) || !from_fields(content, result)
      || (result.group.id && result.number >= state.parts())
      || state.ledger_size > state.size
      || result.chunk.size() != state.head().size_of_chunk(result.number))
    return damaged_backup();
  return result;
}

std::string writer::begin() {
  return std::string{std::exchange(has_begun_, true) ? "" : first_line};
}

std::string writer::add(const part& x) {
  ++count_;
  return begin() + encode(x);
}

std::string writer::finish() {
  return add({.number = count_});
}

result_of<done> checker::add(std::string_view piece) {
  rest_ += piece;
  std::string_view left = rest_;
  if (offset_ == 0) {
    if (!first_line.starts_with(left.substr(0, first_line.size())))
      return failure{errc::invalid_argument,
                     "this is no backup of groups that this release can read"};
    if (left.size() < first_line.size())
      return done{};
    left.remove_prefix(offset_ = first_line.size());
  }
  while (left.size() >= record_head) {
    auto size = record_size(left);
    if (size > max_record)
      return damaged_backup();
    if (size > left.size())
      break;
    auto next = decode(left.substr(0, size));
    if (auto ok = next ? add(*next) : next.error(); !ok)
      return ok;
    offset_ += size;
    left.remove_prefix(size);
  }
  rest_.erase(0, rest_.size() - left.size());
  return done{};
}

result_of<done> checker::add(const part& x) {
  auto id = x.group.id;
  if (std::exchange(has_ended_, !id) || (unfinished_ && id != unfinished_))
    return damaged_backup();
  if (!id)
    return x.number == count_ ? result_of<done>{done{}} : damaged_backup();
  if (x.number == 0)
    groups_[id] = {x.group, offset_};
  else if (!unfinished_ || x.number != next_ || !(x.group == groups_[id]))
    return damaged_backup();
  ++count_;
  next_ = x.number + 1;
  unfinished_ = next_ < x.group.state.parts() ? id : group_id{};
  return done{};
}

result_of<contents> checker::finish() const {
  if (!has_ended_)
    return failure{errc::invalid_argument, "the backup is cut short"};
  if (!rest_.empty())
    return damaged_backup();
  contents result;
  for (auto& [id, x] : groups_)
    result.push_back(x);
  return result;
}

result_of<done> commit_backup(new_file& file, const contents& groups) {
  if (groups.empty() && std::filesystem::exists(file.path()))
    return failure{errc::rejected,
                   fmt::format("there are no groups, so {} stays as it is",
                               file.path())};
  auto is_missing = [](auto& x) { return !x.problem.empty(); };
  result_of<done> result = done{};
  if (auto x = std::ranges::find_if(groups, is_missing); x != groups.end())
    result = failure{
      errc::rejected,
      fmt::format(
        "the backup lacks {} of {} groups, so it is named {}. Group {:?}: {}",
        std::ranges::count_if(groups, is_missing), groups.size(),
        file.add_suffix(".incomplete"),
        x->name.empty() ? to_string(x->id) : x->name, x->problem)};
  file.commit();
  return result;
}

result_of<backup_reader> backup_reader::open(const std::string& path) {
  auto refuse = [&](const std::string& why) {
    return failure{errc::invalid_argument, path + ": " + why};
  };
  backup_reader result;
  auto& file = result.file_;
  file.open(path, std::ios::binary);
  checker whole;
  std::string piece(snapshot_chunk_bytes, '\0');
  while (file) {
    file.read(piece.data(), static_cast<std::streamsize>(piece.size()));
    auto size = static_cast<size_t>(file.gcount());
    if (auto ok = whole.add(std::string_view{piece}.substr(0, size)); !ok)
      return refuse(ok.error().text);
  }
  if (!file.eof())
    return refuse(std::generic_category().message(errno));
  auto groups = whole.finish();
  if (!groups)
    return refuse(groups.error().text);
  result.groups_ = std::move(*groups);
  return result;
}

result_of<std::string> backup_reader::read(uint64_t& offset) {
  std::string result(record_head, '\0');
  file_.clear();
  file_.seekg(static_cast<std::streamoff>(offset));
  file_.read(result.data(), record_head);
  result.resize(std::min(record_size(result), max_record));
  file_.read(result.data() + record_head,
             static_cast<std::streamsize>(result.size() - record_head));
  if (!file_)
    return failure{errc::invalid_argument,
                   "the backup cannot be read a second time"};
  offset += result.size();
  return result;
}

} // namespace caf::raft::in_backup
