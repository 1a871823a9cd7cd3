#pragma once

#include "caf/raft/testing/invariants.hpp"
#include "caf/raft/testing/machine_text.hpp"
#include "caf/raft/testing/run_events.hpp"
#include "caf/raft/testing/sample_store.hpp"
#include "caf/raft/testing/sim_disk.hpp"
#include "caf/raft/testing/sim_member.hpp"
#include "caf/raft/testing/sim_network.hpp"

#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <type_traits>
#include <vector>

namespace caf::raft::testing {

class sim_certificates;

/// Thrown by every function that runs a cluster as soon as an invariant is
/// violated. The text names the seed.
class invariant_violated : public std::runtime_error {
public:
  using std::runtime_error::runtime_error;
};

/// The default settings, with snapshots frequent enough for short runs.
inline settings settings_with_snapshots() {
  settings result;
  result.snapshot_entries = 40;
  return result;
}

/// The nodes that run one group.
struct group_nodes {
  /// The voters with which it begins.
  std::set<server_id> members;
  /// Further nodes, which wait until they are added.
  std::set<server_id> spare{};
};

/// The settings of a simulated cluster.
struct cluster_settings {
  size_t members = 3;
  uint64_t seed = 1;
  /// The settings of every group.
  settings group = settings_with_snapshots();
  std::vector<group_id> groups{group_id{1}};
  node::machine_factory make_machine = [] {
    return std::make_unique<sample_store>();
  };
  /// If set, two of three members begin with the previous release and with this
  /// state machine. They are updated at their first or second restart.
  node::machine_factory make_first_machine;
  /// Formats commands and answers in reports of violations.
  machine_text text;

  /// Simulates this state machine as `node::spawn_group<Machine>` runs it.
  template <class Machine>
  void use() {
    make_machine = [] { return std::make_unique<typed_machine<Machine>>(); };
    note_type<Machine>();
  }

  /// As above, for a state machine whose constructor needs arguments.
  /// @param make Returns the state machine. Called at each start of a member.
  template <class F>
  void use(F make) {
    using machine = std::invoke_result_t<const F&>;
    make_machine = [make] {
      return std::make_unique<typed_machine<machine>>(make);
    };
    note_type<machine>();
  }

  template <class Machine>
  void note_type() {
    text = text_of_machine<Machine>();
    probe = probe_of_machine<Machine>();
    // Each member gets a clock of its own in place of this one.
    if (raft::detail::fit<Machine>::uses_time)
      group.wall_clock = [] { return wall_time{}; };
  }

  /// Whether the cluster is already bootstrapped: all directories contain the
  /// initial configuration. Otherwise the members bootstrap it first.
  bool formed = true;
  network_conditions network;
  /// The range of the time that a disk takes to write everything queued for it.
  timespan min_sync = std::chrono::microseconds(50);
  timespan max_sync = std::chrono::milliseconds(2);
  /// How fast disks write; zero: the size does not matter. Only for entries that
  /// become durable after their commit: not with `write_through`, nor together
  /// with a term or a vote.
  size_t disk_bytes_per_second = 0;
  /// Whether a commit is durable when it returns, as with a journal. Otherwise
  /// the next commit or a sync makes it durable, as in LMDB alone.
  bool write_through = false;
  /// Whether members store their logs in real files as well, as in production,
  /// below a temporary directory. Each start draws another journal size or no
  /// journal.
  bool real_files = false;
  /// The largest drift of a clock, in parts per million, either way.
  uint64_t max_drift_ppm = 100;
  /// Whether the connections between members are encrypted. Not for scenarios,
  /// which deliver single messages.
  tls_mode tls = tls_mode::off;
  /// Runs actors in the order in which they got their messages instead of at
  /// random, and lets disks take no time. For scenarios.
  bool in_order = false;
  /// If set, called for each group at every start of a member.
  application_start application;
  /// Receives the log lines of all members, each with the id of its member in
  /// front.
  log_sink log;
  /// Receives the events of the run.
  event_handler events;
  /// If set, used instead of `make_machine`: for machines with a disk of their
  /// own, or members with different versions.
  machine_factory_of make_machine_of{};
  /// Set by `use`.
  machine_probe probe{};
  /// How far the date of a member can be ahead of `sim_cluster::wall_clock` when
  /// it starts; at most 1,000 s.
  timespan max_clock_offset = std::chrono::milliseconds(100);
  /// If set, may change the settings of a member at each of its starts.
  std::function<void(server_id, sim_release, settings&)> change_settings{};
  /// Those of `groups` that have members of their own. The others run on all nodes.
  std::map<group_id, group_nodes> nodes_of{};
  /// As in `node_settings`.
  unsigned balance_rate = node_settings{}.balance_rate;
};

/// A cluster of real members, each in its own actor system, on a simulated
/// network, simulated disks and virtual time. Everything runs in one thread,
/// and one seed decides everything random. Checks the invariants after every
/// message.
class sim_cluster : private process_listener, private network_observer {
public:
  using outcome_handler = std::function<void(const outcome&)>;
  using status_handler = std::function<void(const status&)>;
  using change_handler = std::function<void(const members_changed&)>;
  using action = std::function<void()>;

  explicit sim_cluster(cluster_settings cfg);

  ~sim_cluster() override;

  // -- members ----------------------------------------------------------------

  std::vector<server_id> ids() const;

  /// Adds a member with an empty directory. It is down. When it is started, it
  /// joins the running cluster.
  void add_member(server_id id);

  const std::vector<group_id>& groups() const {
    return cfg_.groups;
  }

  /// The groups that a member runs (`cluster_settings::nodes_of`).
  std::vector<group_id> groups_of(server_id id) const;

  /// The address of a member that was never moved.
  static std::string address(server_id id);

  /// The present address of a member, or the one that it will have after its
  /// next start.
  std::string present_address(server_id id) const;
  /// Gives a member a new address from its next start on.
  void move(server_id id);

  /// Sets the addresses of the initial members that a member is started with,
  /// in order of id and including its own. Takes effect at its next start. By
  /// default, a member is given the addresses of all members.
  void give_addresses(server_id id, std::vector<std::string> addresses);

  /// Sets `node_settings::bootstrap_by_majority` for the next starts of a member.
  void bootstrap_by_majority(server_id id) {
    members_.at(id).by_majority = true;
  }

  /// Lets the next starts of a member take from these settings how it gets into its
  /// cluster: the list, `join`, the cluster id, the restored state and the like.
  /// @pre They have the id of this member.
  void give_node_settings(server_id id, node_settings cfg);

  /// Whether this is a member that has an empty directory and was
  /// given only its own address. It bootstraps a cluster of its own unless a
  /// member that knows it contacts it first.
  bool may_bootstrap_alone(server_id id) const;

  /// Starts a member that is down.
  void start(server_id id);

  void start_all();

  /// The settings of members without settings of their own.
  const settings& usual_settings() const {
    return cfg_.group;
  }

  /// Sets the settings of a member's groups from its next start on.
  void set_settings(server_id id, settings xs);

  const settings& settings_of(server_id id) const;

  /// Whether the connections of members are encrypted for which `set_tls` was
  /// not called.
  tls_mode usual_tls() const {
    return cfg_.tls;
  }

  /// Sets from a member's next start on whether its connections are encrypted.
  void set_tls(server_id id, tls_mode mode);

  /// Sets the release that a member claims to run from its next start on.
  void set_release(server_id id, sim_release release);

  /// Gives a member a new certificate.
  /// @param named The member that it names.
  /// @pre The member was started with TLS.
  void replace_certificate(server_id id, server_id named);

  /// Ends a member abruptly. Its open requests are answered with
  /// `outcome_unknown`.
  void crash(server_id id, crash_kind how);

  /// Stops a member in order, as `node::stop` does: first its groups, then its
  /// connections and its log. The process ends after that, at the latest after
  /// `limit`. Calls `then` afterwards, unless the member crashes first.
  /// @returns `false` if the member was already shutting down.
  bool shut_down(server_id id, timespan limit, action then);

  /// Whether `shut_down` was called since its last start, or `stop` for one of
  /// its groups.
  bool is_shutting_down(server_id id) const;

  /// As `node::drain`, until the member is started again.
  /// @param then Called when it leads no group; may be null.
  void drain(server_id id, bool on, action then = {});

  /// Stops a member from running until `resume`. Messages to it wait.
  void pause(server_id id);

  void resume(server_id id);

  /// Moves the clock of a member forward.
  void jump_clock(server_id id, timespan by);

  /// Sets the date of a running member forward or back, and not its steady clock.
  void move_date(server_id id, timespan by);

  /// The disk does not answer until `release_disk`.
  void stall_disk(server_id id);

  void release_disk(server_id id);

  /// Adds a delay to every disk operation; zero ends it.
  void slow_disk(server_id id, timespan by);

  /// Old entries cannot be read from the disk until `release_reader`.
  void stall_reader(server_id id);

  void release_reader(server_id id);

  /// Sets the range of the time that later disk operations take.
  void set_sync_time(timespan min, timespan max);

  timespan max_sync() const {
    return cfg_.max_sync;
  }

  size_t disk_bytes_per_second() const {
    return cfg_.disk_bytes_per_second;
  }

  /// The next write fails, which ends the process.
  void fail_disk(server_id id);

  /// Leaves this many free bytes on the disk until `clear_disk`.
  void fill_disk(server_id id, size_t bytes);

  void clear_disk(server_id id);

  /// Damages an entry: it fails its checksum when it is read from the disk.
  void damage(server_id id, group_id group, index_t index);

  /// Replaces the directory of a member by an empty one.
  /// @pre The member is down.
  void wipe(server_id id);

  bool is_up(server_id id) const;

  bool is_paused(server_id id) const;

  sim_disk& disk(server_id id);

  /// For tests of the library that start further groups.
  /// @pre The member is up.
  node_runtime& runtime(server_id id) {
    return process(id).runtime();
  }

  sim_network& network() {
    return net_;
  }

  /// The last event that a running member published about a group.
  const group_event& view(server_id id, group_id group = group_id{1}) const;

  /// The member that considers itself leader in the newest term; zero if there
  /// is none.
  server_id leader(group_id group = group_id{1}) const;

  // -- clients ----------------------------------------------------------------

  // A member that is down answers `no_leader`.

  /// Submits a request. Calls `f` exactly once.
  void submit(server_id at, group_id group, request_kind kind, bytes payload,
              timespan time_left, outcome_handler f,
              const read_as::mode& mode = {});

  void transfer(server_id at, group_id group, server_id to, timespan time_left,
                outcome_handler f);

  /// Changes the members. Calls `f` exactly once.
  void change(server_id at, group_id group, raft::change requested,
              bool wait_for_voters, timespan time_left, change_handler f);

  /// Asks for the status of a group. Calls `f` once, or never if the member
  /// crashes.
  /// @param connections Whether to include `symptoms::connections`.
  void ask_status(server_id at, group_id group, status_handler f,
                  bool connections = false);

  /// Asks a member to take a snapshot.
  void snapshot(server_id at, group_id group, timespan time_left,
                outcome_handler f);

  /// Stops one group of a member, and calls `f` afterwards unless the member
  /// crashes first. Only the next start of the member starts the group again.
  void stop(server_id at, group_id group, timespan time_left, action f);

  size_t open_requests() const;

  /// Whether the group has ended at this member because the member was removed.
  bool has_ended(server_id id, group_id group = group_id{1}) const;

  // -- time -------------------------------------------------------------------

  time_point now() const {
    return now_;
  }

  /// The present date. That of the members, and so the time of their entries,
  /// differs by their offsets, drift and jumps.
  wall_time wall_clock() const;

  /// The date that a member sees; `wall_clock` if it is down.
  wall_time wall_clock_of(server_id id) const;

  /// Calls `f` at this time. Like actors, it sees virtual time in `std::chrono`.
  void at(time_point when, action f);

  /// Calls `f` after this many more messages were handled.
  void after(uint64_t messages, action f);

  /// Handles one message. If there is none, advances time to the next event.
  /// @returns `false` if nothing happens before `until`.
  bool step(time_point until);

  void run_for(timespan duration);

  /// Runs until the condition holds, at most for `limit`.
  /// @returns Whether the condition holds.
  bool run_until(const std::function<bool()>& condition, timespan limit);

  /// Handles all messages without advancing time.
  void settle();

  /// Advances the clock of one member to its next timer, fires the timer, and
  /// handles all messages. The time of the simulation stands still.
  /// @returns How far the clock was advanced; `nullopt` if no timer was set.
  std::optional<timespan> fire_timer_of(server_id id);

  /// Advances the clock of one member and fires the timers that are due.
  void advance_clock_of(server_id id, timespan by);

  // -- observation ------------------------------------------------------------

  /// Reports an event to `cluster_settings::events`.
  void tell(run_event::content event);

  random_source& rng() {
    return rng_;
  }

  invariants& rules() {
    return rules_;
  }

  /// Counts the bytes that leaders sent, and those that they sent repeatedly.
  const class sent_once& traffic() const;

  /// A hash of the run so far. Equal runs have equal hashes.
  uint64_t trace_hash() const {
    return hash_;
  }

  uint64_t messages_handled() const {
    return steps_;
  }

private:
  friend class sim_catalog;

  struct member {
    member(server_id id, incarnation_t incarnation) : disk(id, incarnation) {
      // nop
    }

    sim_disk disk;
    drifting_clock clock;
    timespan date_lag{};
    std::unique_ptr<sim_process> process;
    bool joins = false;
    bool by_majority = false;
    std::shared_ptr<const node_settings> of_node;
    /// The addresses that it is started with; empty: those of all members.
    std::vector<std::string> addresses;
    uint64_t moves = 0;
    std::optional<settings> own_settings;
    std::optional<tls_mode> own_tls;
    std::optional<sim_release> own_release;
    /// The number of starts, and whether `shut_down` was called since the last
    /// one.
    uint64_t starts = 0;
    bool shuts_down = false;
    /// Groups from which it was removed, as reported since its last start.
    std::set<group_id> ended;
    /// Groups for which `stop` was called since its last start.
    std::set<group_id> stopped;
    bool paused = false;
    bool failed = false;
    /// The end of the present disk operation.
    std::optional<time_point> disk_busy_until;
    bool disk_awake = false;
    timespan disk_slower_by{};
    /// The part of `sim_disk::bytes_written` for which the disk took its time.
    uint64_t disk_bytes_done = 0;
    std::map<group_id, group_event> views;
  };

  struct request {
    server_id at;
    group_id group;
    /// `nullopt` if this is neither a command nor a query.
    std::optional<request_kind> kind{};
    /// For linearizable reads, the last acknowledged entry when the read began.
    /// For local reads, the last entry that the member had applied.
    index_t must_see{};
    outcome_handler on_outcome{};
    status_handler on_status{};
    /// The command; empty for other requests.
    bytes payload{};
  };

  // -- sim_cluster.cpp --------------------------------------------------------

  void on_outcome(server_id member, const outcome& result) override;
  void on_status(server_id member, const status_report& report) override;
  void on_event(server_id member, group_id group,
                const group_event& event) override;
  void on_changed(server_id member, const members_changed& result) override;
  void on_removed(server_id member, group_id group) override;
  void on_stopped(server_id member, group_id group) override;
  void on_applied(server_id member, group_id group, const entry_info& entry,
                  bytes_view command) override;
  void on_answered(server_id member, group_id group, index_t index,
                   bytes_view answer) override;
  void on_outbox(server_id member, group_id group, index_t index,
                 uint32_t checksum) override;
  void on_thrown(server_id member, group_id group, index_t index,
                 const std::string& error) override;
  void on_clock_asked(server_id member, group_id group) override;
  void on_kept(server_id member, group_id group, index_t last) override;
  void on_queried(server_id member, group_id group,
                  const observed_query& query) override;
  void on_loaded(server_id member, group_id group) override;
  void on_fatal(server_id member, const failure& why) override;
  void on_sent(uint64_t number, uint64_t connection, server_id to,
               const envelope& msg) override;
  void on_arrived(uint64_t number) override;
  void on_lost(uint64_t number) override;
  void on_link_changed(const link_changed& event) override;

  configuration_ptr voters_from(const std::set<server_id>& ids) const;
  void form_directories();
  sim_process& process(server_id id);
  bool refuses(server_id member, request_id id);
  void lose_requests(server_id at);
  void lose_changes(server_id at);
  term_t stored_term(server_id member, group_id group);
  request_id add_request(request pending, std::string text);
  member& make_member(server_id id);

  // -- sim_cluster_time.cpp ---------------------------------------------------

  bool is_active(const member& x) const;
  bool handle_message();
  bool advance(time_point until);
  std::optional<time_point> next_event() const;
  void go_to(time_point when);
  void fire_due(member& x);
  void look_at_disk(server_id id, uint64_t operations_before);
  void after_step(server_id id);
  void call_back(action f);
  template <class Key>
  void act(std::multimap<Key, action>& from, Key now);
  void check();
  void mix(uint64_t x);

  cluster_settings cfg_;
  random_source rng_;
  time_point now_;
  invariants rules_;
  std::unique_ptr<sent_once> traffic_;
  /// Null until a member needs one.
  std::unique_ptr<sim_certificates> certificates_;
  sim_network net_;
  std::map<server_id, member> members_;
  std::multimap<time_point, action> actions_;
  /// By the value of `steps_` at which they are due.
  std::multimap<uint64_t, action> steps_to_act_at_;
  std::map<request_id, request> requests_;
  std::map<request_id, std::pair<server_id, change_handler>> changes_;
  std::map<std::pair<server_id, group_id>, action> stopping_;
  request_id last_request_;
  uint64_t hash_ = 14695981039346656037u;
  uint64_t steps_ = 0;
  bool is_in_actor_ = false;
};

} // namespace caf::raft::testing
