#include "caf/raft/testing/sim_member.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/detail/crc32c.hpp"
#include "caf/raft/node/node_runtime.hpp"
#include "caf/raft/outbox_port.hpp"
#include "caf/raft/server/applier_actor.hpp"
#include "caf/raft/testing/sim/machine_clock.hpp"
#include "caf/raft/testing/sim/sim_transport.hpp"

#include <stdexcept>

namespace caf::raft::testing {

process_listener::~process_listener() {
  // nop
}

/// Receives the answers and events of a group.
class sim_process::client {
public:
  using handle = client_handle;
  static constexpr const char* name = "sim.client";

  client(scheduled_actor*, link to, server_id member, group_id group)
    : link_(std::move(to)),
      member_(member),
      group_(group) {
    // nop
  }

  void on(const outcome& x) {
    if (*link_ != nullptr)
      (*link_)->on_outcome(member_, x);
  }

  void on(const status_report& x) {
    if (*link_ != nullptr)
      (*link_)->on_status(member_, x);
  }

  void on(const group_event& x) {
    if (*link_ != nullptr)
      (*link_)->on_event(member_, group_, x);
  }

  void on(const members_changed& x) {
    if (*link_ != nullptr)
      (*link_)->on_changed(member_, x);
  }

  void on(stopped) {
    if (*link_ != nullptr)
      (*link_)->on_stopped(member_, group_);
  }

private:
  link link_;
  server_id member_;
  group_id group_;
};

namespace {

/// Reports what a state machine does to the listener of its member.
struct onlooker {
  /// The actors of a process that has crashed still empty their mailboxes. They must
  /// not change a disk of the state machine meanwhile.
  bool has_crashed() const {
    return *owner == nullptr;
  }

  void on_applied(const entry_info& entry, bytes_view command) const {
    if (*owner != nullptr)
      (*owner)->on_applied(member, group, entry, command);
  }

  void on_answered(index_t index, bytes_view answer) const {
    if (*owner != nullptr)
      (*owner)->on_answered(member, group, index, answer);
  }

  void on_outbox(index_t index, uint32_t checksum) const {
    if (*owner != nullptr)
      (*owner)->on_outbox(member, group, index, checksum);
  }

  void on_thrown(index_t index, const std::string& error) const {
    if (*owner != nullptr)
      (*owner)->on_thrown(member, group, index, error);
  }

  void on_clock_asked() const {
    if (*owner != nullptr)
      (*owner)->on_clock_asked(member, group);
  }

  void on_queried(const observed_query& query) const {
    if (*owner != nullptr)
      (*owner)->on_queried(member, group, query);
  }

  void on_loaded() const {
    if (*owner != nullptr)
      (*owner)->on_loaded(member, group);
  }

  std::shared_ptr<process_listener*> owner;
  server_id member;
  group_id group;
  /// A command that throws is no violation, and does not count as applied.
  bool may_throw = false;
};

class watched_loader : public state_loader {
public:
  watched_loader(std::unique_ptr<state_loader> loader, onlooker observer)
    : loader_(std::move(loader)),
      onlooker_(std::move(observer)) {
    // nop
  }

  void write(bytes_view from) override {
    loader_->write(from);
  }

  void finish() override {
    loader_->finish();
    onlooker_.on_loaded();
  }

  bool has_room() const override {
    return loader_->has_room();
  }

private:
  std::unique_ptr<state_loader> loader_;
  onlooker onlooker_;
};

/// Tells a state machine's wrapper for how long a view exists.
class watched_view : public state_view {
public:
  watched_view(std::unique_ptr<state_view> view, bool& exists)
    : view_(std::move(view)),
      exists_(exists) {
    exists_ = true;
  }

  ~watched_view() override {
    exists_ = false;
  }

  bool read(bytes& to, size_t wanted) override {
    return view_->read(to, wanted);
  }

private:
  std::unique_ptr<state_view> view_;
  bool& exists_;
};

struct watched_outbox : in_machine::outbox_port {
  void send(const in_machine::group_address& to,
            in_machine::outgoing_message x) override {
    checksum = crc32c(crc32c(checksum, as_bytes(to_string(to))), x.command);
    checksum = crc32c(checksum, as_bytes(x.on_answer ? "ask" : "send"));
    port->send(to, std::move(x));
  }

  size_t backlog(const in_machine::group_address& to) const override {
    return port->backlog(to);
  }

  bool is_full(const in_machine::group_address& to) const override {
    return port->is_full(to);
  }

  in_machine::outbox_port* port = nullptr;
  /// Of the messages of the present entry.
  uint32_t checksum = 0;
};

/// Wraps a state machine: observes it and gives it its own clock.
class watched_machine : public state_machine, private in_machine::checkpoints {
public:
  watched_machine(const node::machine_factory& make, onlooker observer,
                  uint64_t seed, bool shows_states)
    : clock_(seed),
      onlooker_(std::move(observer)),
      shows_states_(shows_states) {
    machine_clock::scope shown{clock_};
    machine_ = make();
  }

  bytes apply_entry(const entry_info& entry, bytes_view command) override {
    return run_command(entry, command, nullptr);
  }

  bytes try_apply(const entry_info& entry, bytes_view command,
                  in_machine::disk_wait& wait) override {
    return run_command(entry, command, &wait);
  }

  bytes apply(index_t index, bytes_view command) override {
    return apply_entry({index, {}}, command);
  }

  bytes query(bytes_view request) override {
    return run_query(request, [&] { return machine_->query(request); });
  }

  bytes try_query(bytes_view request, in_machine::disk_wait& wait) override {
    return run_query(request,
                     [&] { return machine_->try_query(request, wait); });
  }

  std::unique_ptr<state_view> view() override {
    return watched(machine_->view());
  }

  in_machine::checkpoints* own_checkpoints() override {
    return machine_->own_checkpoints() != nullptr ? this : nullptr;
  }

  std::unique_ptr<state_loader> loader_of_version(uint64_t version) override {
    return watched(machine_->loader_of_version(version));
  }

  in_machine::versions runnable_versions() const override {
    return machine_->runnable_versions();
  }

  void upgrade_state(const entry_info& entry) override {
    if (onlooker_.has_crashed())
      return;
    watch([&] {
      machine_->upgrade_state(entry);
      return bytes{};
    });
    onlooker_.on_outbox(entry.index, outbox_.checksum);
  }

  void enter_version(uint64_t version) override {
    machine_->enter_version(version);
  }

  index_t applied_index() const override {
    return machine_->applied_index();
  }

  in_machine::timer_table* table_of_timers() override {
    return onlooker_.has_crashed() ? nullptr : machine_->table_of_timers();
  }

  bool has_outbox() const override {
    return machine_->has_outbox();
  }

  void attach_outbox(in_machine::outbox_port& port) override {
    outbox_.port = &port;
    machine_->attach_outbox(outbox_);
  }

  command_test test_of_commands() const override {
    return machine_->test_of_commands();
  }

  std::string describe_types() const override {
    return machine_->describe_types();
  }

  uint64_t bytes_of_kept_history() const override {
    return machine_->bytes_of_kept_history();
  }

  bool quick() const override {
    return machine_->quick();
  }

private:
  uint64_t first_version() const override {
    return machine_->own_checkpoints()->first_version();
  }

  std::function<bool()> test_of_doubt() const override {
    return machine_->own_checkpoints()->test_of_doubt();
  }

  // After a crash, the machine must not touch its disk any more.

  bool can_take_checkpoint() const override {
    return onlooker_.has_crashed()
           || machine_->own_checkpoints()->can_take_checkpoint();
  }

  std::unique_ptr<state_view> take_checkpoint() override {
    if (onlooker_.has_crashed())
      return nullptr;
    return watched(machine_->own_checkpoints()->take_checkpoint());
  }

  void checkpoint_stored() override {
    if (!onlooker_.has_crashed())
      machine_->own_checkpoints()->checkpoint_stored();
  }

  std::unique_ptr<state_loader> checkpoint_loader() override {
    return watched(machine_->own_checkpoints()->checkpoint_loader());
  }

  std::unique_ptr<state_view> watched(std::unique_ptr<state_view> x) {
    if (x)
      x = std::make_unique<watched_view>(std::move(x), has_view_);
    return x;
  }

  std::unique_ptr<state_loader> watched(std::unique_ptr<state_loader> x) {
    if (x)
      x = std::make_unique<watched_loader>(std::move(x), onlooker_);
    return x;
  }

  /// @param wait Null if the command must be applied at once.
  bytes run_command(const entry_info& entry, bytes_view command,
                    in_machine::disk_wait* wait) {
    if (onlooker_.has_crashed())
      return {};
    // The observer hears of each entry once.
    if (!onlooker_.may_throw
        && std::exchange(waiting_entry_, {}) != entry.index)
      onlooker_.on_applied(entry, command);
    bytes result;
    auto apply = [&] {
      return wait != nullptr ? machine_->try_apply(entry, command, *wait)
                             : machine_->apply_entry(entry, command);
    };
    if (onlooker_.may_throw) {
      result = watch(apply);
    } else if (auto why = thrown_by([&] { result = watch(apply); })) {
      onlooker_.on_thrown(entry.index, *why);
      throw std::runtime_error(*why);
    }
    if (wait != nullptr && *wait) {
      waiting_entry_ = entry.index;
      return result;
    }
    if (onlooker_.may_throw)
      onlooker_.on_applied(entry, command);
    onlooker_.on_answered(entry.index, result);
    onlooker_.on_outbox(entry.index, outbox_.checksum);
    return result;
  }

  template <class F>
  bytes run_query(bytes_view request, F run) {
    if (!shows_states_)
      return watch(run);
    auto before = state();
    bytes result;
    auto why = thrown_by([&] { result = watch(run); });
    onlooker_.on_queried({request, std::move(before), state()});
    if (why)
      throw std::runtime_error(*why);
    return result;
  }

  /// There can only be one view at a time.
  std::optional<bytes> state() {
    return has_view_ ? std::nullopt : state_of(*machine_);
  }

  template <class F>
  bytes watch(F f) {
    outbox_.checksum = 0;
    auto before = clock_.looks();
    machine_clock::scope shown{clock_};
    auto result = f();
    if (clock_.looks() != before)
      onlooker_.on_clock_asked();
    return result;
  }

  machine_clock clock_;
  watched_outbox outbox_;
  std::unique_ptr<state_machine> machine_;
  onlooker onlooker_;
  bool shows_states_;
  bool has_view_ = false;
  /// The command that waits for the machine's disk.
  index_t waiting_entry_;
};

} // namespace

sim_process::sim_process(sim_network& net, sim_disk& disk,
                         const process_settings& cfg, process_listener& owner)
  : link_(std::make_shared<process_listener*>(&owner)),
    net_(net),
    member_(cfg.member),
    sys_(cfg.now, cfg.date_lag),
    transport_(std::make_shared<sim_transport>(net, sys_, cfg.member, cfg.tls,
                                               cfg.release)) {
  node_runtime_settings parts;
  parts.node.initial_members = cfg.addresses;
  parts.node.address = cfg.addresses[cfg.member.value - 1];
  parts.node.join = cfg.join;
  parts.node.seed = cfg.seed;
  parts.node.balance_rate = cfg.balance_rate;
  parts.node.bootstrap_wait = usual_bootstrap_wait;
  parts.node.bootstrap_by_majority = cfg.bootstrap_by_majority;
  if (cfg.of_node)
    take_bootstrap_settings(parts.node, *cfg.of_node);
  parts.node.net = transport_;
  parts.node.place = placement::scheduled;
  parts.node.say = logger{cfg.log, to_string(cfg.member) + " "};
  parts.server.fatal = [to = link_, id = member_](const failure& why) {
    if (*to != nullptr)
      (*to)->on_fatal(id, why);
  };
  parts.server.removed = [to = link_, id = member_](group_id group) {
    if (*to != nullptr)
      (*to)->on_removed(id, group);
  };
  // Open the log first: this closes the stores that were opened before.
  auto log = disk.open();
  auto snapshots = disk.snapshots().open();
  runtime_ = std::make_unique<node_runtime>(sys_.system(), std::move(log),
                                            std::move(snapshots), parts);
  log_job_ = sim_system::job_of(runtime_->actors().disk);
  reader_job_ = sim_system::job_of(runtime_->actors().reader);
  snapshotter_job_ = sim_system::job_of(runtime_->actors().snapshotter);
  for (auto id : cfg.groups)
    start_group(id, disk, cfg);
  auto ok = transport_->listen(parts.node.address, runtime_->actors().node);
  CAF_RAFT_ASSERT(ok);
}

void sim_process::start_group(group_id id, sim_disk& disk,
                              const process_settings& cfg) {
  group_settings group;
  group.group = id;
  group.cfg = cfg.cfg;
  group.initial = disk.initial(id);
  if (group.cfg.wall_clock)
    group.cfg.wall_clock = [this] { return sys_.wall_clock(); };
  auto make = [&] {
    return cfg.make_machine_of ? cfg.make_machine_of(member_, id)
                               : cfg.make_machine();
  };
  group.machine = std::make_unique<watched_machine>(
    make, onlooker{link_, member_, id}, cfg.seed + id.value, cfg.shows_states);
  if (auto last = group.machine->applied_index())
    (*link_)->on_kept(member_, id, last);
  groups_[id] = runtime_->add_group(std::move(group));
  clients_[id] = spawn_at<client>(sys_.system(), placement::scheduled, link_,
                                  member_, id);
  post_from_outside(groups_[id], subscribe{clients_[id]});
  if (cfg.application) {
    simulated_time shown{sys_.now(), sys_.wall_clock()};
    applications_.push_back(cfg.application(member_, id, groups_[id]));
  }
}

std::unique_ptr<state_machine>
sim_process::watch(group_id group, const node::machine_factory& make,
                   bool may_throw, bool shows_states) {
  return std::make_unique<watched_machine>(
    make, onlooker{link_, member_, group, may_throw}, runtime_->draw(),
    shows_states);
}

sim_process::~sim_process() {
  *link_ = nullptr;
  transport_->end();
  net_.detach(member_, false);
}

const group_actor& sim_process::group(group_id id) const {
  auto i = groups_.find(id);
  CAF_RAFT_ASSERT(i != groups_.end());
  return i->second;
}

void sim_process::submit(group_id to, request_id id, request_kind kind,
                         bytes payload, timespan time_left,
                         const read_as::mode& mode) {
  post_from_outside(group(to), raft::submit{id, kind, std::move(payload),
                                            time_left, clients_[to], mode});
}

void sim_process::ask_status(group_id of, request_id id, bool connections) {
  post_from_outside(group(of), get_status{id, clients_[of], connections});
}

void sim_process::transfer(group_id of, request_id id, server_id to,
                           timespan time_left) {
  post_from_outside(group(of),
                    transfer_leadership{id, to, time_left, clients_[of]});
}

void sim_process::snapshot(group_id of, request_id id, timespan time_left) {
  post_from_outside(group(of), request_snapshot{id, time_left, clients_[of]});
}

void sim_process::change(group_id of, request_id id, raft::change requested,
                         bool wait_for_voters, timespan time_left) {
  post_from_outside(group(of),
                    change_members{id, std::move(requested), wait_for_voters,
                                   time_left, clients_[of]});
}

void sim_process::stop(group_id of, timespan time_left) {
  post_from_outside(group(of), stop_group{time_left, clients_[of]});
}

void sim_process::drain(bool on, std::function<void()> done) {
  post_from_outside(runtime_->actors().node, drain_node{on, std::move(done)});
}

void sim_process::stop_node() {
  auto& listener = clients_[group_id{}];
  listener = spawn_at<client>(sys_.system(), placement::scheduled, link_,
                              member_, group_id{});
  sys_.hold(snapshotter_job_);
  runtime_->stop(listener);
}

void sim_process::run_out(random_source& rng) {
  runtime_ = nullptr;
  for (auto* job : {reader_job_, snapshotter_job_})
    if (sys_.is_held(job))
      sys_.release(job);
  // Those of applications may go on sending messages.
  constexpr auto enough = 200;
  for (auto i = 0; i < enough && sys_.step(rng); ++i)
    ; // nop
}

} // namespace caf::raft::testing
