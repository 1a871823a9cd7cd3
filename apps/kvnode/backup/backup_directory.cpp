#include "kvnode/backup/backup_directory.hpp"

#include "backup_file/backup_file.hpp"
#include <caf/raft/backup/new_file.hpp>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <sys/stat.h>

#include <cerrno>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <system_error>
#include <utility>

namespace kvnode {

backup_directory::backup_directory(std::string path, raft::cluster_id cluster,
                                   raft::server_id member)
  : path_(std::move(path)),
    suffix_(fmt::format("-{}-{}.backup", to_string(cluster), member.value)) {
  // nop
}

std::string backup_directory::name_at(raft::wall_time time) const {
  auto count
    = std::chrono::floor<std::chrono::milliseconds>(time.time_since_epoch())
        .count();
  return fmt::format("{:%Y%m%dT%H%M%S}.{:03}Z{}", fmt::gmtime(count / 1000),
                     count % 1000, suffix_);
}

std::string backup_directory::path_at(raft::wall_time time) const {
  return std::filesystem::path{path_} / name_at(time);
}

std::optional<raft::wall_time>
backup_directory::time_in(const std::string& name) const {
  // Later years do not fit into 64 bits of nanoseconds.
  constexpr int last_year = 2200;
  tm parts{};
  auto* rest = strptime(name.c_str(), "%Y%m%dT%H%M%S.", &parts);
  if (rest == nullptr || parts.tm_year < 70 || parts.tm_year > last_year - 1900)
    return std::nullopt;
  raft::wall_time result{
    std::chrono::seconds{timegm(&parts)}
    + std::chrono::milliseconds{std::strtoul(rest, nullptr, 10) % 1000}};
  return name_at(result) == name ? std::optional{result} : std::nullopt;
}

std::vector<std::string> backup_directory::names(std::error_code& error) const {
  std::vector<std::string> result;
  for (std::filesystem::directory_iterator i{path_, error};
       !error && i != end(i); i.increment(error))
    result.push_back(i->path().filename());
  return result;
}

std::vector<raft::wall_time>
backup_directory::newest_first(raft::wall_time now,
                               std::error_code& error) const {
  std::vector<raft::wall_time> result;
  for (auto& x : names(error))
    if (auto time = time_in(x))
      result.push_back(*time);
  sort_newest_first(result, now);
  return result;
}

std::optional<saved_backup>
backup_directory::newest(raft::wall_time now) const {
  std::error_code ignored;
  for (auto time : newest_first(now, ignored)) {
    try {
      auto path = path_at(time);
      return saved_backup{path, time, backup_file::read_summary(path).revision,
                          std::filesystem::file_size(path)};
    } catch (const std::runtime_error&) {
      continue;
    }
  }
  return std::nullopt;
}

void backup_directory::prepare() const {
  // Not its parents: they may belong to a file system that is not mounted.
  if (mkdir(path_.c_str(), 0700) != 0 && errno != EEXIST) {
    std::error_code error{errno, std::generic_category()};
    throw std::system_error{error, "cannot create " + path_};
  }
  std::error_code ignored;
  for (auto& x : names(ignored))
    if (auto mark = x.find(caf::raft::in_backup::new_file::partial_mark);
        mark != x.npos && time_in(x.substr(0, mark)))
      std::filesystem::remove(std::filesystem::path{path_} / x, ignored);
}

bool backup_directory::has_intact_surplus(raft::wall_time now,
                                          size_t keep) const {
  std::error_code ignored;
  auto times = newest_first(now, ignored);
  if (times.size() <= keep)
    return false;
  try {
    backup_file::read(path_at(times.front()), nullptr);
    return true;
  } catch (const backup_file::unreadable&) {
    return false;
  }
}

std::error_code backup_directory::remove_old(raft::wall_time last,
                                             size_t keep) const {
  std::error_code result;
  auto times = newest_first(last, result);
  for (auto i = keep; i < times.size(); ++i)
    if (std::error_code error;
        !std::filesystem::remove(path_at(times[i]), error) && error)
      result = error;
  return result;
}

} // namespace kvnode
