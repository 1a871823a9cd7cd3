#include "caf/raft/catalog/catalog_actor.hpp"

#include "caf/raft/catalog/disk_reporter.hpp"
#include "caf/raft/catalog/former_group.hpp"
#include "caf/raft/catalog/group_restorer.hpp"
#include "caf/raft/catalog/member_duties.hpp"
#include "caf/raft/catalog/placement_job.hpp"
#include "caf/raft/cluster/group_health.hpp"
#include "caf/raft/feed.hpp"

#include <caf/send.hpp>

namespace caf::raft::in_catalog {

namespace {

/// Returns the names of the groups that a command may change.
template <class Command>
std::vector<std::string> names_in(const Command& x) {
  std::vector<std::string> result;
  if constexpr (requires { x.name; })
    result.push_back(x.name);
  else if constexpr (requires { x.moves; })
    for (auto& y : x.moves)
      result.push_back(y.name);
  return result;
}

/// Keeps the copy of the catalog, and passes its changes and the requests to its parts.
class catalog_state : public catalog_copy {
public:
  /// Clients have a `handle_of`: their requests are answered by promises.
  using handle
    = receiver_of<create, open, list, remove, get_members, change, get_state,
                  move_group, retire_node, mend_group, drop_versions,
                  get_overview, recover_here, watch_members, get_client_door,
                  advertise, get_backup_sources, restore_step, begin_restore,
                  end_restore, report_backup,
                  // from the catalog's own group
                  table, applied_command, as_client::feed_ended,
                  // from members and handles
                  configuration_known, machine_changed, remove_group,
                  locate_group, find_receiver,
                  // from itself
                  wake>;
  static constexpr const char* name = "raft.catalog";

  catalog_state(scheduled_actor* owner, group_of<table> group,
                const std::shared_ptr<const host>& of)
    : catalog_copy(owner, std::move(group), of) {
    // The application's log function runs here. In the simulation, the thread belongs to
    // the test and outlives this actor.
    if (self->getf(abstract_actor::is_detached_flag))
      detail::note_machine_thread(
        std::make_shared<detail::handle_id>(self->id()));
    // If this actor is killed, other nodes need the router as long as its members run.
    own->attach_functor([kept_alive = actor_cast<handle>(self), to = router_] {
      anon_send_exit(to, exit_reason::user_shutdown);
    });
    post(self, router_, group_published{own_group, own});
    auto decode = [](as_client::applied_state, bytes_view x) {
      table copy;
      return decode_table(x, copy) ? detail::message_with(std::move(copy))
                                   : caf::message{};
    };
    auto query = typed_machine<table>::encode_query(whole_table{});
    // An actor of the application may occupy the scheduler, even while it waits for us.
    detail::start_feed(own, self->ctrl(),
                       {.state_query = query,
                        .state_message = decode,
                        .place = io_thread_if_any(self->system())});
    post_self(self, wake{});
  }

  catalog_state(const catalog_state&) = delete;
  catalog_state& operator=(const catalog_state&) = delete;

  /// Also runs after `exit_reason::kill`, which no handler sees.
  ~catalog_state() {
    node.actors.directory->set_catalog({});
    node.running->set_overview(nullptr);
    node.running->set_catalog_ended();
  }

  void on(wake) {
    disk_.run();
  }

  // -- requests ---------------------------------------------------------------

  using catalog_requests::on;

  void on(const open& x) {
    answer_with(self, open_group(x.name));
  }

  void on(const remove& x) {
    answer_with(self, remove_and_wait(x));
  }

  void on(const get_overview& x) {
    if (has_reported_starts_)
      catalog_requests::on(x);
    else
      answer_with(self, overview_after_start());
  }

  void on(const watch_members& x) {
    members_.add_watcher(x);
  }

  void on(const recover_here& x) {
    answer_with(self, restorer_.recover(x));
  }

  void on(restore_step& x) {
    if (auto* part = std::get_if<restore_part>(&x.what))
      answer_with(self, restorer_.restore(std::move(*part)));
    else
      answer_with(self,
                  restorer_.has_loaded(std::get<await_load>(x.what).name));
  }

  void on(const begin_restore& x) {
    answer_with(self, routing_.begin(x));
  }

  void on(const end_restore& x) {
    answer_with(self, restorer_.end(x));
  }

  void on(const report_backup& x) {
    answer_with(self, commit(x));
  }

  void on(get_backup_sources) {
    answer_with(self, list_sources());
  }

  void on(get_client_door) {
    pending_answer{self}.give<client_door>(
      client_door{router_, node.actors.address,
                  node.hold_open ? node.hold_open() : nullptr});
  }

  void on(const advertise& x) {
    placement_.set_client_address(x.client_address);
  }

  // -- following the catalog --------------------------------------------------

  /// The first state, or one that replaces commands that this node has missed.
  void on(table& msg) {
    // After a full disk, the own member is behind the table that was fetched. Going back
    // would start members again whose data is gone.
    if (msg.last < state.last)
      return;
    state = std::move(msg);
    members_.follow_all();
    look_at_machines();
    finish_start();
    wake_waiting();
  }

  void on(const applied_command& msg) {
    if (msg.entry.index() <= state.last)
      return;
    // Any command may end the reservation, whose data then has to go.
    std::map<group_id, std::string> changed{{state.node_at(me()).reserved, {}}};
    auto least_version = state.least_version;
    auto full = nodes_that_cannot_store();
    visit_command<table>(msg, [&](const auto& x) {
      // Before and after, since a command may give a name to another group.
      auto names = names_in(x);
      add_ids(changed, names);
      state.apply(msg.entry.index(), x);
      add_ids(changed, names);
    });
    changed.erase(group_id{});
    for (auto& [id, group] : changed) {
      members_.follow(id, group);
      duties_.follow(id);
    }
    // The handles of all groups avoid such nodes.
    if (full != nodes_that_cannot_store())
      members_.follow_all();
    if (least_version != state.least_version)
      look_at_machines();
    wake_waiting();
  }

  void on(const as_client::feed_ended&) {
    anon_send_exit(router_, exit_reason::user_shutdown);
    finish();
  }

  // -- from members and handles -----------------------------------------------

  void on(const configuration_known& x) {
    duties_.on(x);
  }

  void on(const machine_changed& x) {
    members_.restart_if_ended(x.group);
    duties_.on(x);
  }

  void on(const remove_group& x) {
    members_.ended(x.group);
  }

  void on(const find_receiver& x) {
    routing_.find(x);
  }

  void on(locate_group) {
    // The handles of a node are told of each change.
  }

private:
  using until = local_members::until;

  /// The table counts the members of a node that has restarted, until they are reported.
  task<> finish_start() {
    co_await members_.await_starts(until::reported);
    has_reported_starts_ = true;
    if (state.is_upgraded)
      placement_.run();
    co_await members_.await_starts(until::started);
    co_await await_votes();
  }

  /// Only for the groups that lack this node's vote at its start: later moves must not take it
  /// out of a load balancer.
  task<> await_votes() {
    std::set<std::string> names;
    for (auto& x : state.records)
      names.insert(x.first);
    for (;;) {
      auto waits = false;
      std::erase_if(names, [&](auto& x) {
        auto found = readmission_of(state, state.at(x), node.actors.me);
        waits = waits || found == readmission::awaited;
        return found == readmission::not_needed;
      });
      node.running->set_starting(waits);
      if (names.empty())
        break;
      co_await in_actor::sleep_for(self, node.cfg.catalog.election_timeout / 2);
    }
  }

  /// A node that was removed hears no more of the catalog. Its members would go on serving
  /// groups that may have been replaced.
  task<> finish() {
    // A node that stops ends its members itself.
    auto is_removed = node.enter() != nullptr;
    if (is_removed)
      co_await members_.stop_all();
    self->quit();
  }

  task<result_of<overview>> overview_after_start() {
    auto ok = co_await catch_up();
    if (!ok)
      co_return ok.error();
    co_await members_.await_starts(until::reported);
    auto result = co_await in_actor::request(own, get_overview{});
    co_return result;
  }

  std::set<server_id> nodes_that_cannot_store() const {
    std::set<server_id> result;
    for (auto& [id, x] : state.nodes)
      if (x.contact.health == node_health::cannot_store)
        result.insert(id);
    return result;
  }

  void add_ids(std::map<group_id, std::string>& to,
               const std::vector<std::string>& names) const {
    for (auto& x : names)
      if (auto i = state.records.find(x); i != state.records.end())
        to[i->second.id] = x;
  }

  void look_at_machines() {
    for (auto& [group, x] : state.records)
      duties_.on(machine_changed{x.id});
  }

  /// Catches up first, so that a client finds the group that it has created at another node.
  task<result_of<caf::message>> open_group(std::string group) {
    auto ok = co_await catch_up();
    if (!ok)
      co_return ok.error();
    if (auto id = state.at(group).id) {
      // A member that could not start tries again.
      members_.follow(id, group);
      co_await members_.await_start(id, until::dispensable);
    }
    co_return members_.open(group);
  }

  /// A node that lags would otherwise serve the removed group to clients of the next group
  /// with this name.
  task<result_of<group_info>> remove_and_wait(remove x) {
    find_group question{x.name};
    auto found = co_await in_actor::request(own, question);
    if (!found && found.error().code != errc::update_pending)
      co_return found.error();
    auto former = state.at(x.name);
    // The copy may lag.
    if (found
        && (former.id != found->group.id
            || former.info().nodes != found->group.nodes))
      former = record_of(found->group);
    auto result = co_await in_actor::request(own, x);
    if (!result || !result->id)
      co_return result;
    auto check = await_end_of_group(self, node, std::move(former));
    std::ignore = co_await check;
    co_return result;
  }

  task<result_of<backup_sources>> list_sources() {
    auto ok = co_await catch_up();
    if (!ok)
      co_return ok.error();
    co_await members_.await_starts(until::dispensable);
    backup_sources result;
    result.has_senders = state.runs_version_3 && routing_.may_have_senders();
    for (auto& x : unrestored_groups(state))
      result.all.emplace_back(x, group_actor{});
    for (auto& [group, x] : state.records) {
      auto saved = saved_group_of(state, x);
      // The table may not know yet that a late member has started.
      auto* here = members_.find(x.id);
      auto runs_here = here != nullptr && here->applies;
      // Waiting for each such group would hold up the others for long.
      if (auto health = judge_group(state, x);
          state.group_size > 0 && !health.has_data)
        saved.problem = "it has no majority: "
                        + describe_group(state, x, health);
      else if (state.group_size > 0 && !health.may_have_state() && !runs_here)
        saved.problem = describe_group(state, x, health);
      else if (state.awaits_restore(group))
        saved.problem = "its restore is not finished; see kvctl catalog";
      result.all.emplace_back(saved, members_.handles_of(x).client);
    }
    co_return result;
  }

  bool has_reported_starts_ = false;
  group_router_actor router_ = node.others.router;
  local_members members_{*this};
  member_duties duties_{*this, members_};
  placement_job placement_{*this};
  disk_reporter disk_{*this, [this](table& x) { on(x); }};
  message_routing routing_{*this, members_};
  group_restorer restorer_{*this, members_, routing_};
};

} // namespace

result_of<done> check_options(const options& cfg) {
  auto refuse = [](const char* text) {
    return failure{errc::invalid_argument, text};
  };
  if (cfg.members == 0)
    return refuse("a group needs at least one member");
  if (!cfg.groups.skip_entries.empty())
    return refuse("skip_entries would skip these entries in every group. Set "
                  "halt_failed_groups, and send mend_group");
  if (cfg.placement.replace_after < timespan{})
    return refuse("replace_after must not be negative");
  if (cfg.placement.max_moves == 0)
    return refuse("max_moves must be at least 1");
  if (cfg.zone.size() > 255)
    return refuse("the name of a zone has at most 255 bytes");
  return validate(cfg.groups);
}

actor spawn_catalog_actor(actor_system& sys, placement where,
                          const group_of<table>& own, const host& node) {
  node.running->set_starting(true);
  auto result = actor_cast<actor>(spawn_at<catalog_state>(
    sys, where, own, std::make_shared<const host>(node)));
  node.running->set_catalog(result);
  return result;
}

} // namespace caf::raft::in_catalog
