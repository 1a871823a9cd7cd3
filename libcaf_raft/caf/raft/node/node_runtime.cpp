#include "caf/raft/node/node_runtime.hpp"

#include "caf/raft/node/log_reader_actor.hpp"
#include "caf/raft/node/node_actor.hpp"
#include "caf/raft/node/snapshotter_actor.hpp"
#include "caf/raft/server/server_actor.hpp"
#include "caf/raft/storage/directory_handles.hpp"

namespace caf::raft {

node_runtime::node_runtime(actor_system& sys,
                           std::shared_ptr<storage::log_store> store,
                           std::shared_ptr<storage::snapshot_store> snapshots,
                           std::shared_ptr<transport> net,
                           node_runtime_settings cfg)
  : sys_(sys),
    store_(std::move(store)),
    net_(std::move(net)),
    cfg_(std::move(cfg)),
    rng_(cfg_.seed) {
  // Each actor keeps the directory open until it ends.
  auto handles = storage::share_directory(store_, std::move(snapshots));
  log_ = spawn_at<log_actor_state>(sys_, cfg_.where.log, store_, cfg_.log,
                                   cfg_.fatal);
  reader_ = spawn_at<log_reader_state>(sys_, cfg_.where.log_reader,
                                       handles.reader, cfg_.fatal);
  snapshotter_ = spawn_at<snapshotter_state>(
    sys_, cfg_.where.snapshotter, handles.snapshots, cfg_.log, cfg_.fatal);
  node_setup node;
  auto& me = store_->owner();
  node.id = me.id;
  node.incarnation = me.incarnation;
  node.cluster = me.cluster;
  node.initial = me.initial;
  node.initial_members = cfg_.initial_members;
  node.address = cfg_.address;
  node.join = cfg_.join;
  node.bootstrap_wait = core::bootstrap_guard::listening_time(
    cfg_.address, cfg_.bootstrap_wait, handshake_timeout);
  node.is_listening = cfg_.is_listening;
  node.expected_cluster = cfg_.expected_cluster;
  node.disk = log_;
  node.net = net_;
  node.say = cfg_.log;
  node.seed = rng_();
  node.place = cfg_.where.front;
  node_ = spawn_at<node_state>(sys_, cfg_.where.front, std::move(node));
}

server_actor node_runtime::add_group(group_settings cfg) {
  auto setup = std::make_shared<server_setup>();
  setup->group = cfg.group;
  setup->cfg = cfg.cfg;
  setup->me = {store_->owner().id, store_->owner().incarnation};
  setup->log = log_;
  setup->reader = reader_;
  setup->snapshotter = snapshotter_;
  setup->node = node_;
  auto types = cfg.types();
  setup->types = types;
  setup->applied_by_machine = cfg.machine->applied_index();
  setup->applier_place = cfg.machine->quick() ? cfg_.where.front
                                              : cfg_.where.applier;
  // The factory must be copyable, a unique_ptr is not.
  auto machine
    = std::make_shared<decltype(cfg.machine)>(std::move(cfg.machine));
  setup->make_machine = [machine, begin = cfg.on_machine_thread] {
    if (begin)
      begin();
    return std::move(*machine);
  };
  setup->machine_use = cfg.machine_use;
  setup->role_place = cfg_.where.front;
  setup->seed = rng_();
  setup->log_to = cfg_.log.of_group(cfg.group);
  setup->fatal = cfg_.fatal;
  setup->removed = cfg_.removed;
  setup->certificate = cfg_.certificate;
  setup->list_problem = cfg_.list_problem;
  setup->address = cfg_.address;
  auto result = spawn_at<server_state>(sys_, cfg_.where.front,
                                       std::move(setup));
  post_from_outside(node_, raft::add_group{cfg.group, result, types});
  return result;
}

void node_runtime::stop(const stop_listener& reply_to) {
  net_->stop_listening();
  post_from_outside(node_, raft::stop{});
  post_from_outside(reader_, raft::stop{});
  post_from_outside(snapshotter_, raft::stop{});
  post_from_outside(log_, stop_log{reply_to});
}

} // namespace caf::raft
