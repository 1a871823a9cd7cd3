#pragma once

#include "caf/raft/cluster/admission.hpp"
#include "caf/raft/cluster/bootstrap_guard.hpp"
#include "caf/raft/cluster/cluster_bootstrap.hpp"
#include "caf/raft/cluster/founding.hpp"
#include "caf/raft/cluster/id_search.hpp"
#include "caf/raft/cluster/repeat_filter.hpp"
#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/log.hpp"
#include "caf/raft/net/transport.hpp"
#include "caf/raft/node/node_peers.hpp"
#include "caf/raft/server/log_condition.hpp"
#include "caf/raft/time.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <vector>

namespace caf::raft {

/// How often a member without a cluster introduces itself to its peers.
inline constexpr timespan introduction_interval = std::chrono::seconds(1);

/// The arguments of a node actor.
struct node_setup {
  // The identity that the data directory stores; see storage::identity.
  server_id id;
  incarnation_t incarnation;
  /// Zero while the member belongs to no cluster.
  cluster_id cluster;
  /// The initial configuration; null while the member belongs to no cluster.
  configuration_ptr initial;
  /// Addresses of the initial members, in order of their ids.
  std::vector<std::string> initial_members;
  /// The address at which other nodes reach this one.
  std::string address;
  /// Whether a member without a cluster joins a running one instead of
  /// bootstrapping a new one.
  bool join = false;
  /// How long the member listens for members of a running cluster that know it,
  /// before it helps to found a new cluster.
  timespan bootstrap_wait{};
  /// Whether other nodes can connect from the start. If not, `listening` tells
  /// when they can.
  bool is_listening = true;
  /// The only cluster that this member may join; zero: any.
  cluster_id expected_cluster;
  log_actor disk;
  /// That of `disk`.
  std::shared_ptr<log_condition> condition = std::make_shared<log_condition>();
  std::shared_ptr<transport> net;
  logger say;
  uint64_t seed = 0;
  /// Where the peer actors run.
  placement place = placement::io_thread;
  /// As in `node_settings`.
  unsigned balance_rate = 0;
  bool bootstrap_by_majority = false;
  /// If set, gets each hello that is refused because it is from another cluster.
  std::function<void(const hello&)> on_foreign{};
  /// What the data directory stores about the founding of the cluster.
  founding_record promises{};
  snapshotter_actor snapshotter{};
  // As in `node_settings`.
  std::shared_ptr<const in_machine::restored_state> restored{};
  std::function<void(server_id)> on_other_id{};
  /// All addresses that a joining member was given, except its own.
  std::set<std::string> joins_with{};
  std::map<std::string, std::string> option_names{};
  /// What the directory has noted of its only group. It stands in for `known_` in the hellos
  /// until a log has been read: a replaced directory is recognized only by its hello.
  members_by_group noted{};
};

/// One per node: keeps its identity and its peers, decides which connections to
/// admit, and routes the messages of each group to its server. Brings a member
/// without a cluster into one.
class node_state {
public:
  using handle = node_actor;
  static constexpr const char* name = "raft.node";

  node_state(scheduled_actor* self, node_setup env);

  void on(const hello_received& msg);
  void on(const incoming_closed& msg);
  void on(const peer_link_changed& msg);
  void on(const peer_clock_changed& msg);
  void on(const raft::add_group& msg);
  void on(const remove_group& msg);
  void on(const drop_group& msg);
  void on(const configuration_known& msg);
  void on(const report_connections& msg);
  void on(stop);
  void on(const node_message_received& msg);
  void on(const cluster_bootstrapped& msg);
  void on(founding_stored);
  void on(listening);
  void on(node_heartbeat_due);
  void on(const leadership_known& msg);
  void on(const drain_node& msg);
  void on(const use_relay& msg);
  void on(wake msg);

private:
  // -- connections and groups (node_actor.cpp) --------------------------------

  void admit(const hello_received& msg);
  void close_replaced();
  bool reaches_stranger(server_id id, const placed_configuration& judge) const;
  std::set<server_id> inbound_ids() const;
  void refuse(const hello_received& msg, const refusal& error);
  void say_link(const peer_link_changed& msg, bool lost);
  void forget_members(group_id group);
  void count_members(const known_members& known, int step);
  void keep_peers();
  void tell_peers();
  void tell_links();
  void tell_relay();

  template <class T>
  void tell_servers(const T& msg) {
    for (auto& [group, server] : routes_->servers)
      post(self_, server, msg);
  }

  // -- node heartbeats and balance (node_heartbeats.cpp) ----------------------

  void announce_node_heartbeats();
  void on_node_heartbeat(const node_message_received& msg);
  void give_away_leaderships(time_point time);

  // -- bootstrap (node_bootstrap.cpp) -----------------------------------------

  /// @param theirs The cluster in the sender's hello.
  void on(cluster_id theirs, const introduce& msg);
  void on(cluster_id theirs, const introduction_answer& msg);
  void on(cluster_id theirs, const bootstrapped& msg);

  void begin_bootstrap();
  bool knows_only_address() const;
  void hear_member(const hello& sender);
  void hear_stranger(const incoming_closed& msg);
  void hear_link(const peer_link_changed& msg);
  void hear_gone(const hello& sender);

  /// @returns Whether to close the connection without a refusal, since our id is only a guess.
  bool hear_refused(const hello& sender, const refusal& error);

  /// Whether we may join this cluster as far as its first state is concerned.
  bool has_our_state(cluster_id cluster) const;

  void introduce_ourselves(const member_identity& to);
  void introduce_to_all();
  void report_unformed(server_id id);
  void send_initial_configuration(const member_identity& to);
  void bootstrap_when_due();
  void bootstrap(cluster_id cluster, const configuration& initial);
  void say_for_whom_we_wait();
  std::string waiting_for() const;
  std::string reason_to_wait() const;

  // -- identity (node_actor.cpp) ----------------------------------------------

  bool is_formed() const {
    return env_.initial != nullptr;
  }

  member_identity self_id() const {
    return {env_.id, env_.incarnation};
  }

  /// Returns whether this node and the sender belong to the same cluster.
  bool is_ours(const hello& sender) const {
    return is_formed() && sender.cluster == env_.cluster;
  }

  hello me() const;

  /// Whether some group has, or had, this node among its members.
  bool is_known() const;

  /// The id and the address, for the log.
  std::string describe(server_id id) const;

  /// Logs a line unless `filter_` holds it back as a repetition.
  /// @param matter What the line is about; see `repeat_filter::passes`.
  void say(log_level level, const std::string& matter, const std::string& line);

  /// An incoming connection that was admitted.
  struct inbound {
    hello sender;
    incoming_connection_actor connection;
    /// Whether its address was dialled again, which is done once: it may be wrong.
    bool was_sought = false;
  };

  scheduled_actor* self_;
  node_setup env_;
  std::mt19937_64 rng_;
  repeat_filter filter_;
  node_peers peers_;
  std::vector<inbound> inbound_;
  uint64_t last_inbound_number_ = 0;
  /// The servers of the groups.
  std::shared_ptr<route_table> routes_ = std::make_shared<route_table>();
  members_by_group known_;
  /// How often `known_` has each member with each address.
  std::map<std::pair<server_id, std::string>, int> listed_;
  /// How many groups have a newer configuration than their initial one.
  int changed_groups_ = 0;
  /// The members that came with an initial configuration that does not name
  /// this node. Their addresses are used until a group has a newer
  /// configuration.
  configuration_ptr taken_in_by_;
  /// The connected peers, as last reported to the servers.
  std::set<server_id> connected_;
  node_heartbeat_watch node_heartbeats_;
  /// The newest change for each node, for groups that start later.
  std::map<server_id, node_heartbeat_changed> told_node_heartbeats_;
  /// Set when the second group starts, or a drain.
  bool sends_node_heartbeats_ = false;
  /// The date at which the steady clock was zero. It changes if the date is set.
  wall_time clock_origin_{};
  /// The groups that this node leads, by their roles.
  std::map<role_actor, core::succession> led_;
  time_point next_balance_{};
  bool drains_ = false;
  std::vector<std::function<void()>> when_drained_;
  /// None without a catalog.
  decltype(use_relay::relay) relay_;
  std::string told_waiting_for_;
  // Set while this node has no cluster.
  std::optional<cluster_bootstrap> bootstrap_;
  std::optional<bootstrap_guard> guard_;
  /// Set while it may help to found one, too.
  std::optional<founding> founding_;
  /// Set while its id is a guess, too.
  std::optional<id_search> id_search_;
  /// The cluster that has answered at an address of `joins_with`, which it may spell otherwise.
  cluster_id listed_cluster_;
  /// The entry of the restored state that has yet to be stored.
  std::optional<entry_id> first_entry_;
  time_point next_introduction_;
  /// Whether the log actor was asked to store the initial configuration.
  bool bootstrapping_ = false;
  uint64_t timer_ = 0;
};

} // namespace caf::raft
