#include "caf/raft/storage/member_note.hpp"

#include "caf/raft/catalog.hpp"
#include "caf/raft/storage/file.hpp"

#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <functional>

// The file is one sealed record. Its body is the size of the record `identity`, which comes
// next. Then each group has a `noted_group` and its configuration.

namespace caf::raft::storage {

namespace {

struct noted_group {
  group_id group;
  index_t index;
  uint64_t size = 0;
};

std::string member_note_in(const std::string& directory) {
  return std::filesystem::path{directory} / member_note_name;
}

member_note decode_note(bytes_view from, const configuration_codec& codec) {
  auto content = unseal<uint64_t>(member_note_name, from);
  auto& rest = content.tail;
  main_records records;
  records.add(identity_key, take_bytes(rest, content.body), codec);
  member_note result{records.owner};
  while (!rest.empty()) {
    auto x = read_as<noted_group>(take_bytes(rest, sizeof(noted_group)));
    result.groups[x.group] = {x.index,
                              codec.decode(take_bytes(rest, x.size)).value()};
  }
  return result;
}

bytes encode_note(const member_note& x, const configuration_codec& codec) {
  auto tail = encode_identity(x.owner, codec);
  uint64_t size = tail.size();
  for (auto& [group, newest] : x.groups) {
    auto members = codec.encode(*newest.value);
    append_bytes(tail,
                 view_of(noted_group{group, newest.index, members.size()}));
    append_bytes(tail, members);
  }
  return seal(member_note_name, size, tail);
}

/// Runs a step. Neither a full disk nor a flood of connections may end the member.
bool has_resources_for(const std::function<void()>& step) {
  try {
    step();
    return true;
  } catch (const storage_error& why) {
    if (why.why().code != errc::no_space && why.code() != EMFILE
        && why.code() != ENFILE)
      throw;
    return false;
  }
}

} // namespace

bool member_note::covers(group_id group) {
  return group <= group_id{8} || group == in_catalog::own_group;
}

bool member_note::add(const log_write& x) {
  if (!covers(x.group))
    return false;
  if (x.drops)
    return groups.erase(x.group) > 0;
  auto result = x.base && x.base->members
                && x.base->members_index >= groups[x.group].index;
  if (result)
    groups[x.group] = {x.base->members_index, x.base->members};
  for (auto& y : x.append)
    if (y.configuration()) {
      groups[x.group] = {y.index(), y.configuration()};
      result = true;
    }
  return result;
}

std::optional<member_note> read_member_note(const std::string& directory,
                                            const configuration_codec& codec) {
  auto result = guarded([&] {
    return decode_note(as_bytes(read_whole(member_note_in(directory))), codec);
  });
  return result ? std::optional{std::move(*result)} : std::nullopt;
}

bool write_member_note(const std::string& directory, const member_note& x,
                       const configuration_codec& codec) {
  auto path = member_note_in(directory);
  auto content = encode_note(x, codec);
  auto replace = [&] {
    if (read_whole(path) == as_text(content))
      return;
    write_whole(path, content);
    sync_directory(directory);
  };
  // The blocks of the old note nearly always suffice. A crash may tear this write, but a
  // damaged note counts as missing, while an outdated one would be believed.
  auto overwrite = [&] {
    auto to = file::open(path, O_WRONLY | O_CREAT);
    to.write_at(0, content);
    to.shrink_to(content.size());
    to.flush();
    sync_directory(directory);
  };
  return has_resources_for(replace) || has_resources_for(overwrite);
}

} // namespace caf::raft::storage
