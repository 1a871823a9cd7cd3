#include "caf/raft/testing/swarm/swarm_reads.hpp"

#include "caf/raft/testing/sample_store.hpp"
#include "caf/raft/testing/sim_remote.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <vector>

namespace caf::raft::testing {

namespace {

constexpr group_id group_with_reads{1};

bool clocks_jump(const swarm_plan& plan) {
  return std::ranges::count(plan.faults.kinds, fault_kind::clock) > 0;
}

} // namespace

void plan_leases(swarm_plan& plan) {
  auto& group = plan.cluster.group;
  if (!clocks_jump(plan))
    group.lease_duration = group.election_timeout;
}

swarm_reads::swarm_reads(sim_cluster& sim, const swarm_plan& plan,
                         sim_remote* remote)
  : sim_(sim),
    plan_(plan),
    remote_(remote),
    rng_(plan.seed * 0xe7037ed1a0b428db) {
  if (rng_() % 4 != 0)
    return;
  auto id = sim.ids().back();
  auto own = sim.settings_of(id);
  own.lease_duration = rng_() % 2 == 0 ? own.lease_duration / 2 : timespan{};
  sim.set_settings(id, own);
}

void swarm_reads::start() {
  is_running_ = true;
  read_next();
}

void swarm_reads::read_next() {
  if (!is_running_)
    return;
  sim_.at(sim_.now() + std::chrono::microseconds(rng_() % 150'000),
          [this] { read_next(); });
  auto newest = note_newest();
  read asked{draw_mode(newest), sim_.now(), newest};
  auto check = [this, asked](const outcome& x) {
    if (x.code == errc::invalid_argument
        && asked.mode.kind == read_as::kind::at_least)
      sim_.rules().complain("a read of a committed entry is refused");
    if (x.code != errc::none)
      return;
    ++counts_.at(static_cast<size_t>(x.stamp.kind));
    if (auto flaw = flaw_of(asked, x); !flaw.empty())
      sim_.rules().complain(fmt::format(
        "a read {}: it asked for {}, and was served as {} at entry {}", flaw,
        to_string(asked.mode.kind), to_string(x.stamp.kind),
        x.stamp.index.value));
  };
  operation get;
  get.key = fmt::format("k{}", rng_() % plan_.workload.keys);
  auto kind = asked.mode.kind == read_as::kind::local
                ? request_kind::local_query
                : request_kind::query;
  auto timeout = plan_.workload.timeout;
  if (remote_ != nullptr && rng_() % 4 == 0)
    remote_->submit(kind, payload_of(get), timeout, check, asked.mode);
  else if (auto at = draw_member())
    sim_.submit(at, group_with_reads, kind, payload_of(get), timeout, check,
                asked.mode);
}

/// Prefers members that take themselves for the leader: one of them may be wrong.
server_id swarm_reads::draw_member() {
  std::vector<server_id> xs;
  for (auto id : sim_.ids())
    if (sim_.is_up(id))
      xs.insert(xs.end(), sim_.view(id).role == role_name::leader ? 3 : 1, id);
  return xs.empty() ? server_id{} : xs[rng_() % xs.size()];
}

read_as::mode swarm_reads::draw_mode(index_t newest) {
  switch (rng_() % 8) {
    case 0:
      return read_as::linearizable{};
    case 1:
      return read_as::local{};
    case 2:
      return read_as::at_least{newest};
    case 3:
    case 4:
      return read_as::at_most{std::chrono::milliseconds(rng_() % 1000)};
    default:
      return read_as::lease{};
  }
}

index_t swarm_reads::note_newest() {
  auto result = applied_.rbegin()->second;
  for (auto id : sim_.ids())
    result = std::max(result, sim_.rules().ever_applied(group_with_reads, id));
  if (result > applied_.rbegin()->second)
    applied_[sim_.now()] = result;
  return result;
}

std::string swarm_reads::flaw_of(const read& asked, const outcome& x) const {
  auto& [index, age, kind] = x.stamp;
  auto is_current = kind == read_as::kind::linearizable
                    || kind == read_as::kind::lease;
  auto may_replace = asked.mode.kind == read_as::kind::at_most
                       ? is_current
                       : asked.mode.kind == read_as::kind::lease
                           && kind == read_as::kind::linearizable;
  if (kind != asked.mode.kind && !may_replace)
    return "is of another kind";
  if (index < asked.mode.index || (is_current && index < asked.newest))
    return "lacks an entry that it must see";
  if (kind == read_as::kind::at_most && (!age || *age > asked.mode.age))
    return "is older than it may be";
  operation seen;
  take_answer(seen, x.code, x.answer);
  if (seen.version > index.value)
    return "has seen an entry after its index";
  // The answer was made no earlier, even if the member's clock is fast.
  auto made = asked.sent
              + (clocks_jump(plan_) ? timespan{} : x.times.total() * 9 / 10);
  if (age && index < std::prev(applied_.lower_bound(made - *age))->second)
    return "is older than it says";
  return {};
}

} // namespace caf::raft::testing
