#include "store/support/sim_values.hpp"

#include <caf/raft/state_machine.hpp>

#include <chrono>
#include <string>
#include <utility>

namespace kvnode::testing {

sim_values::sim_values(raft::testing::sim_cluster& sim, raft::server_id id,
                       tally& seen, std::optional<value_settings> sizes)
  : files(sim.rng()()),
    sim_(sim),
    id_(id),
    seen_(seen),
    sizes_(std::move(sizes)) {
  files.is_full = [this] {
    return sim_.disk(id_).is_full() || files.size() >= files.capacity;
  };
}

std::shared_ptr<value_folder> sim_values::open() {
  using std::chrono::microseconds;
  auto draw = [this](uint64_t bound) { return sim_.rng()() % bound; };
  seen_["file of values cleaned"] += std::exchange(files.removed, 0);
  if (draw(2) == 0)
    seen_["write of values torn"] += files.lose_power();
  files.percent_cached = 50 * draw(3);
  stop();
  tasks_ = std::make_shared<task_queues>();
  auto longest = draw(4) == 0 ? 20'000 : 500;
  auto cfg = sizes_.value_or(
    value_settings{.recent_bytes = 64U << (2 * draw(3)),
                   .block_bytes = 32,
                   .least_file_bytes = 256U << (2 * draw(4))});
  cfg.runner = [this, draw, longest, weak = std::weak_ptr{tasks_}](
                 disk_lane lane, std::function<void()> task) {
    if (auto tasks = weak.lock()) {
      tasks->post(lane, std::move(task));
      run_later(tasks, lane, microseconds{1 + draw(longest)});
    }
  };
  cfg.on_failure = [this](const std::string& x) { sim_.rules().complain(x); };
  return std::make_shared<value_folder>(files.mount(), std::move(cfg));
}

void sim_values::run_later(const std::shared_ptr<task_queues>& tasks,
                           disk_lane lane, raft::timespan pause) {
  sim_.at(sim_.now() + pause, [this, weak = std::weak_ptr{tasks}, lane] {
    if (auto kept = weak.lock(); kept && sim_.is_up(id_))
      kept->run_one(lane);
  });
}

void sim_values::stop() {
  // The tasks keep their folder alive, and that posts new ones when its store ends.
  if (auto tasks = std::exchange(tasks_, nullptr))
    tasks->stop();
}

void sim_values::finish_reads() {
  if (!tasks_)
    throw raft::in_machine::snapshot_postponed{"the process is ending"};
  while (tasks_->run_one(disk_lane::read)) {
    // nop
  }
}

} // namespace kvnode::testing
