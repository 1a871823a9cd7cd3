#include "caf/raft/storage/set_aside.hpp"

#include "caf/raft/bytes.hpp"
#include "caf/raft/storage/file.hpp"

#include <algorithm>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <vector>

namespace caf::raft::storage {

namespace fs = std::filesystem;

namespace {

constexpr auto distrust_file = "DAMAGED";
constexpr auto unfinished_folder = "/damaged.new";
constexpr std::string_view folder_prefix = "damaged-";

/// The newest folders stay. The member has got all data again after each older one.
constexpr uint64_t kept_folders = 2;

} // namespace

void write_distrust(const std::string& directory, const std::string& reason) {
  auto to = file::open(fs::path{directory} / distrust_file,
                       O_WRONLY | O_CREAT | O_TRUNC);
  sync_directory(directory);
  to.write_at(0, as_bytes(reason));
  to.flush();
}

std::optional<std::string> read_distrust(const std::string& directory) {
  auto path = fs::path{directory} / distrust_file;
  if (!fs::exists(path))
    return std::nullopt;
  bytes text(4096);
  text.resize(file::open(path, O_RDONLY).read_at(0, text));
  return path.string() + " says: " + std::string{as_text(text)};
}

void begin_setting_aside(const std::string& directory) {
  fs::create_directory(directory + unfinished_folder);
  sync_directory(directory);
}

uint64_t finish_setting_aside(const std::string& directory) {
  uint64_t newest = 0;
  std::vector<std::string> files;
  for (auto& x : fs::directory_iterator{directory}) {
    auto name = x.path().filename().string();
    if (name.starts_with(folder_prefix))
      newest = std::max<uint64_t>(
        newest, std::strtoull(&name[folder_prefix.size()], nullptr, 10));
    else if (name == "log" || name == "journal" || name == "snapshots"
             || name == distrust_file || name.ends_with(".types"))
      files.push_back("/" + name);
  }
  auto aside = directory + unfinished_folder;
  if (!fs::exists(aside))
    return newest;
  auto folder = [&](uint64_t number) {
    return directory + "/" + std::string{folder_prefix}
           + std::to_string(number);
  };
  for (auto& x : files)
    give_name(directory + x, aside + x);
  sync_directory(aside);
  sync_directory(directory);
  if (++newest > kept_folders)
    fs::remove_all(folder(newest - kept_folders));
  give_name(aside, folder(newest));
  sync_directory(directory);
  return newest;
}

} // namespace caf::raft::storage
