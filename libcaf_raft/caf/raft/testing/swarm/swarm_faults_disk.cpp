#include "caf/raft/testing/swarm_faults.hpp"

namespace caf::raft::testing {

bool swarm_faults::stall_disk() {
  auto id = victim();
  if (!sim_.is_up(id))
    return false;
  sim_.stall_disk(id);
  later([this, id] { sim_.release_disk(id); });
  return true;
}

bool swarm_faults::slow_disk() {
  auto id = victim();
  sim_.slow_disk(id, draw(std::chrono::milliseconds(200)));
  later([this, id] { sim_.slow_disk(id, {}); });
  return true;
}

bool swarm_faults::stall_reader() {
  auto id = victim();
  if (!sim_.is_up(id))
    return false;
  sim_.stall_reader(id);
  later([this, id] { sim_.release_reader(id); });
  return true;
}

bool swarm_faults::fail_disk() {
  auto id = victim();
  if (!sim_.is_up(id))
    return false;
  sim_.fail_disk(id);
  restart_later(id);
  return true;
}

bool swarm_faults::fill_disk() {
  auto id = victim();
  sim_.fill_disk(id, sim_.rng()() % (2 << 20));
  later([this, id] { sim_.clear_disk(id); });
  return true;
}

/// Damages a committed entry, and half of the time the snapshot. Other entries might
/// be overwritten, which would repair them.
bool swarm_faults::rot() {
  auto id = victim();
  auto last = sim_.view(id).commit_index;
  if (!can_lose(id) || !sim_.is_up(id) || !last)
    return false;
  sim_.damage(id, group_id{1}, index_t{1 + sim_.rng()() % last.value});
  if (last.value % 2 == 0)
    sim_.disk(id).snapshots().damage(group_id{1});
  damaged_.insert(id);
  return true;
}

/// Deletes a directory. Not during the bootstrap: the only member that knows
/// the cluster could be lost.
bool swarm_faults::wipe() {
  auto id = victim();
  if (!can_lose(id) || !all_are_formed())
    return false;
  if (sim_.is_up(id))
    sim_.crash(id, crash_kind::power);
  sim_.wipe(id);
  restart_later(id);
  return true;
}

} // namespace caf::raft::testing
