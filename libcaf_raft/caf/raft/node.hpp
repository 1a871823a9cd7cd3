#pragma once

#include "caf/raft/catalog_handle.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/group.hpp"
#include "caf/raft/log.hpp"
#include "caf/raft/node_address.hpp"
#include "caf/raft/node_settings.hpp"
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
/// the middleman and sets the scheduler as docs/library/configuring.md recommends.
/// Call it before you create the actor system and, with CAF 1.x, any other one.
void configure(actor_system_config& cfg);

/// Adds options such as `raft.data-dir` to the configuration of an actor system:
/// for its command line, its configuration file and `set`. docs/reference/settings.md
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

namespace detail {

/// What the catalog adds to the start of a member.
struct catalog_start;

struct reported_certificate;

} // namespace detail

class running_groups;

/// A member of another cluster that has tried to connect to a node.
struct foreign_member {
  server_id id;
  cluster_id cluster;
  /// It knows only the initial configuration, as a node does before it runs a group.
  bool is_initial = false;
};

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
    auto make = [] {
      return std::unique_ptr<state_machine>{new typed_machine<Machine>};
    };
    return spawn_typed<Machine>(make, cfg, group);
  }

  /// As above, for a typed state machine whose constructor needs arguments.
  /// @param make Returns the state machine. Called once, before this function
  ///             returns.
  template <returns_typed_machine F>
  auto spawn_group(const F& make, settings cfg = settings{},
                   group_id group = group_id{1}) {
    using machine = std::invoke_result_t<const F&>;
    auto make_typed = [&make] {
      return std::unique_ptr<state_machine>{new typed_machine<machine>(make)};
    };
    return spawn_typed<machine>(make_typed, cfg, group);
  }

  /// Starts this node's part of the catalog: the groups that have names, and come
  /// and go while the nodes run (docs/library/groups.md). Call it once on every node.
  /// @param make Returns the state machine of a group whenever this node starts a
  ///             member. Called on a thread of the node, one call at a time.
  template <class Machine>
  result_of<in_catalog::handle_of<Machine>> spawn_catalog(
    const in_catalog::options& cfg = {},
    // NOLINTNEXTLINE(performance-unnecessary-value-param): a released signature
    std::function<Machine(const in_catalog::group_info&)> make
    = [](const auto&) { return detail::make_default<Machine>(); }) {
    auto result = start_catalog(cfg, detail::catalog_factory_of(make),
                                facts_of<Machine>(),
                                detail::catalog_types_of<Machine>());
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
  ///          either way. Without a limit, the result says nothing.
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

  /// Returns the list of the groups that run on this node (running_groups.hpp), which
  /// follows their starts and ends.
  std::shared_ptr<const running_groups> groups() const;

  actor_system& system() const;

  /// The settings with which the node has started.
  const node_settings& config() const;

  /// Writes to the log of the node.
  logger log() const;

  /// Lets the status of all members speak of this certificate, too, such as one for
  /// clients. `admin::serve` does that for its own.
  void report_certificate(const detail::reported_certificate& x);

  /// Returns who was refused as a member of another cluster since the last call. Such
  /// a member tries again every second.
  std::vector<foreign_member> take_foreign_members();

private:
  struct impl;

  /// What `spawn_typed` needs to know of a state machine.
  struct machine_facts {
    bool has_known_messages;
    bool uses_time;
    bool grows_silently;
    detail::machine_requests requests;
    /// Null unless it has queries that are not const.
    void (*guard_queries)(state_machine&, const logger&) = nullptr;
  };

  template <class Machine>
  static machine_facts facts_of() {
    using fit = detail::fit<Machine>;
    machine_facts facts{detail::has_known_messages<Machine>(), fit::uses_time,
                        detail::grows_silently<Machine>,
                        detail::requests_of<Machine>()};
    if constexpr (fit::compiles && !fit::all_constant)
      facts.guard_queries = [](state_machine& x, const logger& say) {
        static_cast<typed_machine<Machine>&>(x).guard_queries(say);
      };
    return facts;
  }

  /// @param make Returns a `typed_machine<Machine>`.
  template <class Machine>
  result_of<group_of<Machine>>
  spawn_typed(const machine_factory& make, settings& cfg, group_id group) {
    actor front;
    if (auto ok = spawn_with_front(make, cfg, group, nullptr,
                                   facts_of<Machine>(), front);
        !ok)
      return ok.error();
    return actor_cast<group_of<Machine>>(std::move(front));
  }

  // In these functions, `from` is null unless the catalog starts the member.

  result_of<done> spawn_with_front(const machine_factory& make, settings& cfg,
                                   group_id group, detail::catalog_start* from,
                                   const machine_facts& facts, actor& front);

  result_of<group_actor> spawn_member(const machine_factory& make, settings cfg,
                                      group_id group,
                                      detail::catalog_start* from);

  result_of<actor> start_catalog(const in_catalog::options& cfg,
                                 const detail::catalog_factory& make,
                                 const machine_facts& facts,
                                 const detail::catalog_types& types);

  /// Logs a problem, with the id of the group in place of `{}`.
  /// @returns The log of the group.
  logger warn(group_id group, const char* problem) const;

  node() = default;

  /// Shared with the actor of the catalog.
  std::shared_ptr<impl> impl_;
};

} // namespace caf::raft
