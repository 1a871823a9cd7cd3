#include "caf/raft/assert.hpp"
#include "caf/raft/testing/sim_cluster.hpp"

#include <fmt/format.h>

#include <memory>
#include <utility>

namespace caf::raft::testing {

// -- processes ----------------------------------------------------------------

void sim_cluster::set_settings(server_id id, settings xs) {
  members_.at(id).own_settings = std::move(xs);
}

const settings& sim_cluster::settings_of(server_id id) const {
  auto& own = members_.at(id).own_settings;
  return own ? *own : cfg_.group;
}

bool sim_cluster::shut_down(server_id id, timespan limit, action then) {
  auto& x = members_.at(id);
  CAF_RAFT_ASSERT(x.process);
  if (std::exchange(x.shuts_down, true))
    return false;
  tell(remark{fmt::format("stop {}", id.value)});
  auto still_runs = [this, id, start = x.starts] {
    return is_up(id) && members_.at(id).starts == start;
  };
  auto end = [this, id, still_runs, then = std::move(then)] {
    if (!still_runs())
      return;
    crash(id, crash_kind::process);
    then();
  };
  auto stop_node = [this, id, still_runs, end] {
    stopping_[{id, group_id{}}] = [this, id, still_runs, end] {
      at(now_, [this, id, still_runs, end] {
        if (still_runs())
          process(id).run_out(rng_);
        end();
      });
    };
    process(id).stop_node();
  };
  auto runs = [&](group_id group) {
    return !has_ended(id, group)
           && (x.stopped.count(group) == 0 || stopping_.count({id, group}) > 0);
  };
  auto left = std::make_shared<size_t>(0);
  for (auto group : groups_of(id))
    if (runs(group)) {
      ++*left;
      stop(id, group, limit * 3 / 4, [left, stop_node] {
        if (--*left == 0)
          stop_node();
      });
    }
  if (*left == 0)
    stop_node();
  at(now_ + limit, end);
  return true;
}

bool sim_cluster::is_shutting_down(server_id id) const {
  auto& x = members_.at(id);
  return is_up(id) && (x.shuts_down || !x.stopped.empty());
}

void sim_cluster::pause(server_id id) {
  tell(member_paused{id});
  members_.at(id).paused = true;
}

void sim_cluster::resume(server_id id) {
  auto& x = members_.at(id);
  if (!std::exchange(x.paused, false))
    return;
  tell(member_resumed{id});
  if (x.process)
    fire_due(x);
}

void sim_cluster::move_date(server_id id, timespan by) {
  members_.at(id).date_lag -= by;
  process(id).sys().move_date(by);
}

void sim_cluster::jump_clock(server_id id, timespan by) {
  auto& x = members_.at(id);
  tell(clock_jumped{id, by});
  x.clock.own_origin += by;
  if (is_active(x))
    fire_due(x);
}

// -- disks --------------------------------------------------------------------

void sim_cluster::stall_disk(server_id id) {
  auto& x = members_.at(id);
  CAF_RAFT_ASSERT(x.process);
  tell(disk_changed{id, disk_change::stalled});
  if (!x.disk_busy_until)
    x.process->sys().hold(x.process->log_job());
  x.disk_busy_until = time_point::max();
}

void sim_cluster::release_disk(server_id id) {
  auto& x = members_.at(id);
  if (!x.process || x.disk_busy_until != time_point::max())
    return;
  tell(disk_changed{id, disk_change::released});
  x.process->sys().release(x.process->log_job());
  x.disk_busy_until.reset();
  x.disk_awake = true;
}

void sim_cluster::slow_disk(server_id id, timespan by) {
  auto milliseconds = by / std::chrono::milliseconds(1);
  tell(
    disk_changed{id, disk_change::slowed, static_cast<uint64_t>(milliseconds)});
  members_.at(id).disk_slower_by = by;
}

void sim_cluster::stall_reader(server_id id) {
  auto& sys = process(id).sys();
  auto* job = process(id).reader_job();
  tell(disk_changed{id, disk_change::reader_stalled});
  if (!sys.is_held(job))
    sys.hold(job);
}

void sim_cluster::release_reader(server_id id) {
  if (!is_up(id))
    return;
  tell(disk_changed{id, disk_change::reader_released});
  process(id).sys().release(process(id).reader_job());
}

void sim_cluster::fail_disk(server_id id) {
  tell(disk_changed{id, disk_change::fails_next});
  disk(id).fail_next();
}

void sim_cluster::fill_disk(server_id id, size_t bytes) {
  tell(disk_changed{id, disk_change::filled, bytes});
  disk(id).fill(bytes);
  disk(id).snapshots().fill();
}

void sim_cluster::clear_disk(server_id id) {
  if (disk(id).is_full())
    tell(disk_changed{id, disk_change::cleared});
  disk(id).clear_space();
  disk(id).snapshots().clear_space();
}

void sim_cluster::damage(server_id id, group_id group, index_t index) {
  tell(disk_changed{id, disk_change::damaged, index.value});
  disk(id).damage(group, index);
}

void sim_cluster::wipe(server_id id) {
  CAF_RAFT_ASSERT(!is_up(id));
  tell(disk_changed{id, disk_change::wiped});
  disk(id).wipe(incarnation_t{rng_() | 1});
}

} // namespace caf::raft::testing
