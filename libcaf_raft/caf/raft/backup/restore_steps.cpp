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

std::string progress_of(const restore_report& x) {
  if (x.restored.empty())
    return {};
  return fmt::format(". Groups that were restored before: {}, such as '{}'. "
                     "Any messages of the file's groups wait until you repeat "
                     "the restore, or run kvctl catalog resume",
                     x.restored.size(), x.restored.front());
}

/// Waits for members to load, within one limit. Asks for each at least once.
class load_wait {
public:
  load_wait(const restore_target& at, timespan limit)
    : at_(at),
      limit_(limit),
      began_(at.has_loaded ? at.now() : time_point{}) {
    // nop
  }

  result_of<done> operator()(const std::string& name) const {
    while (at_.has_loaded) {
      auto is_loaded = at_.has_loaded(name);
      if (!is_loaded)
        return failed_load(is_loaded.error());
      if (*is_loaded)
        break;
      if (at_.now() - began_ >= limit_)
        return failed_load(
          {errc::outcome_unknown, "no member has loaded the state in time"});
    }
    return done{};
  }

private:
  const restore_target& at_;
  timespan limit_;
  time_point began_;
};

/// An interrupted restore may have left a group that does not work.
void check_kept(const contents& groups, const restore_target& at,
                restore_report& report) {
  std::set<std::string_view> kept{report.kept.begin(), report.kept.end()};
  load_wait await_load{at, at.wait_for_kept};
  for (auto& x : groups) {
    if (!kept.contains(x.name))
      continue;
    if (auto ok = await_load(x.name); !ok)
      report.left_out.emplace_back(x).problem = "it exists, but "
                                                + ok.error().text;
  }
}

result_of<restore_report> send_each(backup_reader& from, contents groups,
                                    const restore_target& to) {
  restore_report result;
  for (auto& x : groups) {
    if (x.name.empty() && x.problem.empty())
      x.problem = "it is in no catalog, so it needs in_backup::found_cluster, "
                  "unless the cluster has begun that way";
    if (!x.problem.empty()) {
      result.left_out.push_back(x);
      continue;
    }
    auto is_taken = send_group(from, x, to.send);
    if (!is_taken)
      return failure{is_taken.error().code,
                     fmt::format("group '{}': {}{}", x.name,
                                 is_taken.error().text, progress_of(result))};
    if (!*is_taken) {
      result.kept.push_back(x.name);
      continue;
    }
    if (auto ok = load_wait{to, to.wait_for_restored}(x.name); !ok)
      return failure{ok.error().code,
                     fmt::format("group '{}' is restored, but {}. The restore "
                                 "has stopped here, so repeat it afterwards{}",
                                 x.name, ok.error().text, progress_of(result))};
    result.restored.push_back(x.name);
  }
  // Before the restore ends, which compares the messages only of groups that answer.
  check_kept(groups, to, result);
  return result;
}

result_of<done> begin_in_steps(in_catalog::begin_restore all,
                               const restore_target& to) {
  result_of<done> ok = done{};
  while (ok && !all.names.empty()) {
    in_catalog::begin_restore step{.only = all.only, .versions = all.versions};
    while (!all.names.empty()
           && step.names.size() < in_catalog::max_names_in_step) {
      step.replaced.insert(all.replaced.extract(*all.names.begin()));
      step.names.insert(all.names.extract(all.names.begin()));
    }
    ok = to.begin(step);
  }
  return ok;
}

/// As `send_each`, while the messages of these groups wait.
result_of<restore_report>
send_between_steps(backup_reader& from, const contents& wanted,
                   in_catalog::begin_restore all, bool replace,
                   const restore_target& to) {
  if (auto ok = begin_in_steps(all, to); !ok)
    return ok.error();
  auto result = send_each(from, wanted, to);
  // The groups have to be compared at once. Without names, the step ends all restores.
  if (all.names.size() > in_catalog::max_names_in_step)
    all.names.clear();
  auto doubts = to.end({.names = all.names,
                        .has_failed = !result,
                        .only = all.only,
                        .keeps_groups = !replace});
  if (result && !doubts)
    return failure{doubts.error().code,
                   doubts.error().text
                     + ". The groups are restored. Run kvctl catalog resume, "
                       "which names any messages in doubt"};
  if (result)
    result->in_doubt = *doubts;
  else if (doubts && !doubts->empty())
    return failure{result.error().code,
                   result.error().text
                     + ". The catalog waits for the groups of this file, and "
                       "backups are incomplete without them. To give them up, "
                       "run kvctl catalog resume --without-missing"};
  return result;
}

} // namespace

failure failed_load(const failure& why) {
  if (why.code == errc::machine_failed)
    return {why.code, fmt::format("it does not work: {}. Remove the cause, and "
                                  "run kvctl catalog mend with its name",
                                  why.text)};
  return {errc::outcome_unknown,
          fmt::format("it is not known whether it works: {}. Check it with "
                      "kvctl catalog",
                      why.text.empty() ? to_string(why.code) : why.text)};
}

result_of<restore_report> restore_groups(const std::string& path,
                                         const restore_options& cfg,
                                         const restore_target& to) {
  auto file = backup_reader::open(path);
  if (!file)
    return file.error();
  contents wanted;
  in_catalog::begin_restore all{.only = cfg.only};
  for (auto& x : file->groups()) {
    if (!x.name.empty())
      all.names.insert(x.name);
    if (!cfg.only.empty() && x.name != cfg.only)
      continue;
    wanted.push_back(x);
    if (!cfg.replace || !x.problem.empty() || x.name.empty())
      continue;
    all.replaced.insert(x.name);
    all.versions.insert(x.state.version);
  }
  if (wanted.empty() && !cfg.only.empty())
    return failure{errc::invalid_argument,
                   fmt::format("{} has no group '{}'", path, cfg.only)};
  if (!to.begin || all.names.empty())
    return send_each(*file, wanted, to);
  return send_between_steps(*file, wanted, all, cfg.replace, to);
}

result_of<restore_report> send_groups(const std::string& path,
                                      const std::string& only,
                                      const record_sender& send) {
  return restore_groups(path, {only}, {nullptr, send, nullptr});
}

} // namespace caf::raft::in_backup
