#pragma once

#include "caf/raft/testing/sim_cluster.hpp"
#include "caf/raft/testing/swarm_plan.hpp"
#include "kvnode/jobs/store_jobs.hpp"
#include "kvnode/store/answer_budget.hpp"
#include "kvnode/store/kv_content.hpp"
#include "kvnode/store/kv_transaction.hpp"
#include "kvnode/watch/watch_hub.hpp"
#include "store/support/sim_values.hpp"
#include "store/support/true_history.hpp"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace kvnode::testing {

constexpr raft::group_id only_group{1};

/// Returns faults that leave a majority with its data, and steady clocks.
raft::testing::fault_plan survivable_faults(uint64_t seed);

/// Returns a line for each count.
std::string summary_of(const tally& seen);

/// The parts of a running member that its clients use.
struct store_process {
  store_process(uint64_t kept_garbage, std::shared_ptr<value_folder> values)
    : content(std::make_shared<kv_content>(kept_garbage, std::move(values))) {
    // nop
  }

  raft::group_actor group;
  std::shared_ptr<kv_content> content;
  /// That of its fronts, for queries; may be null.
  std::shared_ptr<answer_budget> answers;
  /// The newest revision of the cluster when it started.
  version_t needed;
  /// The last news of its jobs.
  group_news news;
  /// Its fronts have had a client since its jobs last asked.
  bool has_clients = false;
  /// When the hub wants its next turn.
  raft::time_point next_turn{};
  watch_hub hub{content, [this] { next_turn = {}; }};
  /// By the number of their client.
  std::map<size_t, std::unique_ptr<watch>> watches;
  /// The URLs on its record, which are new at each start.
  std::string urls;
};

struct store_options {
  /// As in the constructor of `kv_content`.
  uint64_t kept_garbage = 0;
  raft::settings group = raft::testing::settings_with_snapshots();
  /// As in `cluster_settings`.
  bool real_files = false;
  /// As in `machine_probe`. It reads a whole view for each query.
  bool compares_states = true;
  /// As in the constructor of `sim_values`.
  std::optional<value_settings> value_sizes{};
};

/// A simulated cluster whose members run the real store with its files, jobs and hub of watches.
class store_cluster {
public:
  using result_handler = std::function<void(const store_result&)>;

  store_cluster(uint64_t seed, history_limits limits, tally& counts,
                const store_options& options = {});

  /// The members end with the simulation, and must then post no tasks to it.
  ~store_cluster() {
    for (auto& [incarnation, x] : values_)
      x.stop();
  }

  /// Returns a number below `bound`.
  uint64_t draw(uint64_t bound) {
    return sim.rng()() % bound;
  }

  /// Calls `f` again and again, after pauses of up to `longest`, while it returns
  /// true.
  void repeat(raft::timespan longest, std::function<bool()> f);

  /// Returns a member that is up; none if all are down.
  raft::server_id any_member();

  /// Waits for a leader and for the end of its changes of the members. Returns its
  /// voters that are up, beginning with itself.
  std::vector<raft::server_id> running_voters();

  /// Returns null if the member is down.
  std::shared_ptr<store_process> process(raft::server_id id) {
    return processes_[id].lock();
  }

  /// Returns the files of values in a member's present directory.
  sim_values& values_of(raft::server_id id);

  /// Sends a request to a member if it is up. Calls `then` if there is a result.
  void ask(raft::server_id at, const store_request& request,
           result_handler then = {}, const raft::read_as::mode& mode = {});

  /// Lets the simulation fail after the present message.
  void complain(const std::string& text) {
    sim.rules().complain(text);
  }

  tally& seen;
  true_history truth;
  /// Is called when a leader has found that a lease is due, before its lease job
  /// hears of that.
  std::function<void(raft::server_id, const expire_lease&)> on_due;
  /// Is called at each start of a member, to start further actors.
  std::function<void(raft::server_id, store_process&)> on_start;
  /// Further starts announce the same URL as the last one.
  bool keeps_urls = false;
  /// The most that one read with a limit may find.
  uint64_t page_bytes = transaction_limits{}.result_bytes;

private:
  raft::testing::cluster_settings settings_for(uint64_t seed,
                                               history_limits limits,
                                               const store_options& options);

  std::map<raft::server_id, std::weak_ptr<store_process>> processes_;
  std::optional<value_settings> value_sizes_;
  std::map<raft::incarnation_t, sim_values> values_;
  /// Between the creation of a member's store and that of its jobs.
  std::shared_ptr<store_process> starting_;
  size_t starts_ = 0;

public:
  /// The last member, since its processes use the others until they end.
  raft::testing::sim_cluster sim;
};

} // namespace kvnode::testing
