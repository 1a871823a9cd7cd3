#include "caf/raft/testing/swarm/swarm_applications.hpp"

#include "caf/raft/explain.hpp"
#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/testing/swarm.hpp"
#include "caf/raft/testing/swarm/unknown_commands.hpp"
#include "caf/raft/while_leading.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <utility>

namespace caf::raft::testing {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr group_id used_group{1};

/// Gets the applied commands of one member.
class command_subscriber {
public:
  using handle = applied_subscriber;
  static constexpr const char* name = "sim.command_subscriber";

  command_subscriber(scheduled_actor*, invariants* rules, server_id member,
                     swarm_applications::observations* seen)
    : rules_(rules),
      member_(member),
      seen_(seen) {
    // nop
  }

  void on(const applied_command& x) {
    rules_->on_heard(used_group, member_, place(), x);
    place() = x.entry.index();
    seen_->newest = std::max(seen_->newest, place());
  }

  void on(const commands_compacted& x) {
    rules_->on_compacted(used_group, member_, place(), x.last);
    place() = x.last;
    ++seen_->compactions;
  }

private:
  index_t& place() {
    return seen_->places[member_];
  }

  invariants* rules_;
  server_id member_;
  swarm_applications::observations* seen_;
};

/// Takes a step of its work every few milliseconds.
class leader_worker {
public:
  using handle = raft::receiver_of<wake>;
  static constexpr const char* name = "sim.leader_worker";

  leader_worker(scheduled_actor* self, std::function<void()> step)
    : self_(self),
      step_(std::move(step)) {
    go_on();
  }

  void on(wake) {
    go_on();
  }

private:
  void go_on() {
    step_();
    wake_at(self_, now(self_) + milliseconds(5), wake{});
  }

  scheduled_actor* self_;
  std::function<void()> step_;
};

} // namespace

/// What belongs to the process of one member.
struct swarm_applications::parts {
  std::shared_ptr<void> others;
  /// A subscription ends with its subscriber.
  applied_subscriber subscriber;
  std::shared_ptr<void> gateway;
  std::shared_ptr<void> gateway_for_feeds;
};

swarm_applications::swarm_applications(const application_plan& plan,
                                       uint64_t seed)
  : plan_(plan) {
  if (!plan_.remote_clients)
    return;
  remote_ = std::make_unique<sim_remote>(seed);
  publish_ = remote_->publisher();
}

application_start swarm_applications::starter(application_start others) {
  return [this, others = std::move(others)](server_id member, group_id id,
                                            const group_actor& group) {
    auto result = std::make_shared<parts>();
    if (others)
      result->others = others(member, id, group);
    if (id == used_group)
      begin_at(member, group, *result);
    return std::shared_ptr<void>{result};
  };
}

void swarm_applications::begin_at(server_id member, const group_actor& group,
                                  parts& to) {
  auto& sys = group.home_system();
  if (plan_.subscribers) {
    to.subscriber = spawn_at<command_subscriber>(
      sys, placement::scheduled, &sim_->rules(), member, &seen_);
    post_from_outside(group, subscribe_applied{to.subscriber,
                                               seen_.places[member] + 1});
  }
  if (plan_.leader_works)
    while_leading(group, [this, member, &sys](term_t term) {
      return work(sys, member, term);
    });
  if (plan_.unknown_commands)
    send_unknown_commands(group, sim_->rules());
  if (at_start_)
    at_start_(group);
  if (publish_)
    to.gateway = publish_(member, used_group, group);
  if (feeds_)
    to.gateway_for_feeds = feeds_->publisher()(member, used_group, group);
}

/// Begins the work of a leader.
actor swarm_applications::work(actor_system& sys, server_id member,
                               term_t term) {
  std::function<void()> step = [this, member, term] {
    seen_.worker = member;
    ++seen_.steps;
    sim_->rules().on_work(used_group, member, term);
  };
  return actor_cast<actor>(
    spawn_at<leader_worker>(sys, placement::scheduled, std::move(step)));
}

void swarm_applications::begin(sim_cluster& sim) {
  sim_ = &sim;
  if (remote_)
    remote_->start(sim, sim.ids());
  if (feeds_)
    feeds_->begin(sim);
  if (plan_.monitoring)
    ask_for_status();
}

void swarm_applications::ask_for_status() {
  for (auto id : sim_->ids())
    if (sim_->is_up(id))
      sim_->ask_status(
        id, used_group, [this, id](const status& x) { on_status(id, x); },
        true);
  sim_->at(sim_->now() + milliseconds(500), [this] { ask_for_status(); });
}

void swarm_applications::on_status(server_id member, const status& report) {
  sim_->rules().on_status(used_group, member, report);
  auto found = explain(report);
  auto error = std::find_if(found.begin(), found.end(), [](auto& x) {
    return x.level == log_level::error;
  });
  if (error == found.end()) {
    seen_.without_error.insert(member);
    return;
  }
  seen_.without_error.erase(member);
  sim_->tell(remark{
    fmt::format("member {} explains an error: {}", member.value, error->text)});
}

void swarm_applications::demand_all(const std::vector<server_id>& members) {
  auto demand = [this](bool is_planned, const std::function<bool()>& condition,
                       const char* problem) {
    if (is_planned && !sim_->run_until(condition, seconds(60)))
      throw swarm_failure(
        fmt::format("a minute after the cluster has recovered, {}", problem));
  };
  auto all = [&](const std::function<bool(server_id)>& has) {
    return std::all_of(members.begin(), members.end(), [&](server_id id) {
      // A change that was open may have removed it meanwhile.
      return sim_->has_ended(id, used_group) || has(id);
    });
  };
  demand(
    plan_.subscribers,
    [&] {
      return all([&](auto id) { return seen_.places[id] >= seen_.newest; });
    },
    "a subscriber lacks commands");
  if (feeds_)
    feeds_->demand_all(members);
  auto steps = seen_.steps;
  demand(
    plan_.leader_works, [&] { return seen_.steps > steps; }, "no leader works");
  demand(
    plan_.remote_clients, [&] { return remote_->open_requests() == 0; },
    "requests of a remote client are open");
  seen_.without_error.clear();
  demand(
    plan_.monitoring,
    [&] {
      return all([&](auto id) { return seen_.without_error.count(id) > 0; });
    },
    "a member still explains an error");
}

} // namespace caf::raft::testing
