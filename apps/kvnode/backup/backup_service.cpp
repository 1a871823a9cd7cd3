#include "kvnode/backup/backup_service.hpp"

#include "kvnode/backup/take_backup.hpp"

#include <fmt/format.h>

#include <pthread.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <stdexcept>
#include <system_error>
#include <utility>

namespace kvnode {

namespace {

/// How often the schedule looks for the cluster's id while the member starts.
constexpr auto cluster_check = std::chrono::milliseconds(50);

raft::wall_time time_of_day() {
  return std::chrono::time_point_cast<raft::wall_time::duration>(
    std::chrono::system_clock::now());
}

} // namespace

// -- backup_stream ------------------------------------------------------------

backup_stream::part backup_stream::take() {
  std::lock_guard guard{mutex_};
  has_room_.notify_one();
  return {std::exchange(next_.bytes, {}), next_.end};
}

void backup_stream::close() {
  std::lock_guard guard{mutex_};
  is_closed_ = true;
  has_room_.notify_one();
}

void backup_stream::add(std::string_view bytes) {
  std::unique_lock guard{mutex_};
  has_room_.wait(guard, [this] {
    return is_closed_ || next_.bytes.size() < max_waiting_bytes;
  });
  next_.bytes += bytes;
}

bool backup_stream::is_over() {
  std::lock_guard guard{mutex_};
  return is_closed_ && next_.end;
}

// -- backups for clients ------------------------------------------------------

backup_service::backup_service(settings cfg)
  : cfg_(std::move(cfg)),
    report_{.schedule = cfg_.schedule} {
  if (!cfg_.schedule.directory.empty())
    thread_ = std::thread{[this] { follow_schedule(); }};
}

backup_service::~backup_service() {
  end_schedule();
  for (auto& x : streams_)
    x.first->close();
  streams_.clear();
  if (thread_.joinable())
    thread_.join();
}

std::shared_ptr<backup_stream>
backup_service::open(const raft::read_as::mode& mode) {
  std::lock_guard guard{mutex_};
  streams_.remove_if([](auto& x) { return x.first->is_over(); });
  if (streams_.size() >= max_streams)
    return nullptr;
  auto result = std::make_shared<backup_stream>();
  try {
    streams_.emplace_back(result,
                          std::async(std::launch::async, [this, result, mode] {
                            send(*result, mode);
                          }));
  } catch (const std::system_error&) {
    return nullptr; // The process may have no more threads.
  }
  return result;
}

void backup_service::send(backup_stream& to, const raft::read_as::mode& mode) {
  pthread_setname_np(pthread_self(), "kvnode.backup");
  auto has_begun = false;
  auto add = [&](std::string_view bytes) {
    has_begun = true;
    to.add(bytes);
  };
  auto result = take_backup(*cfg_.source, mode, add, to.is_closed_);
  // HTTP cannot tell the client why a stream has broken.
  if (!result && has_begun && !to.is_closed_)
    say(raft::log_level::warning,
        "a client's backup was cut off: " + result.error().text);
  {
    std::lock_guard guard{mutex_};
    ++(result ? report_.sent : report_.not_sent);
  }
  std::lock_guard guard{to.mutex_};
  to.next_.end = result ? raft::failure{} : result.error();
}

backup_report backup_service::report() const {
  std::lock_guard guard{mutex_};
  auto result = report_;
  result.now = time_of_day();
  // The time of day may have been corrected since.
  result.started = result.now - (std::chrono::steady_clock::now() - started_);
  return result;
}

void backup_service::say(raft::log_level level, const std::string& text) const {
  if (cfg_.say)
    cfg_.say({level, {}, text});
}

// -- backups in the directory -------------------------------------------------

void backup_service::end_schedule() {
  has_ended_ = true;
  ended_.report();
}

void backup_service::follow_schedule() {
  pthread_setname_np(pthread_self(), "kvnode.backup");
  // The disk may be unmounted before the first backup. This first check cannot fail.
  mount_.check(cfg_.schedule.directory);
  while (!cfg_.cluster())
    if (ended_.wait_for(cluster_check))
      return;
  auto& schedule = cfg_.schedule;
  backup_directory files{schedule.directory, cfg_.cluster(), cfg_.member};
  note_newest(files);
  auto newest = report().newest;
  auto pause = newest ? pause_after(newest->time, time_of_day(), schedule.every)
                      : raft::timespan{};
  for (unsigned failures = 0; await_next_backup(pause);) {
    auto time = time_of_day();
    auto problem = save(files, time);
    if (has_ended_)
      return;
    failures = problem.empty() ? 0 : failures + 1;
    pause = failures == 0 ? pause_after(time, time_of_day(), schedule.every)
                          : pause_after_failures(failures, schedule.every);
    if (failures > 0)
      say(raft::log_level::error, "--backup-dir: " + problem);
    note_newest(files);
    std::lock_guard guard{mutex_};
    report_.problem = problem;
    ++(failures == 0 ? report_.saved : report_.not_saved);
  }
}

/// Also looks at the time of day, since other clocks stand still while a machine is suspended.
/// @returns False if the schedule has ended.
bool backup_service::await_next_backup(raft::timespan pause) {
  constexpr raft::timespan step = std::chrono::seconds(10);
  auto due = time_of_day() + pause;
  for (; pause > raft::timespan{} && time_of_day() < due; pause -= step)
    if (ended_.wait_for(std::min(pause, step)))
      return false;
  return !has_ended_;
}

void backup_service::note_newest(const backup_directory& files) {
  // If the directory cannot be read, the last known backup grows old.
  if (auto found = files.newest(time_of_day())) {
    std::lock_guard guard{mutex_};
    report_.newest = std::move(found);
  }
}

/// @returns The reason for a failure; empty after a success.
std::string backup_service::save(const backup_directory& files,
                                 raft::wall_time time) {
  auto path = files.path_at(time);
  try {
    mount_.check(cfg_.schedule.directory);
    files.prepare();
    // After --backup-keep was lowered, the disk may have no room for another one.
    if (files.has_intact_surplus(time, cfg_.schedule.keep))
      std::ignore = files.remove_old(time, cfg_.schedule.keep);
    auto saved = save_backup(*cfg_.source, {}, path, has_ended_);
    if (!saved)
      return "no backup was made: " + saved.error().text;
    backup_file::read(path, [this](std::string_view) {
      if (has_ended_)
        throw std::runtime_error{"the member stops"};
    });
    say(raft::log_level::info,
        fmt::format("saved a backup of revision {} with {} keys as {}",
                    saved->revision, saved->keys, path));
    if (auto error = files.remove_old(time, cfg_.schedule.keep))
      say(raft::log_level::error,
          "--backup-dir: cannot remove old backups: " + error.message());
    return {};
  } catch (const backup_file::unreadable& ex) {
    // It would count as one of those to keep.
    std::error_code ignored;
    std::filesystem::remove(path, ignored);
    return fmt::format("removed {} after reading it back: {}", path, ex.what());
  } catch (const std::exception& ex) {
    return ex.what();
  }
}

} // namespace kvnode
