#include "caf/raft/catalog/former_group.hpp"

#include "caf/raft/alarm.hpp"
#include "caf/raft/core/quorum.hpp"
#include "caf/raft/handle/awaited_reply.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace caf::raft::in_catalog {

namespace {

/// Probes a group at each of its nodes, until the node answers that it has no such member.
class former_group_state {
public:
  using handle = receiver_of<remote_found, routed_answers, wake>;
  static constexpr const char* name = "raft.former_group";

  former_group_state(scheduled_actor* self, remote_dialer dial, record group,
                     std::map<server_id, std::string> addresses,
                     timespan patience, receiver_of<outcome> reply_to)
    : self_(self),
      dial_(std::move(dial)),
      group_(std::move(group)),
      addresses_(std::move(addresses)),
      deadline_(now(self) + patience),
      reply_to_(std::move(reply_to)) {
    for (auto& x : group_.members.members)
      if (addresses_.contains(x.id))
        unconfirmed_.insert(x.id.value);
    ask();
  }

  void on(wake msg) {
    if (!alarm_.take(msg))
      return;
    if (!may_serve())
      return finish({});
    if (now(self_) < deadline_)
      return ask();
    finish(fmt::format(
      "The former group {:?} has not answered. If any of these nodes "
      "({}) is cut off, stop that node: it may go on serving the "
      "former group, and those writes will be lost.",
      group_.name, fmt::join(unconfirmed_, ", ")));
  }

  void on(const remote_found& msg) {
    for (auto id : unconfirmed_)
      if (msg.link && msg.address == addresses_.at(server_id{id})) {
        remote_request probe{.id = id};
        probe.group = group_.id;
        probe.name = group_.name;
        post(self_, actor_cast<receiver_of<routed_requests>>(msg.link),
             routed_requests{{probe}, actor_cast<handle>(self_)});
      }
  }

  void on(const routed_answers& msg) {
    for (auto& x : msg.all)
      if (x.code == errc::no_leader)
        unconfirmed_.erase(x.id);
    if (!may_serve())
      finish({});
  }

private:
  static constexpr timespan longest_pause = std::chrono::milliseconds(100);

  bool may_serve() const {
    // During a move, the group may already have other voters than its record.
    if (std::ranges::any_of(group_.members.members,
                            [](auto& x) { return x.promote || x.leave; }))
      return !unconfirmed_.empty();
    return core::is_quorum(group_.members, [&](server_id id) {
      return unconfirmed_.contains(id.value);
    });
  }

  void ask() {
    for (auto id : unconfirmed_)
      dial_({addresses_.at(server_id{id}), actor_cast<handle>(self_)});
    alarm_.ring_by(self_, now(self_) + pause_);
    pause_ = std::min(2 * pause_, longest_pause);
  }

  void finish(std::string warning) {
    post(self_, reply_to_, outcome{.id = {}, .text = std::move(warning)});
    self_->quit();
  }

  scheduled_actor* self_;
  remote_dialer dial_;
  record group_;
  std::map<server_id, std::string> addresses_;
  time_point deadline_;
  timespan pause_ = std::chrono::milliseconds(2);
  receiver_of<outcome> reply_to_;
  /// The ids of the nodes that may still run a member.
  std::set<uint64_t> unconfirmed_;
  alarm<wake> alarm_;
};

bool has_lost_a_node(const table& state, const record& x) {
  return std::ranges::any_of(x.members.members, [&](auto& y) {
    return !state.nodes.contains(y.id);
  });
}

} // namespace

task<std::string> await_end_of_group(scheduled_actor* self, remote_dialer dial,
                                     record former,
                                     std::map<server_id, std::string> addresses,
                                     timespan election_timeout) {
  awaited_reply<outcome> reply{self};
  auto& sys = self->system();
  spawn_at<former_group_state>(sys, io_thread_if_any(sys), std::move(dial),
                               std::move(former), std::move(addresses),
                               3 * election_timeout, reply.address());
  auto result = co_await reply.get();
  co_return result ? result->text : "The end of a former group is not checked.";
}

task<std::string> await_end_of_group(scheduled_actor* self, const host& node,
                                     record former) {
  std::map<server_id, std::string> addresses;
  for (auto& x : former.members.members)
    addresses[x.id] = relay_address(x.id);
  auto check = await_end_of_group(self, node.others.dial, std::move(former),
                                  std::move(addresses),
                                  node.cfg.groups.election_timeout);
  auto warning = co_await check;
  if (!warning.empty())
    node.actors.say.warning(warning);
  co_return warning;
}

record record_of(const group_info& x) {
  record result{x.name, x.id, {.members = {}, .voters = x.nodes}};
  for (auto id : x.nodes)
    result.members.members.push_back({id, {}, {}});
  return result;
}

task<std::string> await_replaced_groups(scheduled_actor* self,
                                        catalog_copy& catalog,
                                        std::string only) {
  auto& state = catalog.state;
  forget_replaced command;
  std::map<group_id, task<std::string>> checks;
  for (auto& [id, x] : state.replaced) {
    if (!only.empty() && x.name != only)
      continue;
    checks.emplace(id, await_end_of_group(self, catalog.node, x));
    // A node that has left the catalog never answers. Other warnings are repeated at the next
    // restore, since this client may be gone.
    if (has_lost_a_node(state, x))
      command.groups.insert(id);
  }
  std::string result;
  for (auto& x : checks) {
    auto warning = co_await x.second;
    if (warning.empty())
      command.groups.insert(x.first);
    else
      result += warning + "\n";
  }
  // Before version 3, only the copies of the table know the replaced groups.
  if (!state.runs_version_3)
    state.apply(state.last, command);
  else if (!command.groups.empty())
    std::ignore = co_await catalog.commit(command);
  co_return result;
}

} // namespace caf::raft::in_catalog
