#include "caf/raft/assert.hpp"
#include "caf/raft/testing/sim_cluster.hpp"

#include <fmt/format.h>

// Membership changes and addresses.

namespace caf::raft::testing {

void sim_cluster::add_member(server_id id) {
  CAF_RAFT_ASSERT(members_.count(id) == 0);
  make_member(id).joins = true;
}

void sim_cluster::give_addresses(server_id id,
                                 std::vector<std::string> addresses) {
  CAF_RAFT_ASSERT(id.value <= addresses.size());
  members_.at(id).addresses = std::move(addresses);
}

void sim_cluster::give_node_settings(server_id id, node_settings cfg) {
  CAF_RAFT_ASSERT(cfg.id == id);
  give_addresses(id, cfg.members);
  members_.at(id).of_node
    = std::make_shared<const node_settings>(std::move(cfg));
}

std::string sim_cluster::present_address(server_id id) const {
  auto moves = members_.at(id).moves;
  return moves == 0 ? address(id)
                    : fmt::format("member-{}-{}:9021", id.value, moves);
}

void sim_cluster::move(server_id id) {
  auto& x = members_.at(id);
  ++x.moves;
  if (!x.addresses.empty())
    x.addresses[id.value - 1] = present_address(id);
}

bool sim_cluster::may_bootstrap_alone(server_id id) const {
  auto& x = members_.at(id);
  return !x.joins && x.addresses.size() == 1 && !x.disk.cluster();
}

void sim_cluster::change(server_id at, group_id group, raft::change requested,
                         bool wait_for_voters, timespan time_left,
                         change_handler f) {
  auto id = ++last_request_;
  tell(request_made{id, at, group, "membership change"});
  changes_[id] = {at, std::move(f)};
  if (!refuses(at, id))
    process(at).change(group, id, std::move(requested), wait_for_voters,
                       time_left);
}

void sim_cluster::on_changed(server_id member, const members_changed& result) {
  auto i = changes_.find(result.id);
  if (i == changes_.end()) {
    rules_.complain(
      fmt::format("member {} answers a membership change twice", member.value));
    return;
  }
  auto f = std::move(i->second.second);
  changes_.erase(i);
  call_back([f = std::move(f), result] { f(result); });
}

void sim_cluster::lose_changes(server_id at) {
  members_changed unknown;
  unknown.code = errc::outcome_unknown;
  unknown.text = "the member is gone";
  std::vector<change_handler> lost;
  std::erase_if(changes_, [&](auto& x) {
    if (x.second.first != at)
      return false;
    lost.push_back(std::move(x.second.second));
    return true;
  });
  for (auto& f : lost)
    f(unknown);
}

void sim_cluster::on_removed(server_id member, group_id group) {
  members_.at(member).ended.insert(group);
}

bool sim_cluster::has_ended(server_id id, group_id group) const {
  return members_.at(id).ended.count(group) > 0;
}

void sim_cluster::on_thrown(server_id member, group_id group, index_t index,
                            const std::string& error) {
  rules_.on_thrown(group, member, index, error);
}

void sim_cluster::on_clock_asked(server_id member, group_id group) {
  rules_.on_clock_asked(group, member);
}

} // namespace caf::raft::testing
