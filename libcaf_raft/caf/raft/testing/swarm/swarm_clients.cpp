#include "caf/raft/testing/swarm/swarm_clients.hpp"

#include "caf/raft/testing/sample_store.hpp"
#include "caf/raft/testing/sim_remote.hpp"

#include <fmt/format.h>

#include <utility>

namespace caf::raft::testing {

namespace {

/// More than the default settings allow in one message.
constexpr size_t large_value = 4'500'000;

/// The least size of a value that makes its command a large one.
constexpr size_t long_value = 40'000;

} // namespace

swarm_clients::swarm_clients(sim_cluster& sim, group_id group,
                             const workload_plan& plan)
  : sim_(sim),
    group_(group),
    plan_(plan),
    clients_(plan.clients) {
  for (size_t i = 0; i < clients_.size(); ++i)
    clients_[i].id = i + 1;
}

void swarm_clients::start() {
  for (size_t i = 0; i < clients_.size(); ++i)
    go_on(i);
}

uint64_t swarm_clients::now() const {
  return static_cast<uint64_t>(sim_.now().time_since_epoch().count());
}

/// Chooses the member for the next operation.
/// @returns `false` if all members are down.
bool swarm_clients::choose_member(client& client) {
  auto& rng = sim_.rng();
  if (client.at && sim_.is_up(client.at) && rng() % 100 >= plan_.roam_percent)
    return true;
  std::vector<server_id> up;
  for (auto id : sim_.ids())
    if (sim_.is_up(id))
      up.push_back(id);
  if (!up.empty())
    client.at = up[rng() % up.size()];
  return !up.empty();
}

void swarm_clients::begin(size_t client_index) {
  if (stopped_)
    return;
  auto& client = clients_[client_index];
  if (!choose_member(client))
    return go_on(client_index);
  auto op = draw(client);
  if (op.kind == op_kind::get && plan_.local_percent > 0
      && sim_.rng()() % 100 < plan_.local_percent)
    read_locally(op, client.at, client_index);
  else
    submit(std::move(op), client.at, client_index);
}

/// Sends a local read. Its answer may be stale, so it is not part of the
/// history.
void swarm_clients::read_locally(const operation& op, server_id at,
                                 size_t client_index) {
  sim_.submit(at, group_, request_kind::local_query, payload_of(op),
              plan_.timeout, [](const outcome&) { /* the invariants look */ });
  go_on(client_index);
}

operation swarm_clients::draw(client& client) {
  auto& rng = sim_.rng();
  operation x;
  x.client = client.id;
  x.key = fmt::format("k{}", rng() % plan_.keys);
  if (rng() % 100 < plan_.read_percent)
    return x;
  x.kind = rng() % 8 == 0 ? op_kind::remove : op_kind::put;
  if (x.kind == op_kind::put) {
    x.value = fmt::format("v{}", ++values_);
    if (plan_.max_padding > 0)
      x.value.append(rng() % plan_.max_padding, '.');
    if (plan_.long_percent > 0 && rng() % 100 < plan_.long_percent)
      x.value.append(long_value + rng() % long_value, '.');
    if (values_ % 20 == 0 && values_ / 20 <= plan_.large_values)
      x.value.append(large_value, '.');
  }
  if (rng() % 100 < plan_.conditional_percent)
    x.expected = client.versions[x.key];
  return x;
}

void swarm_clients::submit(operation op, server_id at, size_t client_index) {
  auto index = history_.size();
  op.invoked = now();
  auto kind = kind_of(op);
  auto payload = payload_of(op);
  history_.push_back(std::move(op));
  waits_.push_back(true);
  ++busy_;
  auto on_outcome = [this, client_index, index](const outcome& y) {
    finish(client_index, index, y);
  };
  auto is_remote = remote_ != nullptr && client_index != no_client
                   && client_index % 2 == 0;
  auto has_barrier = kind == request_kind::query && plan_.barrier_percent > 0
                     && sim_.rng()() % 100 < plan_.barrier_percent;
  read_as::mode mode;
  if (uses_leases_ && kind == request_kind::query && index % 2 == 0)
    mode = read_as::lease{};
  if (has_barrier && !is_remote)
    read_after_barrier(at, std::move(payload), on_outcome, mode);
  else if (is_remote)
    remote_->submit(kind, std::move(payload), plan_.timeout, on_outcome, mode);
  else
    sim_.submit(at, group_, kind, std::move(payload), plan_.timeout, on_outcome,
                mode);
  sim_.at(sim_.now() + 2 * plan_.timeout,
          [this, client_index, index] { give_up(client_index, index); });
}

/// Reads this member's copy, when that contains everything acknowledged: like a
/// query, the read is linearizable.
void swarm_clients::read_after_barrier(server_id at, bytes query,
                                       sim_cluster::outcome_handler on_outcome,
                                       const read_as::mode& mode) {
  auto on_barrier = [this, at, query = std::move(query),
                     on_outcome = std::move(on_outcome)](const outcome& x) {
    if (x.code != errc::none)
      on_outcome(x);
    else
      sim_.submit(at, group_, request_kind::local_query, query, plan_.timeout,
                  on_outcome);
  };
  sim_.submit(at, group_, request_kind::barrier, {}, plan_.timeout, on_barrier,
              mode);
}

void swarm_clients::read_all(server_id at) {
  auto id = clients_.size() + ++readers_;
  for (size_t i = 0; i < plan_.keys; ++i) {
    operation x;
    x.client = id;
    x.key = fmt::format("k{}", i);
    submit(std::move(x), at, no_client);
  }
}

void swarm_clients::finish(size_t client_index, size_t op,
                           const outcome& result) {
  if (!waits_[op])
    return;
  waits_[op] = false;
  --busy_;
  auto& x = history_[op];
  take_answer(x, result.code, result.answer);
  if (x.result != op_result::unknown)
    x.returned = now();
  if (client_index == no_client)
    return;
  auto& version = clients_[client_index].versions[x.key];
  if (x.result == op_result::absent
      || (x.result == op_result::ok && x.kind == op_kind::remove))
    version = 0;
  else if (x.result == op_result::ok)
    version = x.version;
  go_on(client_index);
}

/// Stops waiting for an operation: its member may be paused. The client goes
/// on.
void swarm_clients::give_up(size_t client_index, size_t op) {
  if (!waits_[op])
    return;
  waits_[op] = false;
  --busy_;
  if (client_index != no_client)
    go_on(client_index);
}

void swarm_clients::go_on(size_t client_index) {
  auto range = static_cast<uint64_t>(2 * plan_.usual_pause.count());
  auto pause = timespan{static_cast<int64_t>(sim_.rng()() % range)};
  if (plan_.rush_operations > 0)
    pause = pause_in_rush(clients_[client_index]);
  sim_.at(sim_.now() + pause, [this, client_index] { begin(client_index); });
}

/// The pause until the next operation of a rush, or until the next rush.
timespan swarm_clients::pause_in_rush(client& client) {
  if (client.left_in_rush > 0) {
    --client.left_in_rush;
    return std::chrono::microseconds(sim_.rng()() % 100);
  }
  client.left_in_rush = plan_.rush_operations;
  return plan_.rush_gap - sim_.now().time_since_epoch() % plan_.rush_gap;
}

} // namespace caf::raft::testing
