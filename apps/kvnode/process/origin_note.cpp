#include "kvnode/process/origin_note.hpp"

#include "kvnode/text.hpp"
#include <caf/raft/backup/new_file.hpp>

#include <caf/raft/support/watched_files.hpp>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <tuple>

namespace kvnode {

namespace {

std::string origin_note_in(const std::string& data_dir) {
  return data_dir + "/origin";
}

std::string user_of_process() {
  const auto* known = getpwuid(getuid());
  auto result = known != nullptr ? std::string{known->pw_name}
                                 : std::to_string(getuid());
  if (const auto* before = std::getenv("SUDO_USER"))
    result += fmt::format(" (sudo by {})", before);
  return result;
}

std::string command_of_process() {
  std::string result;
  std::ifstream words{"/proc/self/cmdline"};
  for (std::string word; std::getline(words, word, '\0');)
    result += (result.empty() ? "" : " ") + word;
  return result;
}

} // namespace

bool member_has(const std::string& path) {
  std::error_code error;
  auto result = std::filesystem::exists(path, error);
  if (error && error != std::errc::permission_denied)
    throw std::system_error{error, "cannot read " + path};
  return result;
}

void write_for_member(const std::string& path, std::string_view text) {
  caf::raft::in_backup::new_file note{path};
  note.write(text);
  note.commit();
  // The member's user could not read a file of root.
  auto directory = std::filesystem::path{path}.parent_path();
  if (struct stat info{}; geteuid() == 0 && stat(directory.c_str(), &info) == 0)
    std::ignore = lchown(path.c_str(), info.st_uid, info.st_gid);
}

void leave_origin_note(const std::string& data_dir, const std::string& action,
                       raft::wall_time now) {
  using std::chrono::seconds;
  std::time_t time
    = std::chrono::floor<seconds>(now.time_since_epoch()).count();
  std::error_code ignored;
  write_for_member(origin_note_in(data_dir),
                   on_one_line(fmt::format(
                     "{}, at {:%FT%TZ}, user {}, with `{}` in {}", action,
                     fmt::gmtime(time), user_of_process(), command_of_process(),
                     std::filesystem::current_path(ignored).string()))
                     + "\n");
}

bool has_origin_note(const std::string& data_dir) {
  return member_has(origin_note_in(data_dir));
}

void log_origin_note(const std::string& data_dir, log_output& lines) {
  if (!has_origin_note(data_dir))
    return;
  auto path = origin_note_in(data_dir);
  auto text = raft::read_file(path);
  if (!text)
    return lines.say({raft::log_level::warning, {}, text.error().text});
  lines.audit(
    {.action = std::string{trimmed(*text)}, .outcome = audit_outcome::done});
  std::error_code ignored;
  std::filesystem::rename(path, path + ".logged", ignored);
}

} // namespace kvnode
