#include "caf/raft/testing/swarm/swarm_machines.hpp"

#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/quorum.hpp"
#include "caf/raft/detail/whole_state.hpp"
#include "caf/raft/testing/swarm.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caf::raft::testing {

namespace {

constexpr group_id tried_group{1};

/// Long enough for the whole state on a slow link.
constexpr auto time_to_catch_up = std::chrono::minutes(5);

} // namespace

struct swarm_machines::disk {
  /// That of the directory that this disk belongs to.
  incarnation_t incarnation;
  sample_store store{};
  index_t applied{};
  /// The number of commands in the state.
  uint64_t commands = 0;

  bytes save() {
    bytes cells;
    for (auto view = store.view(); view->read(cells, 1 << 20);)
      ; // nop
    return to_fields(std::tuple{applied, commands, std::move(cells)});
  }

  void load(bytes_view from) {
    std::tuple<index_t, uint64_t, bytes> content;
    from_fields(from, content);
    auto loader = store.loader();
    loader->write(std::get<bytes>(content));
    loader->finish();
    std::tie(applied, commands, std::ignore) = content;
  }
};

class swarm_machines::machine : public state_machine {
public:
  machine(std::shared_ptr<disk> content, bool has_other_types)
    : disk_(std::move(content)),
      has_other_types_(has_other_types) {
    // nop
  }

  bytes apply(index_t index, bytes_view command) override {
    disk_->applied = index;
    ++disk_->commands;
    return disk_->store.apply(index, command);
  }

  bytes query(bytes_view request) override {
    return disk_->store.query(request);
  }

  std::unique_ptr<state_view> view() override {
    return std::make_unique<whole_view>(disk_->save());
  }

  std::unique_ptr<state_loader> loader() override {
    return std::make_unique<whole_loader>(
      [this](bytes_view from) { disk_->load(from); });
  }

  index_t applied_index() const override {
    return disk_->applied;
  }

  in_machine::timer_table* table_of_timers() override {
    return disk_->store.table_of_timers();
  }

  std::string describe_types() const override {
    return fmt::format("machine sample_store\n commands\n  {} put\n",
                       has_other_types_ ? "integer" : "string");
  }

private:
  std::shared_ptr<disk> disk_;
  bool has_other_types_;
};

void swarm_machines::add_to(cluster_settings& cfg) {
  cfg.make_machine_of = [this](server_id member, group_id group) {
    return make(member, group);
  };
}

std::unique_ptr<state_machine> swarm_machines::make(server_id member,
                                                    group_id group) {
  auto incarnation = sim_->disk(member).incarnation();
  auto& x = disks_[{member, group}];
  if (!x || (x->incarnation != incarnation && !keeps_disks_))
    x = std::make_shared<disk>(disk{incarnation});
  return std::make_unique<machine>(x, has_other_types_);
}

void swarm_machines::demand_all(const std::set<server_id>& damaged) {
  if (auto member = member_to_lose(damaged)) {
    // The member may depose the leader, and over the longest distances no other
    // one would last.
    for (auto from : sim_->ids())
      for (auto to : sim_->ids())
        sim_->network().slow_down(from, to, {});
    demand_refusal_of_types(member);
    demand_state_of_others(member);
  }
}

/// Not member 1, which might bootstrap a cluster of its own.
/// @returns Zero if every member is needed.
server_id
swarm_machines::member_to_lose(const std::set<server_id>& damaged) const {
  auto leader = sim_->leader();
  if (!leader || !damaged.empty() || sim_->groups().size() > 1)
    return {};
  auto members = newest_members(sim_->disk(leader), tried_group).value;
  for (auto id : members->voters)
    if (id != leader && id != server_id{1}
        && core::is_quorum(*members, [&](server_id x) { return x != id; }))
      return id;
  return {};
}

void swarm_machines::demand_refusal_of_types(server_id member) {
  sim_->tell(
    remark{fmt::format("member {} starts with other types", member.value)});
  auto end = sim_->disk(member).find(tried_group)->last_index();
  sim_->crash(member, crash_kind::process);
  has_other_types_ = true;
  sim_->start(member);
  has_other_types_ = false;
  write();
  sim_->run_for(std::chrono::seconds(3));
  if (disks_.at({member, tried_group})->applied > end)
    throw swarm_failure(fmt::format(
      "member {} applies commands although it has other types", member.value));
  sim_->crash(member, crash_kind::process);
  sim_->start(member);
  if (!sim_->run_until([&] { return has_state_of_leader(member); },
                       time_to_catch_up))
    throw swarm_failure(fmt::format(
      "member {} does not catch up with the right types again", member.value));
}

void swarm_machines::demand_state_of_others(server_id member) {
  sim_->tell(remark{fmt::format(
    "member {} loses its directory, but its machine does not", member.value)});
  sim_->crash(member, crash_kind::power);
  sim_->wipe(member);
  write();
  keeps_disks_ = true;
  sim_->start(member);
  keeps_disks_ = false;
  sim_->run_until(
    [&] { return !sim_->is_up(member) || has_state_of_leader(member); },
    time_to_catch_up);
  auto* log = sim_->disk(member).find(tried_group);
  if (sim_->is_up(member)
      && (!has_state_of_leader(member) || log == nullptr || !log->base.index))
    throw swarm_failure(fmt::format(
      "member {} runs with a state that no snapshot has replaced, or lacks "
      "commands",
      member.value));
}

void swarm_machines::write() {
  auto result = std::make_shared<std::optional<errc>>(errc::no_leader);
  auto is_done = [&] {
    if (*result && *result != errc::none && sim_->leader()) {
      result->reset();
      sim_->submit(sim_->leader(), tried_group, request_kind::command,
                   to_bytes("put last v"), std::chrono::seconds(10),
                   [result](const outcome& x) { *result = x.code; });
    }
    return *result == errc::none;
  };
  if (!sim_->run_until(is_done, time_to_catch_up))
    throw swarm_failure("the members with the right types do not write");
}

bool swarm_machines::has_state_of_leader(server_id member) {
  auto leader = sim_->leader();
  if (!leader)
    return false;
  auto& x = *disks_.at({member, tried_group});
  auto& y = *disks_.at({leader, tried_group});
  return x.applied == y.applied && x.commands == y.commands;
}

} // namespace caf::raft::testing
