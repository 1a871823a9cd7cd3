#pragma once

#include "caf/raft/error.hpp"
#include "caf/raft/group.hpp"
#include "caf/raft/log.hpp"
#include "caf/raft/node_address.hpp"
#include "caf/raft/settings.hpp"
#include "caf/raft/state_machine.hpp"
#include "caf/raft/tls.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace caf::raft {

/// Prepares the configuration of an actor system that will host a node: loads
/// the middleman and sets the scheduler as docs/settings.md recommends. Call it
/// before you create the actor system and, with CAF 1.x, any other one.
void configure(actor_system_config& cfg);

/// The identity, the addresses and the storage of a node.
struct node_settings {
  /// The id of this member: N for the N-th address in `members`.
  server_id id{1};
  /// The Raft addresses (`HOST:PORT`) of the initial members, in order of their
  /// ids. A cluster of one member may use port 0: any free one.
  std::vector<std::string> members{"127.0.0.1:9021"};
  /// Where to accept connections from peers, if not at this member's address in
  /// `members`.
  std::string listen{};
  /// The directory for durable state, created if it does not exist. Only one
  /// process may use it at a time.
  std::string data_dir = "raft-1";
  /// Join a running cluster instead of bootstrapping one. The member may be
  /// added to the cluster before or after it starts. `members` then lists every
  /// address ever used, up to this member's own; some of them may be gone, or
  /// be replaced by this member's own. Ignored once the directory belongs to a
  /// cluster.
  bool join = false;
  /// How long member 1 listens at its first start before it bootstraps the
  /// cluster: if it has only lost its directory, members that know it connect
  /// in this time. Unless its address is a loopback one, 2 s are added, the
  /// time of one connection attempt. Use zero only if no other member can know
  /// this one.
  timespan bootstrap_wait = usual_bootstrap_wait;
  /// If set, a directory or a peer of another cluster is refused.
  cluster_id cluster{};
  /// Disk space that is reserved ahead of need, in bytes.
  size_t reserve_bytes = 64 << 20;
  /// The size of the journal, which takes the newest writes, in bytes. At least
  /// 256 KiB; zero means no journal.
  size_t journal_bytes = 16 << 20;
  /// The largest size of the log, in bytes of address space.
  size_t map_bytes = size_t{64} << 30;
  /// How many groups the directory can hold, including those that are not
  /// running. Only a guard against mistakes: a higher limit costs nothing.
  unsigned max_groups = 1'000'000;
  /// The seed of all random choices. Zero means a random seed.
  uint64_t seed = 0;
  log_sink log{};
  /// Used instead of `log` if set: also tells which group a line is about.
  log_line_sink log_lines{};
  /// Called when this process must not continue: the content of its disk is
  /// unknown (a failed sync, a damaged log), or the state of its state machine
  /// is (`apply` threw). The reason was logged before, or written to stderr if
  /// there is no log. Must not return. By default, ends the process with a
  /// failure.
  std::function<void(const failure&)> on_fatal{};
  /// Called when other members have removed this one from a group and it has
  /// stopped there. Requests of its clients are answered with `removed` from
  /// then on. Called from a thread of the node, so it must not stop the node.
  std::function<void(group_id)> on_removed{};
  /// The encryption of the connections between members (docs/security.md).
  tls_settings tls{};
  /// Verify all files at the start. If some are damaged, set all aside and get
  /// the data from the other members, provided that these can form a majority
  /// (docs/damage.md). Not for state machines that have a disk of their own.
  bool repair = false;
  /// If set, no space is reserved beyond this size of the log's file, which leaves
  /// the rest of the disk to snapshots. Called often, on the thread of the log.
  std::function<uint64_t()> max_log_bytes{};
  /// The largest size of a snapshot, in bytes of address space.
  size_t snapshot_map_bytes = size_t{64} << 30;
  /// How many threads run the consensus of the groups, and their quick state
  /// machines. Zero means that the I/O thread does.
  unsigned group_threads = 0;
  /// How many threads the state machines share that are not quick. They must not
  /// wait for a group there. Zero means a thread for each of them.
  unsigned machine_threads = 0;
  /// How many leaderships this node transfers in a second, at most, to nodes that
  /// lead fewer groups. Zero turns that off.
  unsigned balance_rate = 50;
};

/// Adds options such as `raft.data-dir` to the configuration of an actor system:
/// for its command line, its configuration file and `set`. docs/settings.md
/// lists them.
/// @param to Gets the values. Must live as long as the configuration.
void add_options(actor_system_config& cfg, node_settings& to);

/// As above, for the settings of a group, such as `raft.election-timeout`.
void add_options(actor_system_config& cfg, settings& to);

/// A function that returns the state machine itself, as opposed to a
/// `node::machine_factory`.
template <class F>
concept returns_typed_machine
  = std::is_class_v<std::invoke_result_t<const F&>> && !std::is_convertible_v<
    std::invoke_result_t<const F&>, std::unique_ptr<state_machine>>;

namespace in_catalog {

/// The handle of a catalog whose groups replicate `Machine` (catalog.hpp). The
/// members of the catalog itself are the nodes that can have groups.
template <class Machine>
using handle_of = handle<
  caf::result<group_info>(create), caf::result<group_of<Machine>>(open),
  caf::result<std::vector<group_info>>(list), caf::result<group_info>(remove),
  caf::result<configuration>(get_members), caf::result<configuration>(change),
  caf::result<status>(get_state)>;

} // namespace in_catalog

namespace detail {

/// Normalizes the addresses and checks the settings as far as possible without
/// the disk.
result_of<done> tidy(node_settings& cfg);

/// Starts a member, and returns a message with its `group_of`.
using group_starter
  = std::function<result_of<caf::message>(in_catalog::group_info)>;

} // namespace detail

/// The part of one process in a cluster: identity, disk, connections, and any
/// number of groups. Call it from one thread; its actors run on their own.
///
/// On the I/O thread and in the `log` function, `start` and `spawn_group` are
/// `rejected`. There and in a state machine, `stop` only says so on stderr.
class node {
public:
  /// Opens the directory, binds the address and starts the actors. If the name
  /// in the address cannot be resolved yet, the address is bound as soon as it
  /// can. Blocks while the directory is checked. The log of a group is checked
  /// after `spawn_group`, by the actors of the group; the first status of the
  /// group arrives when that is done.
  /// @returns One line for the operator if the settings, the directory or the
  ///          address are invalid.
  static result_of<std::unique_ptr<node>> start(actor_system& sys,
                                                node_settings cfg);

  /// Stops everything that is still running. Where `stop` would refuse, returns
  /// at once and lets another thread do it.
  ~node();

  node(const node&) = delete;
  node& operator=(const node&) = delete;

  using machine_factory = std::function<std::unique_ptr<state_machine>()>;

  /// Starts this node's member of a group.
  /// @param make Creates the state machine. Called once, before this function
  ///             returns. The state machine then belongs to one actor.
  /// @returns `invalid_argument` if the settings are invalid, if the group is
  ///          already running, or if the types of the state machine do not fit
  ///          the stored data.
  result_of<group_actor> spawn_group(const machine_factory& make,
                                     settings cfg = settings{},
                                     group_id group = group_id{1});

  /// As above, for a typed state machine. The handle has a message for each of
  /// its commands and queries (group.hpp).
  template <class Machine>
  result_of<group_of<Machine>>
  spawn_group(settings cfg = settings{}, group_id group = group_id{1}) {
    auto make = [] { return std::make_unique<typed_machine<Machine>>(); };
    return spawn_typed<Machine>(make, std::move(cfg), group);
  }

  /// As above, for a typed state machine whose constructor needs arguments.
  /// @param make Returns the state machine. Called once, before this function
  ///             returns.
  template <returns_typed_machine F>
  auto spawn_group(const F& make, settings cfg = settings{},
                   group_id group = group_id{1}) {
    using machine = std::invoke_result_t<const F&>;
    auto make_typed = [&make] {
      return std::make_unique<typed_machine<machine>>(make);
    };
    return spawn_typed<machine>(make_typed, std::move(cfg), group);
  }

  /// Starts this node's part of the catalog: the groups that have names, and come
  /// and go while the nodes run (docs/groups.md). Call it once on every node.
  /// @param make Returns the state machine of a group whenever this node starts a
  ///             member. Called on a thread of the node, one call at a time.
  template <class Machine>
  result_of<in_catalog::handle_of<Machine>> spawn_catalog(
    const in_catalog::options& cfg = {},
    std::function<Machine(const in_catalog::group_info&)> make
    = [](const auto&) { return detail::make_default<Machine>(); }) {
    auto start = [this, cfg, make](auto x) -> result_of<caf::message> {
      auto group = this->spawn_group([&] { return make(x); }, cfg.groups, x.id);
      if (!group)
        return group.error();
      return make_message(*group);
    };
    auto result = start_catalog(cfg, start);
    if (!result)
      return result.error();
    return actor_cast<in_catalog::handle_of<Machine>>(*result);
  }

  /// Begins to transfer all leaderships to other nodes, also later ones, and to take
  /// none; with `false`, ends that. The node remains a member, and still leads groups
  /// that no other member can lead.
  /// @param limit How long to wait until this node leads no group. Not on the I/O
  ///              thread or in a state machine.
  /// @returns Whether the node drains and has reached that in time. The drain goes on
  ///          either way.
  bool drain(bool on, timespan limit = timespan{});

  /// Transfers leadership of all groups, answers accepted requests, stores
  /// queued writes, and closes all connections and the data directory, which
  /// another node may then open. Returns when that is done and the state
  /// machines are destroyed, or after `limit`.
  /// @returns Whether everything was shut down in time.
  bool stop(timespan limit);

  /// The address at which the node accepts peers, or will accept them once its
  /// name can be resolved.
  const std::string& address() const;

private:
  struct impl;

  template <class Machine, class F>
  result_of<group_of<Machine>>
  spawn_typed(const F& make, settings cfg, group_id group) {
    if (!detail::has_known_messages<Machine>())
      return failure{errc::invalid_argument,
                     "CAF does not know all messages of the state machine: use "
                     "CAF_RAFT_REGISTER, or call caf::init_global_meta_objects "
                     "for their type ids before you create an actor system"};
    using fit = detail::fit<Machine>;
    if (fit::uses_time && !cfg.wall_clock)
      cfg.wall_clock = [] { return std::chrono::system_clock::now(); };
    machine_factory make_guarded = [&] {
      auto result = make();
      if constexpr (fit::compiles && !fit::all_constant)
        result->guard_queries(warn(
          group, "a query of the state machine of group {} is not const. If it "
                 "changes the state, as operator[] of a map does, the members "
                 "can differ. Declare it as `query(const T&) const`"));
      return result;
    };
    detail::session_options options{.request_timeout = cfg.request_timeout};
    auto member = spawn_group(make_guarded, std::move(cfg), group);
    if (!member)
      return member.error();
    // A warning of the compiler would be hidden, since it comes from an installed
    // header; at the call of an application it would end builds with -Werror.
    if constexpr (detail::grows_silently<Machine>)
      warn(group, "the state machine of group {} has no snapshots, so its log "
                  "grows without limit. List its "
                  "state in a friend `fields`, or set `static constexpr bool "
                  "snapshots = false` if this is intended");
    auto result = typed_group<Machine>(*member, options);
    note_handle(group, result.id());
    return result;
  }

  result_of<actor> start_catalog(const in_catalog::options& cfg,
                                 const detail::group_starter& start);

  void note_handle(group_id group, actor_id handle);

  /// Logs a problem, with the id of the group in place of `{}`.
  /// @returns The log of the group.
  logger warn(group_id group, const char* problem) const;

  node() = default;

  /// Shared with the actor of the catalog.
  std::shared_ptr<impl> impl_;
};

} // namespace caf::raft
