#pragma once

#include "caf/raft/client.hpp"
#include "caf/raft/node.hpp"
#include "caf/raft/testing/machine_probe.hpp"
#include "caf/raft/testing/sim_disk.hpp"
#include "caf/raft/testing/sim_network.hpp"
#include "caf/raft/testing/sim_system.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace caf::raft {

class node_runtime;
struct tls_policy;

} // namespace caf::raft

namespace caf::raft::testing {

class sim_transport;

/// Receives what happens in the process of a simulated member.
class process_listener {
public:
  virtual ~process_listener();

  virtual void on_outcome(server_id member, const outcome& result) = 0;

  virtual void on_status(server_id member, const status_report& report) = 0;

  virtual void
  on_event(server_id member, group_id group, const group_event& event)
    = 0;

  virtual void on_changed(server_id member, const members_changed& result) = 0;

  virtual void on_removed(server_id member, group_id group) = 0;

  /// @param group Zero: everything but the groups has stopped.
  virtual void on_stopped(server_id member, group_id group) = 0;

  virtual void on_applied(server_id member, group_id group,
                          const entry_info& entry, bytes_view command)
    = 0;

  /// Its state machine has answered that command.
  virtual void on_answered(server_id member, group_id group, index_t index,
                           bytes_view answer)
    = 0;

  /// The checksum of all messages that this entry has made its state machine send.
  virtual void on_outbox(server_id, group_id, index_t, uint32_t) {
    // nop
  }

  /// Its state machine has thrown an exception instead of answering.
  virtual void on_thrown(server_id member, group_id group, index_t index,
                         const std::string& error)
    = 0;

  /// Its state machine has read a clock.
  virtual void on_clock_asked(server_id member, group_id group) = 0;

  /// Its state machine begins with the commands up to `last`.
  virtual void on_kept(server_id member, group_id group, index_t last) = 0;
  /// Its state machine has run a query.
  virtual void on_queried(server_id, group_id, const observed_query&) {
    // nop
  }

  /// Its state machine has loaded a snapshot.
  virtual void on_loaded(server_id member, group_id group) = 0;

  /// Its disk has failed. A real process would end here.
  virtual void on_fatal(server_id member, const failure& why) = 0;
};

/// Starts what an application runs beside a group, in the process of a member.
/// Its actors belong to the actor system of the group.
/// @returns Destroyed when the process ends, before its actors; may be null.
using application_start = std::function<std::shared_ptr<void>(
  server_id member, group_id id, const group_actor& group)>;

/// Creates the state machine of a group at a member.
using machine_factory_of
  = std::function<std::unique_ptr<state_machine>(server_id, group_id)>;

/// The settings for one start of a member.
struct process_settings {
  server_id member;
  /// The addresses of the initial members, in order of id.
  std::vector<std::string> addresses;
  /// Whether it joins a running cluster.
  bool join = false;
  std::vector<group_id> groups;
  settings cfg;
  node::machine_factory make_machine;
  uint64_t seed = 0;
  time_point now;
  log_sink log;
  application_start application;
  /// Null: no TLS.
  std::shared_ptr<tls_policy> tls;
  /// Has no effect; see `release`.
  bool is_first_release = false;
  /// If set, used instead of `make_machine`.
  machine_factory_of make_machine_of;
  /// See `sim_system`.
  timespan date_lag{};
  /// Whether the listener gets the states of the state machine.
  bool shows_states = false;
  sim_release release = sim_release::current;
  unsigned balance_rate = 0;
  bool bootstrap_by_majority = false;
  /// If set, says how the member gets into its cluster, in place of the fields above.
  std::shared_ptr<const node_settings> of_node{};

  CAF_RAFT_ALL_MEMBERS(member, addresses, join, groups, cfg, make_machine, seed,
                       now, log, application, tls, is_first_release,
                       make_machine_of, date_lag, shows_states, release,
                       balance_rate, bootstrap_by_majority, of_node)
};

/// The process of a member between a start and its end: all its real actors in
/// one actor system, on the simulated network and disk. Its destructor ends the
/// process without notice to anyone.
class sim_process {
public:
  sim_process(sim_network& net, sim_disk& disk, const process_settings& cfg,
              process_listener& owner);

  ~sim_process();

  sim_process(const sim_process&) = delete;

  sim_process& operator=(const sim_process&) = delete;

  sim_system& sys() {
    return sys_;
  }

  node_runtime& runtime() {
    return *runtime_;
  }

  /// The log actor, as a job of the system.
  const scheduled_actor* log_job() const {
    return log_job_;
  }

  /// The actor that reads old entries, as a job of the system.
  const scheduled_actor* reader_job() const {
    return reader_job_;
  }

  const group_actor& group(group_id id) const;

  /// Returns a state machine that reports to the listener, for a group of a catalog.
  std::unique_ptr<state_machine>
  watch(group_id group, const node::machine_factory& make, bool may_throw,
        bool shows_states = false);

  // Answers go to the listener.

  void submit(group_id to, request_id id, request_kind kind, bytes payload,
              timespan time_left, const read_as::mode& mode = {});

  void ask_status(group_id of, request_id id, bool connections);

  void transfer(group_id of, request_id id, server_id to, timespan time_left);

  void snapshot(group_id of, request_id id, timespan time_left);

  void change(group_id of, request_id id, raft::change requested,
              bool wait_for_voters, timespan time_left);

  void stop(group_id of, timespan time_left);

  void drain(bool on, std::function<void()> done);

  /// Stops everything but the groups, which come first. The snapshotter is busy
  /// until `run_out`, as with a large snapshot.
  void stop_node();

  /// Lets the actors end that still run after `stop_node`, in any order, as
  /// threads do while the rest of the node is destroyed.
  void run_out(random_source& rng);

private:
  class client;

  /// The way back to the listener. The pointer inside is null after the process
  /// has ended. Shared with actors that may outlive it.
  using link = std::shared_ptr<process_listener*>;

  void start_group(group_id id, sim_disk& disk, const process_settings& cfg);

  link link_;
  sim_network& net_;
  server_id member_;
  sim_system sys_;
  std::shared_ptr<sim_transport> transport_;
  std::unique_ptr<node_runtime> runtime_;
  const scheduled_actor* log_job_;
  const scheduled_actor* reader_job_;
  const scheduled_actor* snapshotter_job_;
  std::map<group_id, group_actor> groups_;

  using client_handle = receiver_of<outcome, status_report, group_event,
                                    members_changed, stopped>;

  std::map<group_id, client_handle> clients_;
  /// What `application_start` has returned.
  std::vector<std::shared_ptr<void>> applications_;
};

} // namespace caf::raft::testing

CAF_RAFT_BOUND_MEMBERS(caf::raft::testing::process_settings, 17)
