#include "caf/raft/storage/type_files.hpp"

#include "caf/raft/bytes.hpp"
#include "caf/raft/detail/type_tree.hpp"
#include "caf/raft/storage/file.hpp"
#include "caf/raft/storage/storage_error.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <filesystem>

namespace caf::raft::storage {

namespace {

/// @returns Empty if there is no such file.
std::string read_whole(const std::string& path) {
  if (!std::filesystem::exists(path))
    return {};
  auto from = file::open(path, O_RDONLY);
  bytes content(from.size());
  content.resize(from.read_at(0, content));
  return std::string{as_text(content)};
}

void replace_whole(const std::string& path, const std::string& text) {
  auto to = file::open(path + ".new", O_WRONLY | O_CREAT | O_TRUNC);
  to.write_at(0, as_bytes(text));
  to.flush();
  std::filesystem::rename(to.path(), path);
}

} // namespace

result_of<done> keep_types(const std::string& directory, group_id group,
                           const std::string& types, bool has_data) {
  auto result = guarded([&]() -> result_of<done> {
    auto path = fmt::format("{}/{}.types", directory, group.value);
    auto found = read_whole(path);
    auto stored = has_data && !types.empty() ? found : std::string{};
    auto conflict = detail::type_conflict(types, stored,
                                          detail::types_of::stored_data);
    if (!stored.empty() && detail::parse_versions(stored).empty())
      conflict = "that file is damaged";
    if (!conflict.empty())
      return failure{
        errc::invalid_argument,
        fmt::format("the state machine of group {} does not fit the stored "
                    "data, which {} describes: {}. If it can read all that is "
                    "stored nevertheless, remove the file",
                    group.value, path, conflict)};
    auto wanted = detail::merge_types(stored, types);
    if (wanted == found)
      return done{};
    if (wanted.empty())
      std::filesystem::remove(path);
    else
      replace_whole(path, wanted);
    sync_directory(directory);
    return done{};
  });
  // A full disk must not keep a member from starting. The next start tries again.
  return result || result.error().code != errc::no_space ? result : done{};
}

} // namespace caf::raft::storage
