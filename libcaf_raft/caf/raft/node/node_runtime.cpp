#include "caf/raft/node/node_runtime.hpp"

#include "caf/raft/data/announcement.hpp"
#include "caf/raft/node/disk_actors.hpp"
#include "caf/raft/server/server_actor.hpp"
#include "caf/raft/storage/directory.hpp"
#include "caf/raft/wire/codec.hpp"

namespace caf::raft {

node_runtime::node_runtime(actor_system& sys,
                           const std::shared_ptr<storage::log_store>& store,
                           std::shared_ptr<storage::snapshot_store> snapshots,
                           node_runtime_settings cfg)
  : sys_(sys),
    cfg_(std::move(cfg)) {
  auto& [node, server, where] = cfg_;
  // Each actor keeps the directory open until it ends.
  auto handles = storage::share_directory(store, std::move(snapshots));
  node.disk = spawn_log_actor(sys_, where, store, node.say, server.fatal);
  server.reader = spawn_at<log_reader_state>(sys_, where, handles.reader,
                                             server.fatal);
  server.snapshotter = spawn_snapshotter(sys_, where, handles.snapshots,
                                         node.say, server.fatal);
  auto& me = store->owner();
  node.id = me.id;
  node.incarnation = me.incarnation;
  node.cluster = me.cluster;
  node.initial = me.initial;
  node.bootstrap_wait = bootstrap_guard::listening_time(
    node.address, node.bootstrap_wait, handshake_timeout);
  node.seed = rng_();
  server.me = {node.id, node.incarnation};
  server.address = node.address;
  server.disk = node.disk;
  server.role_place = node.place;
  server.node = spawn_at<node_state>(sys_, node.place, node);
}

server_actor node_runtime::add_group(group_settings cfg) {
  auto setup = std::make_shared<server_setup>(cfg_.server);
  setup->group = cfg.group;
  setup->cfg = cfg.cfg;
  setup->initial = cfg.initial;
  if (!cfg.cfg.wall_clock && cfg.machine->table_of_timers() != nullptr)
    setup->cfg.wall_clock = [] { return std::chrono::system_clock::now(); };
  wire::fit_batches(setup->cfg);
  setup->types = cfg.types();
  setup->versions = cfg.machine->runnable_versions();
  setup->skipped
    = parse_entry_ids(cfg.cfg.skip_entries).value_or(std::set<entry_id>{});
  auto types
    = to_string(announcement{setup->versions, setup->skipped, setup->types});
  setup->applied_by_machine = cfg.machine->applied_index();
  setup->applier_place = cfg.machine->quick() ? cfg_.node.place
                                              : cfg_.blocking_place;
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
  setup->say = cfg_.node.say.of_group(cfg.group);
  auto result = spawn_at<server_state>(sys_, cfg_.node.place, std::move(setup));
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
