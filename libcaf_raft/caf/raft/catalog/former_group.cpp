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
                     timespan patience, receiver_of<outcome> reply_to)
    : self_(self),
      dial_(std::move(dial)),
      group_(std::move(group)),
      deadline_(now(self) + patience),
      reply_to_(std::move(reply_to)) {
    for (auto& x : group_.members.members)
      unconfirmed_.insert(x.id.value);
    ask();
  }

  void on(wake msg) {
    if (!alarm_.take(msg))
      return;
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
      if (msg.link && msg.address == relay_address(server_id{id})) {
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
  static constexpr timespan pause = std::chrono::milliseconds(100);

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
      dial_({relay_address(server_id{id}), actor_cast<handle>(self_)});
    alarm_.ring_by(self_, now(self_) + pause);
  }

  void finish(std::string warning) {
    post(self_, reply_to_, outcome{.id = {}, .text = std::move(warning)});
    self_->quit();
  }

  scheduled_actor* self_;
  remote_dialer dial_;
  record group_;
  time_point deadline_;
  receiver_of<outcome> reply_to_;
  /// The ids of the nodes that may still run a member.
  std::set<uint64_t> unconfirmed_;
  alarm<wake> alarm_;
};

/// @returns A warning, or an empty text if the group has ended.
task<std::string> await_end_of_group(scheduled_actor* self, const host& node,
                                     record former) {
  awaited_reply<outcome> reply{self};
  spawn_at<former_group_state>(self->system(), placement::scheduled,
                               node.others.dial, std::move(former),
                               3 * node.cfg.groups.election_timeout,
                               reply.address());
  auto result = co_await reply.get();
  auto warning = result ? result->text
                        : "The end of a former group is not checked.";
  if (!warning.empty())
    node.actors.say.warning(warning);
  co_return warning;
}

bool has_lost_a_node(const table& state, const record& x) {
  return std::ranges::any_of(x.members.members, [&](auto& y) {
    return !state.nodes.contains(y.id);
  });
}

} // namespace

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
