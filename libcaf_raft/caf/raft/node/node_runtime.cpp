#include "caf/raft/node/node_runtime.hpp"

#include "caf/raft/catalog.hpp"
#include "caf/raft/compat/middleman.hpp"
#include "caf/raft/data/announcement.hpp"
#include "caf/raft/group.hpp"
#include "caf/raft/node/disk_actors.hpp"
#include "caf/raft/server/server_actor.hpp"
#include "caf/raft/wire/codec.hpp"
#include "caf/raft/wire/founding_codec.hpp"

#include <algorithm>
#include <latch>
#include <thread>

namespace caf::raft {

namespace {

/// Starts a thread with an event loop. The actor system waits for its end.
detail::site start_thread(actor_system& sys) {
  auto loop = make_event_loop(sys);
  detail::site result{placement::io_thread};
  // The loop ends when its supervisor is destroyed.
  result.loop = {std::shared_ptr{loop->make_supervisor()}, loop.get()};
  auto started = std::make_shared<std::latch>(1);
  sys.spawn<detached>([loop, started] {
    detail::is_node_thread = true;
    loop->thread_id(std::this_thread::get_id());
    started->count_down();
    loop->run();
  });
  started->wait();
  return result;
}

/// Returns the threads of a pool in turn, and starts each at its first use.
/// @param otherwise The result if `size` is zero.
detail::site next_thread(actor_system& sys, std::vector<detail::site>& pool,
                         size_t size, placement otherwise) {
  if (size == 0)
    return otherwise;
  if (pool.size() < size)
    return pool.emplace_back(start_thread(sys));
  std::rotate(pool.begin(), pool.begin() + 1, pool.end());
  return pool.back();
}

} // namespace

void take_bootstrap_settings(node_setup& to, const node_settings& from) {
  to.initial_members = from.members;
  to.address = from.members[from.id.value - 1];
  to.join = from.join;
  to.bootstrap_wait = from.bootstrap_wait;
  to.bootstrap_by_majority = from.bootstrap_by_majority;
  to.expected_cluster = from.cluster;
  to.restored = from.restored;
  to.on_other_id = from.on_other_id;
  if (from.join) {
    to.joins_with = {from.members.begin(), from.members.end()};
    to.joins_with.insert(from.other_members.begin(), from.other_members.end());
    to.joins_with.erase(to.address);
  }
  to.option_names = from.option_names;
}

node_runtime::node_runtime(actor_system& sys,
                           const std::shared_ptr<storage::log_store>& store,
                           std::shared_ptr<storage::snapshot_store> snapshots,
                           node_runtime_settings cfg)
  : sys_(sys),
    cfg_(std::move(cfg)) {
  auto& node = cfg_.node;
  auto& server = cfg_.server;
  auto where = cfg_.blocking_place;
  // Each actor keeps the directory locked until it ends, also the snapshotter.
  auto both
    = std::make_shared<std::pair<std::shared_ptr<void>, decltype(snapshots)>>(
      store, std::move(snapshots));
  // An event loop is woken less often than a detached actor (compat/io_turn.hpp).
  auto of_log = where == placement::detached ? start_thread(sys_) : where;
  node.condition = server.condition = std::make_shared<log_condition>();
  node.disk = spawn_log_actor(sys_, of_log, store, node.say, server.fatal,
                              node.condition);
  server.reader = spawn_at<log_reader_state>(sys_, where, store, server.fatal);
  server.snapshotter = spawn_snapshotter(
    sys_, where, {both, both->second.get()}, node.say, server.fatal);
  auto& me = store->owner();
  node.id = me.id;
  node.incarnation = me.incarnation;
  node.cluster = me.cluster;
  node.initial = me.initial;
  node.snapshotter = server.snapshotter;
  if (auto stored = wire::decode_founding(me.founding))
    node.promises = std::move(*stored);
  else
    server.fatal({errc::storage_failed,
                  "cannot read what this member has promised to the other "
                  "founders of its cluster: "
                    + stored.error().text});
  server.awaits_first_state
    = me.cluster ? promised_first_entry(node.promises, me.cluster).has_value()
                 : node.restored != nullptr;
  node.bootstrap_wait = bootstrap_guard::listening_time(
    node.address, node.bootstrap_wait, handshake_timeout);
  node.seed = rng_();
  server.me = {node.id, node.incarnation};
  server.address = node.address;
  server.disk = node.disk;
  server.node = spawn_at<node_state>(sys_, node.place, node);
}

bool node_runtime::needs_thread_for(const group_settings& x) const {
  return group_threads_.size() < cfg_.group_threads
         || (!x.machine->quick()
             && (cfg_.machine_threads == 0
                 || machine_threads_.size() < cfg_.machine_threads));
}

server_actor node_runtime::add_group(group_settings cfg) {
  auto setup = std::make_shared<server_setup>(cfg_.server);
  setup->group = cfg.group;
  setup->cfg = cfg.cfg;
  setup->initial = cfg.initial;
  static_cast<catalog_setup&>(*setup) = cfg.from_catalog;
  setup->me = identity_in_group(setup->me, setup->joined);
  if (cfg.initial)
    setup->list_problem = nullptr;
  if (!cfg.cfg.wall_clock && cfg.machine->table_of_timers() != nullptr)
    setup->cfg.wall_clock = [] { return std::chrono::system_clock::now(); };
  wire::fit_batches(setup->cfg);
  setup->types = cfg.types();
  setup->versions = cfg.machine->runnable_versions();
  setup->versions.oldest = std::max(setup->versions.oldest,
                                    setup->first_version);
  setup->skipped
    = parse_entry_ids(cfg.cfg.skip_entries).value_or(std::set<entry_id>{});
  auto types
    = to_string(announcement{setup->versions, setup->skipped, setup->types});
  setup->applied_by_machine = cfg.machine->applied_index();
  if (auto* own = cfg.machine->own_checkpoints()) {
    setup->checkpoints_from = own->first_version();
    setup->is_state_in_doubt = own->test_of_doubt();
  }
  auto where = next_thread(sys_, group_threads_, cfg_.group_threads,
                           cfg_.node.place);
  setup->role_place = setup->applier_place = where;
  // The catalog has to report the state machines that block a shared thread.
  auto shared = cfg.group == in_catalog::own_group ? 0 : cfg_.machine_threads;
  if (!cfg.machine->quick())
    setup->applier_place = next_thread(sys_, machine_threads_, shared,
                                       cfg_.blocking_place);
  auto& directory = *setup->directory;
  if (cfg.machine->has_outbox())
    directory.has_senders = true;
  message_receiver receiver{.id = cfg.group,
                            .types
                            = std::make_shared<std::string>(setup->types),
                            .can_decode = cfg.machine->test_of_commands(),
                            .version_of = setup->versions.of_command};
  // The factory must be copyable, a unique_ptr is not.
  auto machine
    = std::make_shared<decltype(cfg.machine)>(std::move(cfg.machine));
  setup->make_machine = [machine, begin = cfg.on_machine_thread] {
    if (begin)
      begin();
    return std::move(*machine);
  };
  setup->machine_use = cfg.machine_use;
  setup->seed = rng_();
  time_point time{sys_.clock().now().time_since_epoch()};
  setup->limit = newest_limit_ = newest_limit_.for_next_group(time);
  setup->say = cfg_.node.say.of_group(cfg.group);
  auto result = spawn_at<server_state>(sys_, where, std::move(setup));
  receiver.member = result;
  if (!cfg.from_catalog.catalog && cfg.group != in_catalog::own_group)
    directory.add(std::move(receiver));
  post_from_outside(actors().node, raft::add_group{cfg.group, result, types,
                                                   cfg.cfg.heartbeat_interval,
                                                   cfg.cfg.election_timeout});
  return result;
}

void node_runtime::stop(const stop_listener& reply_to) {
  cfg_.node.net->stop_listening();
  post_from_outside(actors().node, raft::stop{});
  post_from_outside(actors().reader, raft::stop{});
  post_from_outside(actors().snapshotter, raft::stop{});
  post_from_outside(actors().disk, stop_log{reply_to});
}

} // namespace caf::raft
