#include "caf/raft/testing/swarm/swarm_readmission.hpp"

#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/quorum.hpp"
#include "caf/raft/testing/swarm.hpp"

#include <fmt/format.h>

#include <functional>
#include <memory>
#include <optional>

namespace caf::raft::testing {

using std::chrono::seconds;

namespace {

/// More writes would take too long.
constexpr uint64_t most_writes = 500;

class readmission {
public:
  readmission(sim_cluster& sim, const std::set<server_id>& damaged)
    : sim_(sim),
      damaged_(damaged),
      first_(sim.groups().front()),
      last_(sim.groups().back()),
      leader_(sim.leader(last_)) {
    // nop
  }

  void run() {
    auto lost = member_to_lose();
    if (!lost || !make_last_log_longer())
      return;
    change_vote(lost, change_kind::demote);
    change_vote(lost, change_kind::promote);
    auto stopped = std::make_shared<bool>(false);
    sim_.stop(leader_, first_, seconds(5), [stopped] { *stopped = true; });
    demand([&] { return *stopped; }, "does not stop a group");
    sim_.tell(remark{fmt::format(
      "member {} loses its directory and cannot reach member {} for a while",
      lost.value, leader_.value)});
    sim_.crash(lost, crash_kind::power);
    sim_.wipe(lost);
    sim_.network().cut(lost, leader_);
    sim_.network().cut(leader_, lost);
    sim_.start(lost);
    demand([&] { return knows_itself(lost); },
           fmt::format("does not readmit member {}", lost.value));
    // Otherwise the leader of the last group would not take the member's
    // configuration for an older one.
    if (newest_members(sim_.disk(leader_), last_).index
        <= newest_members(sim_.disk(lost), first_).index)
      throw swarm_failure(
        "the log of the last group is too short for this run");
    sim_.tell(remark{"it was readmitted by the first group and can"});
    sim_.network().mend(lost, leader_);
    sim_.network().mend(leader_, lost);
    demand([&] { return has_readmitted(last_, lost); },
           fmt::format("readmits member {} only to its first group",
                       lost.value));
  }

private:
  void demand(const std::function<bool()>& condition, const std::string& text) {
    if (!sim_.run_until(condition, seconds(60)))
      throw swarm_failure(
        fmt::format("a minute after everything worked, the cluster {}", text));
  }

  configuration_ptr members_of(group_id group) const {
    auto leader = sim_.leader(group);
    return leader ? newest_members(sim_.disk(leader), group).value : nullptr;
  }

  /// @returns Zero if every member is needed.
  server_id member_to_lose() const {
    auto first = members_of(first_);
    auto last = members_of(last_);
    if (first_ == last_ || !first || !last
        || core::find_member(*first, leader_) == nullptr)
      return {};
    for (auto& x : last->members) {
      auto is_left = [&](server_id id) {
        return id != x.id && damaged_.count(id) == 0;
      };
      auto is_left_in_first = [&](server_id id) {
        return id != leader_ && is_left(id);
      };
      if (x.id != leader_ && damaged_.count(x.id) == 0
          && core::is_voter(*last, x.id)
          && core::find_member(*first, x.id) != nullptr
          && core::is_quorum(*first, is_left_in_first)
          && core::is_quorum(*last, is_left))
        return x.id;
    }
    return {};
  }

  uint64_t last_index(group_id group) const {
    return sim_.view(sim_.leader(group), group).commit_index.value;
  }

  bool make_last_log_longer() {
    // The first group still has to readmit the member.
    constexpr uint64_t further_entries = 100;
    auto wanted = last_index(first_) + further_entries;
    if (wanted > last_index(last_) + most_writes)
      return false;
    write_until(wanted);
    demand([&] { return last_index(last_) >= wanted; }, "does not write");
    demand([&] { return sim_.open_requests() == 0; }, "has open requests");
    return true;
  }

  /// One at a time, since some settings allow no more.
  void write_until(uint64_t index) {
    if (last_index(last_) < index)
      sim_.submit(leader_, last_, request_kind::command, to_bytes("put last v"),
                  seconds(30),
                  [=, this](const outcome&) { write_until(index); });
  }

  void change_vote(server_id of, change_kind kind) {
    auto result = std::make_shared<std::optional<errc>>();
    sim_.change(
      leader_, last_,
      change{.kind = kind, .members = {{of, sim_.present_address(of)}}}, true,
      seconds(30), [result](const members_changed& x) { *result = x.code; });
    demand([&] { return *result == errc::none; },
           "does not change its members");
  }

  /// Whether the member has learned that the first group has readmitted it.
  bool knows_itself(server_id id) const {
    auto members = newest_members(sim_.disk(id), first_).value;
    return members && core::names(*members, {id, sim_.disk(id).incarnation()});
  }

  bool has_readmitted(group_id group, server_id id) const {
    auto members = members_of(group);
    return members && core::names(*members, {id, sim_.disk(id).incarnation()});
  }

  sim_cluster& sim_;
  const std::set<server_id>& damaged_;
  group_id first_;
  group_id last_;
  /// The leader of the last group.
  server_id leader_;
};

} // namespace

void demand_readmission(sim_cluster& sim, const std::set<server_id>& damaged) {
  readmission{sim, damaged}.run();
}

} // namespace caf::raft::testing
