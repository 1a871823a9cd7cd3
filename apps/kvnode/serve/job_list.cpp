#include "kvnode/serve/job_list.hpp"

#include "kvnode/api/http/reporters.hpp"
#include "kvnode/archive/archiver.hpp"
#include "kvnode/backup/backup_service.hpp"
#include "kvnode/capacity/capacity_watch.hpp"
#include "kvnode/capacity/shares.hpp"
#include "kvnode/jobs/comparer.hpp"
#include "kvnode/jobs/scrubber.hpp"
#include "kvnode/jobs/store_jobs.hpp"
#include "kvnode/jobs/upkeep.hpp"
#include "kvnode/process/damage_counts.hpp"
#include "kvnode/process/disk_search.hpp"
#include "kvnode/process/origin_note.hpp"
#include "kvnode/process/rebuild.hpp"
#include "kvnode/store/diverged_reason.hpp"

#include <caf/raft/admin/health.hpp>
#include <caf/raft/support/repeated_task.hpp>

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <iterator>
#include <mutex>
#include <utility>

namespace kvnode {

namespace {

job keep_leases_and_history(const member_parts& member) {
  auto facts = member.facts;
  auto tell = [facts, &opts = member.opts](const group_news& x) {
    facts->cluster = x.cluster.value;
    facts->term = x.term.value;
    facts->has_leader = x.has_leader;
    facts->is_leader_unreachable = x.is_leader_unreachable;
    facts->awaits_lease_ages = x.awaits_lease_ages;
    facts->stands_still = x.stands_still;
    if (!facts->has_caught_up.exchange(x.has_caught_up) && x.has_caught_up
        && !opts.ready_line.empty())
      opts.node.log_lines({raft::log_level::info, {}, opts.ready_line});
  };
  auto limits = [facts, content = member.content,
                 lacks_space = false]() mutable {
    auto measured = facts->capacity->report();
    auto result = measured.own;
    if (!content->present().expects_values_on_disk)
      result.by_disk = share_without_checkpoints(result.by_disk, measured.disk);
    // While a member frees space, it holds its own clients back, but not those of the others.
    lacks_space = !content->shared_state()->values->admits(0)
                  || (lacks_space && content->folder()->lacks_space());
    result.lacks_space = lacks_space;
    return result;
  };
  auto has_clients = [facts] { return facts->has_clients.exchange(false); };
  start_store_jobs(member.group, {.id = facts->member,
                                  .name = facts->name,
                                  .client_urls = facts->client_urls,
                                  .history = member.opts.history,
                                  .changes = facts->changes,
                                  .tell = tell,
                                  .limits = limits,
                                  .has_clients = has_clients});
  return {.reports = store_reporter(facts)};
}

/// Keeps an empty file for the next process exactly while a condition holds.
job keep_mark(const member_parts& member, const std::string& mark,
              const std::function<bool()>& holds) {
  struct state {
    std::mutex mutex;
    bool is_marked = false;
    bool has_failed = false;
  };
  auto known = std::make_shared<state>();
  known->is_marked = member_has(mark);
  raft::logger log{member.opts.node.log_lines, ""};
  auto look = [mark, holds, known, log] {
    std::lock_guard guard{known->mutex};
    if (holds() == known->is_marked)
      return;
    try {
      if (known->is_marked)
        std::filesystem::remove(mark);
      else
        write_for_member(mark, "");
      known->is_marked = !known->is_marked;
      known->has_failed = false;
    } catch (const std::runtime_error& x) {
      // The next look tries again.
      if (!std::exchange(known->has_failed, true))
        log.error(fmt::format("{}. Correct that before you stop this member, "
                              "since its next start needs {}",
                              x.what(), mark));
    }
  };
  return {.state = std::make_shared<raft::repeated_task>(
            raft::file_check_interval, look),
          .wind_down = look};
}

job compare_states(const member_parts& member) {
  auto& opts = member.opts;
  auto mark = opts.node.data_dir + "/copied";
  auto is_copy = std::make_shared<std::atomic<bool>>(member_has(mark));
  auto keep = [is_copy](bool value) { *is_copy = value; };
  start_comparer(member.group, {.interval = opts.compare_every,
                                .content = member.content,
                                .log = {opts.node.log_lines, ""},
                                .rebuild = &rebuild_member,
                                .is_copy = *is_copy,
                                .keep_is_copy = keep});
  auto result = keep_mark(member, mark, [is_copy] { return is_copy->load(); });
  result.reports = comparison_reporter(
    [x = member.content] { return x->comparisons().news(); });
  return result;
}

job archive_log(const member_parts& member) {
  auto& opts = member.opts;
  std::shared_ptr archiver = archive::start_archiver(
    {member.group, member.content}, opts.archive_dir, opts.archive_limits,
    opts.group, opts.node.log_lines);
  if (!archiver)
    return {};
  auto add_metrics = [x = archiver.get()](const auto&,
                                          std::vector<raft::metric>& to) {
    std::ranges::copy(archive::archive_metrics(x->counts()),
                      std::back_inserter(to));
  };
  auto add_finding = [x = archiver.get()](const raft::status&, auto& to) {
    if (auto found = archive::archive_finding(x->counts()))
      to.push_back(std::move(*found));
  };
  return {.state = archiver,
          .reports = {.findings = add_finding, .metrics = add_metrics},
          .finish = [archiver](raft::timespan limit) {
            archiver->finish(limit);
          }};
}

/// The measuring begins before the node, which needs its limits.
job report_capacity(const member_parts& member) {
  return {.reports = capacity_reporter(
            [x = member.facts->capacity] { return x->report(); })};
}

/// A member applies its log only when it has a leader. Until then, a file has to tell it that
/// it must not show that log to everyone.
job remember_users(const member_parts& member) {
  auto mark = users_mark_in(member.opts.node.data_dir);
  member.facts->had_users = std::filesystem::exists(mark);
  return keep_mark(member, mark,
                   [facts = member.facts] { return facts->has_users(); });
}

/// A start reads no values, so it would take damaged ones for intact.
template <damage_extent Extent>
job remember_damage(const member_parts& member) {
  auto mark = values_folder_in(member.opts.node.data_dir)
              + (Extent == damage_extent::many ? "/many-damaged" : "/damaged");
  if (member_has(mark))
    member.content->upkeep().inherit(Extent);
  return keep_mark(member, mark, [content = member.content] {
    return content->upkeep().extent_of(content->shared_state()->damage)
           >= Extent;
  });
}

/// A replay does not tell a member that it has diverged.
job remember_divergence(const member_parts& member) {
  auto mark = diverged_mark_in(member.opts.node.data_dir);
  member.content->comparisons().set_in_doubt(member_has(mark));
  return keep_mark(member, mark, [content = member.content] {
    return content->comparisons().is_wrong();
  });
}

/// The node reports its own certificate.
job watch_client_files(const member_parts& member) {
  auto look = [&member] {
    if (member.files.certificate && member.opts.has_serving_certificate())
      member.files.certificate->watch({member.opts.node.log_lines,
                                       "for clients: "},
                                      std::chrono::system_clock::now());
    member.files.refresh({member.opts.node.log_lines, ""});
  };
  return {.state = std::make_shared<raft::repeated_task>(
            raft::file_check_interval, look),
          .reports = raft::admin::reporter_of(member.files)};
}

job take_backups(const member_parts& member) {
  auto backups = std::make_shared<backup_service>(backup_service::settings{
    .source = std::make_shared<backup_source>(
      backup_source{member.group, member.content}),
    .schedule = member.opts.backups,
    .member = member.opts.node.id,
    .cluster = [&member] { return raft::cluster_id{member.facts->cluster}; },
    .say = member.opts.node.log_lines});
  member.facts->backups = backups.get();
  return {.state = backups,
          .reports
          = backup_reporter([x = backups.get()] { return x->report(); }),
          .wind_down = [backups] { backups->end_schedule(); }};
}

job scrub_disk(const member_parts& member) {
  auto& opts = member.opts;
  auto search = std::make_shared<disk_search>(opts.node.data_dir,
                                              member.content->upkeep());
  auto rebuild = [search](const std::string& damage) {
    if (!search->is_stopped())
      rebuild_member(damage);
  };
  start_scrubber(member.group, {.pause = opts.scrub_every,
                                .repairs = opts.node.repair,
                                .search = [search] { return search->poll(); },
                                .tell = &disk_search::note,
                                .log = {opts.node.log_lines, ""},
                                .rebuild = rebuild});
  start_upkeep(member.group,
               {.content = member.content,
                .repairs = opts.node.repair,
                .log = {opts.node.log_lines, ""},
                .rebuild = rebuild,
                .start_again = start_again,
                .show_key = [](std::string_view x) { return escaped(x); }});
  auto values = [content = member.content] {
    auto state = content->shared_state();
    return value_damage{state->damage.size(),
                        content->upkeep().extent_of(state->damage),
                        state->damage.repaired()};
  };
  return {.reports = damage_reporter(values),
          .wind_down = [search] { search->stop(); }};
}

/// The library knows only whether the log has room.
job report_unwritten_values(const member_parts& member) {
  auto problem = [content = member.content] {
    return content->shared_state()->values->refusal();
  };
  job result;
  result.reports.status = [problem](const raft::status& x, auto& to) {
    if (auto why = problem(); !why.empty() && x.trouble.empty())
      to["trouble"] = why;
  };
  result.reports.findings = [problem](const raft::status& x, auto& to) {
    if (auto why = problem(); !why.empty() && x.trouble.empty())
      to.push_back(
        {"disk_full", raft::log_level::error,
         "This member cannot store new values: " + why + ".",
         "Free space on the disk of the data directory. The member "
         "then continues by itself. If you delete keys to make room, delete "
         "one more small key "
         "or write an empty value afterwards, and compact the history."});
  };
  result.reports.health = [problem](const raft::status&, auto& verdict) {
    if (auto why = problem(); !why.empty() && !verdict)
      verdict = {"trouble", why};
  };
  return result;
}

/// Until their values are written again, only this process has them.
job report_removed_files(const member_parts& member) {
  job result;
  auto folder = member.content->folder();
  result.reports.findings = [folder](const raft::status&, auto& to) {
    if (folder->lacks_files())
      to.push_back(
        {"values_removed", raft::log_level::error,
         "A file of values was removed or shortened. The next start would "
         "fail.",
         "Keep this member running: it writes the values again. If this "
         "finding stays, free space on its disk, and take a backup."});
  };
  result.reports.health = [folder](const raft::status&, auto& verdict) {
    if (folder->lacks_files() && !verdict)
      verdict = {"values_removed", "a file of values was removed or shortened"};
  };
  return result;
}

constexpr std::pair<job_start, job (*)(const member_parts&)> all_jobs[] = {
  {job_start::with_group, keep_leases_and_history},
  {job_start::with_group, remember_divergence},
  {job_start::with_group, compare_states},
  {job_start::with_group, report_capacity},
  {job_start::with_group, report_unwritten_values},
  {job_start::with_group, report_removed_files},
  {job_start::with_group, remember_users},
  {job_start::with_group, remember_damage<damage_extent::some>},
  {job_start::with_group, remember_damage<damage_extent::many>},
  {job_start::when_log_is_read, take_backups},
  {job_start::when_log_is_read, scrub_disk},
  {job_start::when_log_is_read, archive_log},
  {job_start::when_log_is_read, watch_client_files},
};

} // namespace

void start_jobs(job_start now, const member_parts& member,
                std::vector<job>& running) {
  for (auto [when, start] : all_jobs)
    if (when == now)
      running.push_back(start(member));
}

} // namespace kvnode
