#include "caf/raft/testing/message_trial.hpp"

#include "caf/raft/detail/owned_descriptor.hpp"

#include <sys/mman.h>

namespace caf::raft::testing {

namespace {

using namespace std::chrono_literals;

/// A cluster of a trial, with its clients and its faults.
class messaging_cluster {
public:
  messaging_cluster(const message_trial_plan& plan, uint64_t seed,
                    bool is_updated)
    : plan_(plan),
      is_updated_(is_updated),
      all_(settings_for(seed), [this](server_id) { return program(); }) {
    settle();
    send_later();
  }

  void create_groups() {
    for (auto& name : plan_.groups)
      all_.ask(any_node(), in_catalog::create{name}).value();
    pause_ = 100ms;
  }

  /// Each round has one fault, and the move of a group.
  void run_faults(int rounds) {
    for (auto i = 0; i < rounds; ++i) {
      move_group();
      sim_.run_for(up_to(500ms));
      begin_fault(any_node());
      sim_.run_for(up_to(3s));
      end_faults();
      sim_.run_for(up_to(1s));
    }
  }

  void update_nodes() {
    is_updated_ = true;
    for (auto id : sim_.ids()) {
      sim_.crash(id, crash_kind::process);
      sim_.start(id);
      sim_.run_for(up_to(1s));
    }
  }

  /// The first attempt meets a fault, which may end it.
  void save(const std::string& path) {
    auto fault_at = sim_.now() + up_to(200ms);
    sim_.at(fault_at, [this] { begin_fault(any_node()); });
    sim_.at(fault_at + up_to(2s) + 1ms, [this] { end_faults(); });
    for (auto attempt = 0; attempt < 10; ++attempt) {
      hurry();
      auto saved = all_.save(any_node(), path);
      sim_.run_for(3s);
      if (saved && std::ranges::all_of(*saved, [](auto& x) {
            return x.problem.empty();
          }))
        return;
    }
    throw std::runtime_error{"no backup has all groups"};
  }

  void restore(const std::string& path) {
    pause_ = 100ms;
    hurry();
    auto report = *all_.restore(any_node(), path, {.replace = true});
    // A former group may be in an election, which gives a warning of its own.
    if (report.in_doubt.find("messages") != std::string::npos)
      throw std::runtime_error{"the backup is no cut: " + report.in_doubt};
    run_faults(1);
  }

  void read_groups(bool is_restored) {
    pause_.reset();
    // Commands that are under way may still send messages.
    sim_.run_for(2 * settings{}.request_timeout);
    settle();
    all_.await_messages(2min).value();
    all_.compare_members(plan_.query);
    for (auto& name : plan_.groups)
      plan_.read(all_, name, is_restored);
  }

private:
  cluster_settings settings_for(uint64_t seed) const {
    cluster_settings result;
    result.members = 5;
    result.seed = seed;
    result.probe = plan_.probe;
    result.text = plan_.text;
    return result;
  }

  catalog_program program() const {
    auto result = is_updated_ ? plan_.programs.back() : plan_.programs.front();
    result.options.groups.snapshot_entries = plan_.seed % 3 == 0 ? 0 : 50;
    return result;
  }

  void settle() {
    all_.settle(server_id{1}, 5min).value();
  }

  void send_any() {
    plan_.send(all_, any_node(), any_group());
  }

  void send_later() {
    sim_.at(sim_.now() + up_to(2 * pause_.value_or(100ms)), [this] {
      if (pause_)
        send_any();
      send_later();
    });
  }

  /// Makes sure that messages are under way during the next step.
  void hurry() {
    for (auto i = 0; i < 40; ++i)
      sim_.at(sim_.now() + up_to(120ms), [this] { send_any(); });
    sim_.run_for(20ms);
  }

  void move_group() {
    std::set<server_id> to;
    while (to.size() < 3)
      to.insert(any_node());
    in_catalog::move_group request{any_group(), {to.begin(), to.end()}};
    std::ignore = all_.ask(any_node(), request);
  }

  void begin_fault(server_id x) {
    switch (sim_.rng()() % 7) {
      case 0:
        return sim_.crash(x, crash_kind::process);
      case 1:
        for (auto id : std::set{x, any_node()})
          sim_.crash(id, crash_kind::power);
        return;
      case 2:
        for (auto id : sim_.ids())
          sim_.crash(id, crash_kind::power);
        return;
      case 3:
        return sim_.stall_disk(x);
      case 4:
        return sim_.pause(x);
      case 5:
        return sim_.network().cut(x, any_node());
      default:
        for (auto id : sim_.ids())
          sim_.network().cut(x, id);
    }
  }

  void end_faults() {
    sim_.network().mend_all();
    for (auto id : sim_.ids()) {
      sim_.release_disk(id);
      if (!sim_.is_up(id))
        sim_.start(id);
      else if (sim_.is_paused(id))
        sim_.resume(id);
    }
  }

  timespan up_to(timespan limit) {
    return limit * static_cast<int64_t>(sim_.rng()() % 1000) / 1000;
  }

  server_id any_node() {
    return server_id{1 + sim_.rng()() % sim_.ids().size()};
  }

  const std::string& any_group() {
    return plan_.groups[sim_.rng()() % plan_.groups.size()];
  }

  const message_trial_plan& plan_;
  /// Nodes that start get the last program.
  bool is_updated_;
  /// The mean time between two commands; empty while the clients rest.
  std::optional<timespan> pause_;
  sim_catalog all_;
  sim_cluster& sim_ = all_.cluster();
};

} // namespace

void run_message_trial(const message_trial_plan& plan) {
  if (plan.groups.empty() || plan.programs.empty())
    throw std::invalid_argument{"a trial needs a group and a program"};
  raft::detail::owned_descriptor file{memfd_create("backup", MFD_CLOEXEC)};
  auto path = "/proc/self/fd/" + std::to_string(file.fd());
  std::optional<messaging_cluster> cluster;
  cluster.emplace(plan, plan.seed, false).create_groups();
  cluster->run_faults(2);
  if (plan.seed % 4 < 2)
    cluster->save(path);
  cluster->update_nodes();
  cluster->run_faults(1);
  if (plan.seed % 4 >= 2)
    cluster->save(path);
  cluster->read_groups(false);
  // Otherwise the backup replaces the groups that run.
  if (plan.seed % 2 == 0)
    cluster.emplace(plan, ~plan.seed, true);
  try {
    cluster->restore(path);
    cluster->read_groups(true);
  } catch (const invariant_violated& x) {
    // A new cluster names its own seed, which does not repeat this trial.
    std::string_view text = x.what();
    if (auto own = fmt::format("seed {}", ~plan.seed); text.starts_with(own))
      throw invariant_violated{
        fmt::format("seed {}{}", plan.seed, text.substr(own.size()))};
    throw;
  }
}

} // namespace caf::raft::testing
