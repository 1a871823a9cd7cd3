#pragma once

#include "caf/raft/detail/bindings.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/log.hpp"
#include "caf/raft/settings.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/tls.hpp"
#include "caf/raft/types.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace caf::raft {

/// The longest time for each round trip of a handshake between nodes: that of TCP, that of TLS,
/// and the hello with its answer. The side that accepts waits for only one.
inline constexpr timespan handshake_timeout = std::chrono::seconds(2);

namespace in_machine {

struct restored_state;

} // namespace in_machine

/// The identity, the addresses and the storage of a node.
struct node_settings {
  /// The id of this member: N for the N-th address in `members`.
  server_id id{1};
  /// The Raft addresses (`HOST:PORT`) of the initial members, in order of their
  /// ids. A cluster of one member may use port 0: any free one.
  std::vector<std::string> members{"127.0.0.1:9021"};
  /// Where to accept connections from peers, if not at this member's address in
  /// `members`. Numeric addresses may follow, after commas.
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
  /// How long a member listens at its first start before it helps to found the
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
  /// The seed of random choices, such as timeouts. Zero means a random seed. The ids of
  /// directories, clusters and requests are always random.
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
  /// The encryption of the connections between members (docs/operate/security.md).
  tls_settings tls{};
  /// Verify all files at the start. If some are damaged, set all aside and get
  /// the data from the other members, provided that these can form a majority
  /// (docs/operate/damage.md). A state machine with a database of its own must keep that
  /// below `machine-state/` in the data directory.
  bool repair = false;
  /// If set, no space is reserved beyond this size of the log's file, which leaves
  /// the rest of the disk to snapshots. Only a follower that has nothing left to compact
  /// reserves more, up to twice as much. Called often, on the thread of the log.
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
  /// Whether any majority of the initial members may bootstrap the cluster. A majority
  /// that loses its directories while the others are away then begins a second one.
  bool bootstrap_by_majority = false;
  /// If set, a new cluster begins with this state (restored_state.hpp), and the member joins
  /// no cluster that began with another one.
  std::shared_ptr<const in_machine::restored_state> restored{};
  /// For a member that knows only its address, so that `id` is a guess. Called while it
  /// belongs to no cluster, if a running one expects another id at its address. Start the
  /// node again with that id and `join`. Called on the I/O thread.
  std::function<void(server_id)> on_other_id{};
  /// Messages about the list of members name kvnode's options `--cluster`, `--id` and
  /// `--join`. This maps them to what the users of your program type instead.
  std::map<std::string, std::string> option_names{};
  /// With `join`: addresses of members whose ids are unknown, so that `members` cannot have
  /// them. The member joins only a cluster that knows an address from either list.
  std::vector<std::string> other_members{};

  CAF_RAFT_ALL_MEMBERS(id, members, listen, data_dir, join, bootstrap_wait,
                       cluster, reserve_bytes, journal_bytes, map_bytes,
                       max_groups, seed, log, log_lines, on_fatal, on_removed,
                       tls, repair, max_log_bytes, snapshot_map_bytes,
                       group_threads, machine_threads, balance_rate,
                       bootstrap_by_majority, restored, on_other_id,
                       option_names, other_members)
};

namespace detail {

/// Normalizes the addresses and checks the settings as far as possible without
/// the disk.
result_of<done> tidy(node_settings& cfg);

} // namespace detail

} // namespace caf::raft

CAF_RAFT_BOUND_MEMBERS(caf::raft::node_settings, 23)
