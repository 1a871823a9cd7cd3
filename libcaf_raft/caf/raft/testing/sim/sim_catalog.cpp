#include "caf/raft/testing/sim_catalog.hpp"

#include "caf/raft/catalog/catalog_actor.hpp"
#include "caf/raft/catalog/catalog_client.hpp"
#include "caf/raft/core/membership.hpp"
#include "caf/raft/handle/awaited_reply.hpp"
#include "caf/raft/node/node_runtime.hpp"
#include "caf/raft/server/snapshot_export.hpp"
#include "caf/raft/testing/checks/checked_table.hpp"

#include <fmt/format.h>

namespace caf::raft::testing {

namespace {

/// Runs one task, and ends with it.
struct task_host {
  using handle = receiver_of<wake>;
  static constexpr const char* name = "sim.task";

  task_host(scheduled_actor* owner,
            std::function<in_actor::task<>(scheduled_actor*)> begin)
    : self(owner),
      work(std::move(begin)) {
    post_self(self, wake{});
  }

  void on(wake) const {
    work(self);
  }

  scheduled_actor* self;
  std::function<in_actor::task<>(scheduled_actor*)> work;
};

/// What the running members say of themselves.
using statuses_by_group = std::map<group_id, std::vector<status>>;

in_actor::task<> add_status(scheduled_actor* self, group_actor member,
                            std::shared_ptr<statuses_by_group> to) {
  auto found = co_await fetch_status(self, member);
  if (found && found->members.value)
    (*to)[found->group].push_back(*found);
}

in_actor::task<> fetch_answer(scheduled_actor* self, group_actor member,
                              bytes query, std::shared_ptr<outcome> to) {
  awaited_reply<outcome> reply{self};
  post(self, member,
       submit{{}, request_kind::query, std::move(query), {}, reply.address()});
  auto found = co_await reply.get();
  if (found)
    *to = *found;
}

/// Uses none of the rules in cluster/group_health.hpp, and nothing that the catalog knows.
bool has_all_copies(const std::vector<status>& members) {
  if (members.empty())
    return false;
  auto newest = std::ranges::max_element(members, {}, [](const status& x) {
    return x.members.index;
  });
  auto& conf = *newest->members.value;
  return std::ranges::all_of(conf.members, [&](const member& x) {
    if (!core::is_voter(conf, x.id))
      return !x.returns;
    return std::ranges::any_of(members, [&](const status& y) {
      return y.id == x.id && y.incarnation == x.incarnation && y.trouble.empty()
             && y.machine_version.problem.empty();
    });
  });
}

} // namespace

/// Lives as long as the process of a node.
struct sim_catalog::process : std::enable_shared_from_this<process> {
  process(sim_catalog& of, server_id node, group_actor member)
    : owner(of),
      id(node),
      own(std::move(member)),
      program(of.programs_(node)) {
    // nop
  }

  ~process() {
    running->clear();
  }

  void start_catalog() {
    auto& runtime = sim.runtime(id);
    auto others = in_catalog::start_relay(runtime.actors(), runtime.draw());
    auto& sys = own.home_system();
    caller = in_catalog::spawn_caller(sys, placement::scheduled);
    in_catalog::host host{
      program.options, runtime.actors(), {},     program.types,
      program.make,    running,          others, caller};
    for (auto& [group, log] : sim.disk(id).groups())
      host.stored.insert(group);
    host.actors.say = logger{sim.cfg_.log, to_string(id) + " "};
    // The actors of a process that has crashed still empty their mailboxes.
    host.start
      = [alive = weak_from_this()](
          const in_catalog::member_order& x) -> result_of<in_catalog::started> {
      if (auto node = alive.lock();
          node && !node->sim.is_shutting_down(node->id))
        return node->start_member(x);
      return failure{errc::rejected, "the node is stopped"};
    };
    host.forget = [alive = weak_from_this()](group_id group, bool keeps_data) {
      auto node = alive.lock();
      if (node && !keeps_data)
        node->drop(group);
      if (node)
        node->members.erase(group);
    };
    host.half_dropped = drop_marks();
    host.mark_drop = [alive = weak_from_this()](group_id group,
                                                bool has_begun) {
      if (auto node = alive.lock(); node && has_begun)
        node->drop_marks().insert(group);
      else if (node)
        node->drop_marks().erase(group);
    };
    host.enter = [alive = weak_from_this()] {
      auto node = alive.lock();
      return node && !node->sim.is_shutting_down(node->id)
               ? std::make_shared<done>()
               : nullptr;
    };
    catalog = in_catalog::spawn_catalog_actor(
      sys, placement::scheduled, typed_group<in_catalog::table>(own), host);
    post_from_outside(actor_cast<in_catalog::node_handle>(catalog),
                      in_catalog::advertise{in_catalog::relay_address(id)});
    client = in_catalog::spawn_catalog_client(
      sys, others.dial, {in_catalog::relay_address(id)}, program.types, {});
  }

  in_catalog::started start_member(const in_catalog::member_order& x) {
    auto group = x.group.id;
    auto& disk = sim.disk(id);
    if (owner.dropped_.contains({group, disk.identity_in(group)})
        && disk.groups().contains(group))
      sim.rules().complain(fmt::format("node {} starts a member of group {} "
                                       "with data that it has begun to drop",
                                       id.value, group.value));
    disk.set_initial(group, x.initial);
    disk.set_joined(group, x.setup.joined);
    if (owner.dropped_.contains({group, disk.identity_in(group)}))
      sim.rules().complain(
        fmt::format("node {} starts a member of group {} that it has dropped",
                    id.value, group.value));
    sim.rules().on_member_started(group, disk);
    group_settings setup{.group = group,
                         .cfg = x.cfg,
                         .machine_use = x.use,
                         .initial = x.initial,
                         .from_catalog = x.setup};
    if (program.types.uses_time)
      setup.cfg.wall_clock = [] { return std::chrono::system_clock::now(); };
    setup.machine = sim.process(id).watch(
      group, [&] { return program.make(x.group); }, x.setup.halts,
      sim.cfg_.probe.compares_states);
    if (auto last = setup.machine->applied_index())
      sim.rules().on_kept(group, id, last);
    auto member = sim.runtime(id).add_group(std::move(setup));
    members[group] = member;
    return {member, actor_cast<published_group>(raft::detail::spawn_front(
                      member, {}, program.types.requests))};
  }

  std::set<group_id>& drop_marks() {
    return owner.drop_marks_[sim.disk(id).identity_in(in_catalog::own_group)];
  }

  void drop(group_id group) {
    owner.dropped_.emplace(group, sim.disk(id).identity_in(group));
    if (program.options.on_drop)
      program.options.on_drop(group);
  }

  sim_catalog& owner;
  sim_cluster& sim = owner.sim_;
  server_id id;
  /// The member of the catalog's own group.
  group_actor own;
  catalog_program program;
  std::shared_ptr<running_groups> running = std::make_shared<running_groups>();
  std::map<group_id, group_actor> members;
  actor catalog;
  actor client;
  in_catalog::caller_actor caller;
  std::optional<in_backup::stream> backup;
};

sim_catalog::sim_catalog(cluster_settings cfg, program_choice programs)
  : programs_(std::move(programs)),
    sim_(with_catalog(std::move(cfg))) {
  // The table is of no use for experiments with the commands of other groups.
  sim_.rules().set_machine(nullptr, sim_.cfg_.probe);
  sim_.start_all();
}

sim_catalog::sim_catalog(cluster_settings cfg, const catalog_program& program)
  : sim_catalog(std::move(cfg), [program](server_id) { return program; }) {
  // nop
}

cluster_settings sim_catalog::with_catalog(cluster_settings cfg) {
  cfg.groups = {in_catalog::own_group};
  cfg.make_machine = [this] { return make_checked_table(sim_.rules()); };
  cfg.change_settings = [this](server_id id, sim_release, settings& x) {
    auto options = programs_(id).options;
    in_catalog::check_options(options).value();
    x = options.catalog;
  };
  cfg.application = [this](server_id id, group_id, const group_actor& own) {
    auto result = std::make_shared<process>(*this, id, own);
    processes_[id] = result;
    // The cluster does not have the process yet.
    sim_.at(sim_.now(), [this, id] { process_of(id); });
    return result;
  };
  return cfg;
}

sim_catalog::process* sim_catalog::process_of(server_id id) {
  auto* result = processes_[id].lock().get();
  if (result != nullptr && !result->catalog)
    result->start_catalog();
  return result;
}

void sim_catalog::block_factory(server_id at, bool on) {
  auto* node = process_of(at);
  if (node == nullptr)
    return;
  auto& sys = sim_.process(at).sys();
  auto* job = sim_system::job_of(node->caller);
  if (on && !sys.is_held(job))
    sys.hold(job);
  else if (!on && sys.is_held(job))
    sys.release(job);
}

void sim_catalog::spawn_task(server_id at, door by, const task_maker& make) {
  auto* node = process_of(at);
  if (node == nullptr)
    return;
  auto catalog = by == door::node ? node->catalog : node->client;
  spawn_at<task_host>(catalog.home_system(), placement::scheduled,
                      std::function{[make, catalog](scheduled_actor* self) {
                        return make(self, catalog);
                      }});
}

result_of<done>
sim_catalog::run_while_up(server_id at, const std::function<bool()>& is_done) {
  auto node = processes_[at];
  if (!sim_.run_until([&] { return node.expired() || is_done(); },
                      std::chrono::minutes(10)))
    return failure{errc::outcome_unknown, "there was no answer"};
  if (node.expired())
    return failure{errc::outcome_unknown, "the node is down"};
  return done{};
}

result_of<server_id> sim_catalog::add_node(server_id at) {
  auto id = sim_.ids().back() + 1;
  sim_.add_member(id);
  sim_.start(id);
  auto added = ask(at, change{.members = {{id, sim_cluster::address(id)}}});
  if (!added)
    return added.error();
  return id;
}

result_of<in_catalog::overview> sim_catalog::settle(server_id at,
                                                    timespan limit) {
  auto is_in_flux = [this](const in_catalog::node_info& x) {
    auto seems_up = x.health == in_catalog::node_health::up
                    || x.health == in_catalog::node_health::cannot_store;
    return x.is_retiring || seems_up != sim_.is_up(x.id)
           || (seems_up && x.newest_version == 0);
  };
  failure last{errc::overloaded, "a node is joining or leaving"};
  std::optional<std::string> unnamed;
  auto unnamed_since = sim_.now();
  for (auto end = sim_.now() + limit; sim_.now() < end;) {
    auto before = std::exchange(unnamed, std::nullopt);
    sim_.run_for(std::chrono::milliseconds(500));
    auto x = ask(at, in_catalog::get_overview{});
    if (!x)
      last = x.error();
    else if (auto& moves = x->moves.empty() ? x->planned : x->moves;
             !moves.empty())
      last.text = fmt::format("group {} has yet to move", moves.front().name);
    else if (std::ranges::none_of(x->nodes, is_in_flux)) {
      unnamed = unnamed_group(at, *x);
      if (!unnamed)
        return x;
      last.text = fmt::format(
        "group {} lacks a copy, but the overview does not name it", *unnamed);
      if (unnamed != before)
        unnamed_since = sim_.now();
      else if (sim_.now() - unnamed_since >= std::chrono::minutes(1))
        sim_.rules().complain(last.text);
    }
  }
  return last;
}

statuses_by_group sim_catalog::statuses() {
  auto found = std::make_shared<statuses_by_group>();
  for (auto id : sim_.ids())
    if (auto* node = process_of(id))
      for (auto& x : node->members)
        spawn_task(id, door::node,
                   [member = x.second, found](scheduled_actor* self,
                                              const actor&) {
                     return add_status(self, member, found);
                   });
  sim_.settle();
  return *found;
}

result_of<done> sim_catalog::await_messages(timespan limit) {
  for (auto end = sim_.now() + limit;;) {
    std::string waiting;
    for (auto& [id, members] : statuses())
      for (auto& x : members) {
        if (x.symptoms.outbox.messages > 0 || x.applied_index < x.last_index)
          waiting += fmt::format(" Group {} has {} at node {}.", id.value,
                                 x.symptoms.outbox.messages, x.id.value);
        for (auto& y : x.symptoms.stalled_receivers)
          waiting += fmt::format(" To {}: {}.", y.receiver, y.problem);
      }
    if (waiting.empty())
      return done{};
    if (sim_.now() >= end)
      return failure{errc::overloaded, "messages still wait." + waiting};
    sim_.run_for(std::chrono::milliseconds(250));
  }
}

sim_catalog::outcomes_by_group sim_catalog::ask_members(const bytes& query) {
  // Shared, since answers may arrive after the time limit.
  auto found = std::make_shared<outcomes_by_group>();
  for (auto id : sim_.ids())
    if (auto* node = process_of(id))
      for (auto& x : node->members) {
        std::shared_ptr<outcome> to{found, &(*found)[x.first][id]};
        to->code = errc::outcome_unknown;
        spawn_task(id, door::node,
                   [member = x.second, query, to](scheduled_actor* self,
                                                  const actor&) {
                     return fetch_answer(self, member, query, to);
                   });
      }
  sim_.run_until([&] { return found.use_count() == 1; },
                 settings{}.request_timeout);
  return *found;
}

/// Returns why some members could not be compared; empty if all were.
std::string sim_catalog::compare_once(const bytes& query,
                                      std::set<group_id>& compared) {
  std::string result;
  for (auto& [group, members] : ask_members(query)) {
    auto is_at_rest = true;
    auto& [first_id, first] = *members.begin();
    for (auto& [id, x] : members) {
      if (x.code != errc::none)
        return fmt::format("member {} of group {} does not answer: {} {}",
                           id.value, group.value, to_string(x.code), x.text);
      if (x.entry.index != first.entry.index)
        is_at_rest = false;
      else if (x.answer != first.answer)
        sim_.rules().on_difference(group, query, first_id, first.answer, id,
                                   x.answer);
      else
        sim_.rules().compare_states(group, first_id, id);
    }
    if (is_at_rest)
      compared.insert(group);
    else if (!compared.contains(group))
      result = fmt::format(
        "group {} does not rest, so its members cannot be compared",
        group.value);
  }
  return result;
}

void sim_catalog::compare_members(const bytes& query) {
  // These may fail, but must not change the state.
  for (auto& x : sim_.cfg_.probe.queries)
    ask_members(x);
  // A timer may fire between two answers, and a member may be about to leave.
  constexpr auto max_attempts = 100;
  std::set<group_id> compared;
  for (auto i = 1;; ++i) {
    auto problem = compare_once(query, compared);
    if (i == max_attempts && !problem.empty())
      sim_.rules().complain(problem);
    // Throws after a violation.
    sim_.run_for(std::chrono::milliseconds(i));
    if (problem.empty())
      return;
  }
}

/// Returns the first group that lacks a copy although the plan has no problem for it.
std::optional<std::string>
sim_catalog::unnamed_group(server_id at, const in_catalog::overview& plan) {
  auto groups = ask(at, in_catalog::list{});
  if (!groups)
    return std::nullopt;
  auto found = statuses();
  for (auto& x : *groups)
    if (!has_all_copies(found[x.id])
        && std::ranges::count(plan.problems, x.name,
                              &in_catalog::group_problem::name)
             == 0)
      return x.name;
  return std::nullopt;
}

result_of<in_backup::contents> sim_catalog::save(server_id at,
                                                 const std::string& path) {
  auto* node = process_of(at);
  if (node != nullptr)
    node->backup.emplace(node->own.home_system(), *node->running);
  std::ofstream file{path, std::ios::binary};
  result_of<std::string> piece = std::string{};
  auto ok = run_while_up(at, [&] {
    piece = node->backup->read();
    if (piece && !piece->empty())
      file << *piece;
    return !piece || node->backup->has_ended();
  });
  if (!ok || !piece)
    return ok ? piece.error() : ok.error();
  file.close();
  auto whole = in_backup::backup_reader::open(path);
  if (!whole)
    return whole.error();
  auto is_missing = [](auto& x) { return !x.problem.empty(); };
  if (std::cmp_not_equal(node->backup->left_out(),
                         std::ranges::count_if(whole->groups(), is_missing)))
    return failure{errc::invalid_argument,
                   "the stream has miscounted the groups that its file lacks"};
  return whole->groups();
}

result_of<in_backup::restore_report>
sim_catalog::restore(server_id at, const std::string& path,
                     const in_backup::restore_options& cfg) {
  auto step = [&](const auto& x) {
    return ask_as<in_catalog::node_handle>(at, x, door::node);
  };
  auto send = [&](std::string record) {
    return step(in_catalog::restore_step{
      in_catalog::restore_part{std::move(record), cfg.replace}});
  };
  auto has_loaded = [&](const std::string& name) {
    return step(in_catalog::restore_step{in_catalog::await_load{name}});
  };
  auto now = [this] { return sim_.now(); };
  return in_backup::restore_groups(path, cfg,
                                   {step, send, step, has_loaded, now});
}

} // namespace caf::raft::testing
