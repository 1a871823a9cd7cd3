#pragma once

#include "caf/raft/node.hpp"
#include "caf/raft/node/node_runtime.hpp"
#include "caf/raft/running_groups.hpp"
#include "caf/raft/support/countdown.hpp"
#include "caf/raft/support/repeated_task.hpp"
#include "caf/raft/support/shown_certificates.hpp"
#include "caf/raft/support/tls_context.hpp"

#include <map>
#include <mutex>
#include <optional>
#include <set>

namespace caf::raft {

/// The state of a `node`, which the actor of its catalog shares.
struct node::impl {
  /// Passes the members of other clusters from the I/O thread to the application.
  class foreign_members {
  public:
    void add(const hello& x) {
      constexpr size_t limit = 128;
      std::lock_guard guard{mutex_};
      std::erase_if(all_, [&](auto& known) {
        return known.id == x.id && known.cluster == x.cluster;
      });
      if (all_.size() == limit)
        all_.erase(all_.begin());
      all_.push_back({x.id, x.cluster, x.newest_configuration == index_t{}});
    }

    std::vector<foreign_member> take() {
      std::lock_guard guard{mutex_};
      return std::exchange(all_, {});
    }

  private:
    std::mutex mutex_;
    std::vector<foreign_member> all_;
  };

  actor_system& sys;
  node_settings cfg;
  logger say;
  std::string address{};
  /// Guards the members below, which the actor of the catalog uses, too. Recursive, since
  /// the factory of `spawn_group` runs under it, and may call the node.
  std::recursive_mutex mutex{};
  /// Whether the `node` is destroyed or stopped.
  bool has_ended = false;
  std::optional<node_runtime> parts{};
  std::map<group_id, server_actor> groups{};
  /// The typed handles of state machines that have a thread of their own.
  std::map<group_id, std::shared_ptr<detail::handle_id>> handles{};
  /// Groups that the data directory contains, or will contain.
  std::set<group_id> stored_groups{};
  /// For each description of types, the group that was last started with it.
  std::map<std::string, group_id> newest_with_types{};
  /// See `watch_files`.
  std::optional<repeated_task> file_task{};
  /// Counts down when all state machines are destroyed, and when the ports and
  /// the data directory are closed: another node may open them then.
  std::shared_ptr<countdown> closed = std::make_shared<countdown>();
  /// Counts what the catalog holds of `in_catalog::host::enter`.
  std::shared_ptr<countdown> calls = std::make_shared<countdown>();
  std::shared_ptr<foreign_members> foreign
    = std::make_shared<foreign_members>();
  std::shared_ptr<shown_certificates> certificates
    = std::make_shared<shown_certificates>();
  /// Has a lock of its own, which is never held for long.
  std::shared_ptr<running_groups> running = std::make_shared<running_groups>();

  /// Opens the certificate and the directory, and starts the actors.
  result_of<done> start();

  /// See `node::stop`.
  bool stop(timespan limit);

  /// Checks that this node can run another group with this id.
  result_of<done> check_group_id(group_id group, bool is_in_catalog) const;

  void warn_of_large_commands(size_t max_bytes, group_id group) const;

  /// For `in_catalog::host`.
  void forget(group_id group, bool keeps_data);
  std::shared_ptr<void> enter_application();

  /// Wraps an object so that `closed` counts down when its last user releases it.
  template <class T>
  std::shared_ptr<T> watch_closing(std::shared_ptr<T> x) const {
    closed->expect_another();
    return {x.get(), [x, left = closed](T*) mutable {
              x = nullptr;
              left->report();
            }};
  }

private:
  /// Spawns the actors of the node, and binds its address.
  result_of<done> run(std::shared_ptr<storage::log_store> store,
                      std::shared_ptr<storage::snapshot_store> snapshots,
                      const std::shared_ptr<tls_context>& certificate);

  /// Keeps the certificate up to date, if there is one, and the data directory complete.
  void watch_files(const std::shared_ptr<tls_context>& certificate);
};

} // namespace caf::raft
