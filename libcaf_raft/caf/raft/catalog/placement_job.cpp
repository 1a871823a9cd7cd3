#include "caf/raft/catalog/placement_job.hpp"

#include "caf/raft/cluster/group_health.hpp"
#include "caf/raft/cluster/placement.hpp"

#include <fmt/format.h>

namespace caf::raft::in_catalog {

placement_job::placement_job(catalog_copy& catalog)
  : self(catalog.self),
    catalog_(catalog),
    profile_{catalog.node.cfg.zone,
             {},
             catalog.node.types.versions.oldest,
             catalog.node.types.versions.newest} {
  // nop
}

task<> placement_job::run() {
  if (std::exchange(is_running_, true))
    co_return;
  auto& cfg = catalog_.node.cfg.catalog;
  for (;;) {
    register_node own{catalog_.me(), profile_};
    if (catalog_.state.node_at(own.id).profile != profile_)
      std::ignore = co_await catalog_.commit(own);
    auto member = co_await in_actor::request(catalog_.own, get_state{});
    if (member && member->members.value
        && catalog_.note_directories(*member->members.value))
      plan_ = nullptr;
    auto has_changed = refresh_plan();
    // A copy that gets no news would go on showing lost nodes as up.
    auto is_current = member && follows_catalog(*member);
    catalog_.node.running->set_overview(is_current ? plan_ : nullptr);
    if (member)
      watch_links(*member);
    auto leads = member && member->role == role_name::leader;
    if (leads)
      co_await lead(*member);
    // One step often makes the next one due. An idle catalog should cost little.
    auto pause = leads && (has_changed || !plan_->moves.empty())
                   ? cfg.heartbeat_interval
                   : cfg.election_timeout / 2;
    co_await in_actor::sleep_for(self, pause);
  }
}

/// Runs beside the loop, since a report that waits must not keep an old overview in use.
task<> placement_job::watch_links(status own) {
  auto report = links_.look(catalog_.state, own, now(self));
  if (!report || std::exchange(reports_links_, true))
    co_return;
  std::ignore = co_await catalog_.commit(*report);
  reports_links_ = false;
}

/// All nodes do this, so that a new leader goes on with the same timers.
bool placement_job::refresh_plan() {
  auto& state = catalog_.state;
  if (std::exchange(planned_at_, state.last) == state.last && plan_)
    return false;
  for (auto& [id, x] : state.nodes)
    if (answers(state, id))
      down_since_.erase(id);
    else
      down_since_.try_emplace(id, now(self));
  faults_.look(state, now(self));
  plan_ = std::make_shared<overview>(plan_placement(state));
  return true;
}

/// Takes one step. A failure is repeated with the next one.
task<> placement_job::lead(status own) {
  auto& state = catalog_.state;
  auto& say = catalog_.node.actors.say;
  for (auto& x : own.peers)
    if (auto i = down_since_.find(x.id);
        i != down_since_.end()
        && x.last_ack >= catalog_.node.cfg.catalog.election_timeout)
      x.last_ack = std::max(x.last_ack, now(self) - i->second);
  // A node with a new directory must not count as up before that is known.
  update_directories directories{directories_of(*own.members.value)};
  if (state.runs_version_3 && directories.all != state.directories) {
    auto is_known = co_await catalog_.commit(directories);
    if (!is_known)
      co_return;
  }
  refresh_plan();
  auto news = news_of_nodes(state, own, catalog_.node.cfg);
  auto failed = faults_.due(state, catalog_.node.cfg, now(self));
  auto next = next_moves(state, *plan_);
  // Facts come before moves, since each new fact makes the plan obsolete.
  if (news) {
    for (auto& [id, x] : news->all)
      if (x.health != state.node_at(id).contact.health)
        say.say(
          x.health == node_health::up ? log_level::info : log_level::warning,
          x.health == node_health::cannot_store
            ? fmt::format("node {} cannot store", id.value)
            : fmt::format("node {} is {}", id.value, to_string(x.health)));
    std::ignore = co_await catalog_.commit(*news);
  } else if (!failed.begun.empty() || !failed.ended.empty()) {
    co_await catalog_.avoid(std::move(failed));
  } else if (!next.moves.empty()) {
    std::ignore = co_await catalog_.commit(next);
  } else if (change_of_nodes(*plan_, *own.members.value)) {
    // The copy may lack a request that keeps the node.
    auto is_current = co_await catalog_.catch_up();
    refresh_plan();
    auto wanted = change_of_nodes(*plan_, *own.members.value);
    if (is_current && wanted) {
      wanted->only_at = own.members.index;
      std::ignore = co_await in_actor::request(catalog_.own, *wanted);
    }
  }
}

} // namespace caf::raft::in_catalog
