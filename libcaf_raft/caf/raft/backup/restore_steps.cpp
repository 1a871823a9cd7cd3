#include "caf/raft/backup/restore_steps.hpp"

#include <fmt/format.h>

namespace caf::raft::in_backup {

namespace {

result_of<bool> send_group(backup_reader& from, const checker::found_group& x,
                           const record_sender& send) {
  auto offset = x.offset;
  for (uint64_t i = 0; i < x.state.parts(); ++i) {
    auto record = from.read(offset);
    auto is_taken = record ? send(std::move(*record)) : record.error();
    if (!is_taken || !*is_taken)
      return is_taken;
  }
  return true;
}

} // namespace

result_of<restore_report> send_groups(const std::string& path,
                                      const std::string& only,
                                      const record_sender& send) {
  auto file = backup_reader::open(path);
  if (!file)
    return file.error();
  auto groups = file->groups();
  std::erase_if(groups,
                [&](auto& x) { return !only.empty() && x.name != only; });
  if (groups.empty() && !only.empty())
    return failure{errc::invalid_argument,
                   fmt::format("{} has no group '{}'", path, only)};
  restore_report result;
  for (auto& x : groups) {
    if (x.name.empty() && x.problem.empty())
      x.problem = "it is in no catalog, so it needs in_backup::found_cluster";
    if (!x.problem.empty())
      result.left_out.push_back(x);
    else if (auto is_taken = send_group(*file, x, send))
      (*is_taken ? result.restored : result.kept).push_back(x.name);
    else
      return failure{is_taken.error().code,
                     fmt::format("group '{}': {}", x.name,
                                 is_taken.error().text)};
  }
  return result;
}

} // namespace caf::raft::in_backup
