#include "store/support/store_cluster.hpp"

#include "kvnode/jobs/store_jobs.hpp"
#include "kvnode/jobs/upkeep.hpp"
#include "kvnode/store/kv_store.hpp"

#include <caf/raft/node.hpp>

#include <doctest/doctest.h>

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace kvnode::testing {

namespace {

using namespace std::chrono_literals;

/// The simulation reads whole views in a loop, during which no time passes for the disk.
class hurried_view : public raft::state_view {
public:
  hurried_view(std::unique_ptr<raft::state_view> inner, store_cluster& cluster,
               raft::server_id id)
    : inner_(std::move(inner)),
      cluster_(cluster),
      id_(id) {
    // nop
  }

  bool read(raft::bytes& to, size_t wanted) override {
    if (std::exchange(last_read_, cluster_.sim.now()) == cluster_.sim.now())
      cluster_.values_of(id_).finish_reads();
    return inner_->read(to, wanted);
  }

private:
  std::unique_ptr<raft::state_view> inner_;
  store_cluster& cluster_;
  raft::server_id id_;
  raft::time_point last_read_{};
};

bool is_page(const transaction& x) {
  auto* read = x.success.size() == 1 && x.failure.empty()
                 ? std::get_if<read_keys>(&x.success.front())
                 : nullptr;
  return read != nullptr && read->limit > 0;
}

/// The real store, which also tells the cluster what it does.
class observed_store : public kv_store {
public:
  observed_store(store_cluster& cluster, raft::server_id id,
                 std::shared_ptr<kv_content> content, raft::timespan offset)
    : kv_store(std::move(content), false,
               [&cluster, offset] { return cluster.sim.now() + offset; }),
      cluster_(cluster),
      id_(id) {
    // nop
  }

  raft::bytes try_apply(const raft::entry_info& entry, raft::bytes_view payload,
                        raft::in_machine::disk_wait& wait) override {
    auto answer = kv_store::try_apply(entry, payload, wait);
    if (wait) {
      ++cluster_.seen["command waits for the disk"];
      return answer;
    }
    auto decoded = decode_any_command(payload);
    auto* request = std::get_if<store_request>(&*decoded);
    note(entry, request, request ? result_in(answer) : store_result{});
    return answer;
  }

  void upgrade_state(const raft::entry_info& entry) override {
    kv_store::upgrade_state(entry);
    kv_store::enter_version(entry.version);
    note(entry, nullptr, {});
  }

  raft::bytes try_query(raft::bytes_view payload,
                        raft::in_machine::disk_wait& wait) override {
    // Not for commands, whose answers the simulation compares.
    if (auto process = cluster_.process(id_))
      limit_answers(process->answers);
    auto answer = kv_store::try_query(payload, wait);
    limit_answers(nullptr);
    if (wait) {
      ++cluster_.seen["query waits for the disk"];
      return answer;
    }
    auto decoded = decode_any_query(payload);
    auto* request = decoded ? std::get_if<store_request>(&*decoded) : nullptr;
    auto* due = request ? std::get_if<due_leases>(request) : nullptr;
    if (due && !cluster_.truth.has_leader_in(due->term))
      cluster_.complain("the time of leases begins before there is a leader");
    if (due && cluster_.on_due)
      for (auto& x : result_in(answer).due)
        cluster_.on_due(id_, x);
    if (auto* x = request ? std::get_if<transaction>(request) : nullptr;
        x && is_page(*x) && result_in(answer).error == store_error::too_much)
      cluster_.complain("a page is refused instead of cut short");
    return answer;
  }

  std::unique_ptr<raft::state_view> view() override {
    return std::make_unique<hurried_view>(kv_store::view(), cluster_, id_);
  }

  std::unique_ptr<raft::state_loader>
  loader_of_version(uint64_t version) override {
    auto process = cluster_.process(id_);
    if (process && !process->watches.empty())
      ++cluster_.seen["snapshot loaded beside a watch"];
    return kv_store::loader_of_version(version);
  }

  std::unique_ptr<raft::state_loader> checkpoint_loader() override {
    ++cluster_.seen["start from a checkpoint"];
    return kv_store::checkpoint_loader();
  }

private:
  void note(const raft::entry_info& entry, const store_request* request,
            const store_result& result) {
    cluster_.truth.applied(*this, entry, request, result, cluster_.sim.now());
  }

  transaction_limits limits_of(const transaction& x) const override {
    transaction_limits result;
    if (is_page(x))
      result.result_bytes = cluster_.page_bytes;
    return result;
  }

  store_cluster& cluster_;
  raft::server_id id_;
};

raft::status status_of_leader(raft::testing::sim_cluster& sim) {
  REQUIRE(sim.run_until([&] { return !!sim.leader(); }, 120s));
  std::optional<raft::status> found;
  sim.ask_status(sim.leader(), only_group, [&](auto& x) { found = x; });
  REQUIRE(sim.run_until([&] { return found.has_value(); }, 10s));
  return *found;
}

bool is_running(raft::server_id id, raft::testing::sim_cluster& sim) {
  return std::ranges::count(sim.ids(), id) > 0 && sim.is_up(id)
         && !sim.has_ended(id);
}

bool has_new_disk(const raft::member& x, raft::testing::sim_cluster& sim) {
  return x.incarnation && x.incarnation != sim.disk(x.id).incarnation();
}

/// A member with both a new disk and a new address is refused until an operator does this.
void correct_addresses(const raft::status& leader,
                       raft::testing::sim_cluster& sim) {
  for (auto& x : leader.members.value->members)
    if (is_running(x.id, sim) && has_new_disk(x, sim)
        && x.address != sim.present_address(x.id))
      sim.change(leader.id, only_group,
                 {.kind = raft::change_kind::address,
                  .members = {{x.id, sim.present_address(x.id)}}},
                 false, 500ms, [](const auto&) {});
}

/// Whether the leader is about to change the voters without a further request.
bool are_changing(const raft::status& leader, raft::testing::sim_cluster& sim) {
  auto& conf = *leader.members.value;
  auto is_due = [&](const raft::member& x) {
    return is_running(x.id, sim) && (x.promote || has_new_disk(x, sim));
  };
  return leader.members.index > leader.commit_index || !conf.outgoing.empty()
         || std::ranges::count(conf.voters, leader.id) == 0
         || std::ranges::any_of(conf.members, is_due);
}

} // namespace

raft::testing::fault_plan survivable_faults(uint64_t seed) {
  using raft::testing::fault_kind;
  auto result = raft::testing::draw_plan(seed).faults;
  for (auto x : {fault_kind::rot, fault_kind::wipe, fault_kind::clock})
    std::erase(result.kinds, x);
  if (result.kinds.empty())
    result.kinds = {fault_kind::crash, fault_kind::isolate};
  return result;
}

std::string summary_of(const tally& seen) {
  std::string result;
  for (auto& [what, count] : seen)
    result += fmt::format("\n{:8} {}", count, what);
  return result;
}

store_cluster::store_cluster(uint64_t seed, history_limits limits,
                             tally& counts, const store_options& options)
  : seen(counts),
    truth(limits, counts, [this](const std::string& x) { complain(x); }),
    value_sizes_(options.value_sizes),
    sim(settings_for(seed, limits, options)) {
  // nop
}

raft::testing::cluster_settings
store_cluster::settings_for(uint64_t seed, history_limits limits,
                            const store_options& options) {
  raft::init_global_meta_objects<caf::id_block::kvnode_jobs>();
  raft::testing::cluster_settings result;
  result.seed = seed;
  result.members = seed % 3 == 0 ? 5 : 3;
  result.group = options.group;
  result.real_files = options.real_files;
  result.probe.compares_states = options.compares_states;
  // For the experiments of the simulation after members have differed.
  result.make_machine = [] { return std::make_unique<kv_store>(); };
  result.make_machine_of = [this, kept_garbage = options.kept_garbage](
                             raft::server_id id, raft::group_id) {
    starting_ = std::make_shared<store_process>(kept_garbage,
                                                values_of(id).open());
    return std::make_unique<observed_store>(*this, id, starting_->content,
                                            draw(1000) * 1s);
  };
  result.application = [this, limits](raft::server_id id, raft::group_id,
                                      const raft::group_actor& group) {
    starting_->group = group;
    starting_->needed = truth.newest();
    starting_->urls = fmt::format("http://start-{}:1",
                                  keeps_urls ? starts_ : ++starts_);
    auto tell = [this, id, content = starting_->content,
                 self = std::weak_ptr{starting_},
                 needed = starting_->needed](const group_news& x) {
      if (auto process = self.lock())
        process->news = x;
      if (x.has_caught_up && content->present().newest < needed)
        complain(
          fmt::format("member {} is ready before it has caught up", id.value));
      if (x.has_leader)
        truth.elected(x.term, sim.now());
    };
    auto has_clients = [self = std::weak_ptr{starting_}] {
      auto process = self.lock();
      return process && std::exchange(process->has_clients, false);
    };
    start_store_jobs(group, {.id = id,
                             .name = "member",
                             .client_urls = starting_->urls,
                             .history = limits,
                             .changes = starting_->content,
                             .tell = tell,
                             .has_clients = has_clients});
    start_upkeep(group,
                 {.content = starting_->content,
                  .rebuild = [this, id](const std::string& why) {
                    complain(fmt::format("member {} gives up its files: {}",
                                         id.value, why));
                  }});
    processes_[id] = starting_;
    if (on_start)
      on_start(id, *starting_);
    return std::exchange(starting_, nullptr);
  };
  return result;
}

sim_values& store_cluster::values_of(raft::server_id id) {
  return values_
    .try_emplace(sim.disk(id).incarnation(), sim, id, seen, value_sizes_)
    .first->second;
}

void store_cluster::repeat(raft::timespan longest, std::function<bool()> f) {
  auto pause = longest * static_cast<int64_t>(1 + draw(1000)) / 1000;
  sim.at(sim.now() + pause, [this, longest, f = std::move(f)] {
    if (f())
      repeat(longest, f);
  });
}

raft::server_id store_cluster::any_member() {
  auto ids = sim.ids();
  std::erase_if(ids, [this](auto id) { return !sim.is_up(id); });
  return ids.empty() ? raft::server_id{} : ids[draw(ids.size())];
}

std::vector<raft::server_id> store_cluster::running_voters() {
  auto found = status_of_leader(sim);
  for (auto end = sim.now() + 120s; are_changing(found, sim);) {
    REQUIRE_MESSAGE(sim.now() < end, "a change of the members does not end");
    correct_addresses(found, sim);
    sim.run_for(500ms);
    found = status_of_leader(sim);
  }
  std::vector result{found.id};
  for (auto id : found.members.value->voters)
    if (id != found.id && is_running(id, sim))
      result.push_back(id);
  return result;
}

void store_cluster::ask(raft::server_id at, const store_request& request,
                        result_handler then, const raft::read_as::mode& mode) {
  if (!at || !sim.is_up(at))
    return;
  // As a front does: all members must make the same ids of this.
  auto is_new = process(at) && process(at)->content->present().takes_senders;
  request_sender by{
    .salt = is_new && std::holds_alternative<grant_lease>(request) ? sim.rng()()
                                                                   : 0};
  auto on_outcome = [then = std::move(then)](const raft::outcome& x) {
    if (x.code == raft::errc::none && then)
      then(result_in(x.answer));
  };
  sim.submit(at, only_group, kind_of(request), encode_request(request, by), 2s,
             on_outcome, mode);
}

} // namespace kvnode::testing
