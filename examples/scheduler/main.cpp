// A scheduler for jobs that repeat. Each run is one command in the log, which
// comes neither early nor twice, even if the leader stops in between.

#include "../three_nodes.hpp"

#include <map>

using namespace std::chrono_literals;
namespace raft = caf::raft;

struct schedule {
  std::string job;
  raft::timespan every{};
};
struct unschedule {
  std::string job;
};
struct run {
  std::string job;
  raft::timespan every{};
  raft::wall_time due{};
};

struct planned_run {
  raft::wall_time due{};
  raft::in_machine::timer_key timer{};
};

struct scheduler {
  using commands = raft::list<schedule, unschedule, run>;
  using queries = raft::list<>;
  static constexpr bool snapshots = true;

  bool apply(const raft::entry_info& entry, const schedule& x) {
    return plan_after({x.job, x.every, entry.time});
  }

  bool apply(raft::index_t, const unschedule& x) {
    auto found = next.extract(x.job);
    return found && timers.cancel(found.mapped().timer);
  }

  /// Runs that were missed while there was no leader follow at once.
  bool apply(const raft::entry_info& entry, const run& x) {
    // Clients can send this command, too.
    auto planned = next.find(x.job);
    return planned != next.end() && planned->second.due == x.due
           && x.due <= entry.time && plan_after(x);
  }

  bool plan_after(run x) {
    if (x.every < 10ms || x.every > 24h)
      return false;
    x.due += x.every;
    timers.cancel(next[x.job].timer);
    next[x.job] = {x.due, timers.at(x.due, x)};
    return true;
  }

  std::map<std::string, planned_run> next;
  raft::in_machine::timers<scheduler> timers;
};

CAF_RAFT_REGISTER(scheduler)

int main() {
  three_nodes nodes;
  auto groups = nodes.spawn_group<scheduler>();
  check(*raft::ask(groups[0], schedule{"backup", 100ms}), "it is scheduled");
  auto leader = raft::ask(groups[0], raft::get_state{})->leader.value;
  leader = (leader + 2) % 3; // Nodes are numbered from 0.
  auto& other = groups[(leader + 1) % 3];
  caf::scoped_actor worker{nodes.system()};
  raft::as_client::follow_commands(other, worker, raft::index_t{1});
  std::vector<raft::wall_time> runs;
  auto work = [&]<class Command>(const Command& x) {
    if constexpr (std::is_same_v<Command, run>) {
      check(std::chrono::system_clock::now() >= x.due, "no run is early");
      check(runs.empty() || x.due == runs.back() + 100ms, "each comes once");
      runs.push_back(x.due);
      fmt::print("run {} of {}\n", runs.size(), x.job);
    }
  };
  for (size_t count : {3, 6}) {
    while (runs.size() < count)
      worker->receive([&](const raft::applied_command& x) {
        raft::visit_command<scheduler>(x, work);
      });
    nodes.stop(leader);
  }
  check(*raft::ask(other, unschedule{"backup"}), "it was still scheduled");
  check(!*raft::ask(other, schedule{"spin", 0ms}), "a job needs a period");
  check(!*raft::ask(other, run{"spin", 1s}), "only a planned run counts");
}
