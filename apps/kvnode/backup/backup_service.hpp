#pragma once

#include "backup_file/backup_file.hpp"
#include "kvnode/backup/backup_directory.hpp"
#include "kvnode/backup/mount_guard.hpp"

#include <caf/raft/log.hpp>
#include <caf/raft/read_mode.hpp>
#include <caf/raft/support/countdown.hpp>

#include <atomic>
#include <condition_variable>
#include <functional>
#include <future>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

namespace kvnode {

struct backup_source;

/// Passes a backup from the thread that takes it to that of a client's connection.
class backup_stream {
public:
  /// The thread waits while this many bytes are not taken.
  static constexpr size_t max_waiting_bytes = 256 << 10;

  struct part {
    std::string bytes{};
    /// Set if no bytes follow. The code is `none` if the backup is whole.
    std::optional<raft::failure> end{};
  };

  /// Returns the next bytes, maybe none. Does not wait.
  part take();

  /// The client wants no more. Does not wait.
  void close();

private:
  friend class backup_service;

  void add(std::string_view bytes);
  bool is_over();

  std::mutex mutex_;
  std::condition_variable has_room_;
  part next_;
  std::atomic<bool> is_closed_{false};
};

/// The backups of a running member: those that clients ask for, and those in
/// `--backup-dir`. Each has a thread of its own. All threads may use this object,
/// which must end before the actor system.
class backup_service {
public:
  static constexpr size_t max_streams = 4;

  struct settings {
    std::shared_ptr<const backup_source> source{};
    backup_schedule schedule{};
    raft::server_id member{};
    /// Returns none until the member belongs to a cluster.
    std::function<raft::cluster_id()> cluster{};
    std::function<void(const raft::log_line&)> say{};
  };

  explicit backup_service(settings cfg);

  /// Cancels all backups, and waits for their threads.
  ~backup_service();

  /// Begins a backup, which the caller has to `close`.
  /// @returns Null if there are `max_streams` already, or no thread can be started.
  std::shared_ptr<backup_stream> open(const raft::read_as::mode& mode);

  /// Cancels the backup in the directory, and begins no other.
  void end_schedule();

  backup_report report() const;

private:
  void send(backup_stream& to, const raft::read_as::mode& mode);
  void follow_schedule();
  bool await_next_backup(raft::timespan pause);
  void note_newest(const backup_directory& files);
  std::string save(const backup_directory& files, raft::wall_time time);
  void say(raft::log_level level, const std::string& text) const;

  settings cfg_;
  /// Only the thread of the schedule uses it.
  mount_guard mount_;
  mutable std::mutex mutex_;
  backup_report report_;
  std::chrono::steady_clock::time_point started_
    = std::chrono::steady_clock::now();
  std::list<std::pair<std::shared_ptr<backup_stream>, std::future<void>>>
    streams_;
  std::atomic<bool> has_ended_{false};
  raft::countdown ended_{1};
  std::thread thread_;
};

} // namespace kvnode
