#pragma once

#include "kvnode/service/login_queue.hpp"
#include "kvnode/service/passwords.hpp"
#include "kvnode/store/change_source.hpp"
#include "kvnode/store/login_settings.hpp"
#include "kvnode/text.hpp"
#include "kvnode/watch/watch_counts.hpp"

#include <caf/raft/admin/reporter.hpp>
#include <caf/raft/http/tokens.hpp>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

namespace kvnode {

class backup_service;
class capacity_watch;
class comparison_table;
class kv_content;

/// The member that serves the calls of both APIs. Shared by all threads.
struct server_facts final : user_source {
  raft::server_id member{};
  std::atomic<uint64_t> cluster = 0;
  std::atomic<uint64_t> term = 0;
  std::atomic<bool> has_leader = false;
  /// As in `group_news`.
  std::atomic<bool> is_leader_unreachable = false;
  /// As in `group_news`.
  std::atomic<bool> has_caught_up = false;
  /// A request has seen the same, perhaps a moment before the store's jobs.
  mutable std::atomic<bool> has_passed_barrier = false;
  /// As in `group_news`.
  std::atomic<bool> stands_still = false;
  /// Set by `note_client`, and cleared by the store's jobs.
  mutable std::atomic<bool> has_clients = false;
  std::atomic<bool> awaits_lease_ages = false;
  /// May be null.
  std::shared_ptr<const token_file> tokens{};
  /// How often a quiet watch with `progress_notify` is told its revision.
  raft::timespan progress_interval = std::chrono::seconds(5);
  /// The history of this member's store. Null: it has none.
  std::shared_ptr<const change_source> changes{};
  /// This member's record, which the store may not have yet. No name: unknown.
  std::string name{};
  std::string client_urls{};
  /// The largest value that a put may have, in bytes.
  size_t max_value = 1 << 20;
  /// Null: there are no backups.
  backup_service* backups = nullptr;
  /// Null: the store is never full.
  std::shared_ptr<const capacity_watch> capacity{};
  /// Null: this member compares no states.
  std::shared_ptr<const comparison_table> comparisons{};
  /// Null: its space cannot be freed.
  std::shared_ptr<kv_content> content{};
  /// Returns the body of the answer to `POST /support`; null: there is none.
  std::function<std::string()> support{};
  /// Those of `/health`. They outlive the HTTP server.
  std::span<const reporter> reporters{};
  /// The open calls of gRPC's Health/Watch.
  mutable std::atomic<size_t> health_watches = 0;
  /// The large messages that wait until this member knows the sessions of their senders, in bytes.
  mutable std::atomic<size_t> held_for_strangers = 0;
  /// The most that the requests under way copy on the disk, in bytes. Requests share this counter.
  std::shared_ptr<std::atomic<uint64_t>> copied_bytes
    = std::make_shared<std::atomic<uint64_t>>();
  std::shared_ptr<watch_counts> watches = std::make_shared<watch_counts>();
  /// Replaces `max_transaction_parts`.
  uint32_t max_parts = max_transaction_parts;
  /// For the URLs in the list of members.
  bool peers_use_tls = false;
  /// A path that is no route names a key.
  bool has_bare_keys = true;

  login_settings logins{};
  mutable login_queue hashes{places_for_hashes()};
  /// Users were enabled before this start. The store knows that only when it has caught up.
  bool had_users = false;
  std::function<raft::wall_time()> wall_clock = std::chrono::system_clock::now;

  bool has_users() const override {
    return (had_users && !knows_users()) || (changes && changes->needs_users());
  }

  search_result find_user(std::string_view token,
                          std::string_view certified_name) const override;

  /// Counts a request for the session of a token, if it has one.
  /// @returns False if that session has ended.
  bool use_session(const token_entry* token) const;

  /// Otherwise everyone may do everything.
  bool needs_token() const {
    return tokens || has_users();
  }

  /// Makes the member find out whether it stands still.
  void note_client() const {
    // Writing it for each request would slow down the other threads.
    if (!has_clients.load(std::memory_order_relaxed))
      has_clients = true;
  }

  /// Until then, its copy may lack the users, or have rights that were revoked long ago.
  bool knows_users() const {
    return has_caught_up || has_passed_barrier;
  }

  /// Whether this member has reason to think that it has missed changes of the users. It
  /// then tells no client that its credentials are wrong or missing.
  bool doubts_users() const {
    return !knows_users() || !has_leader;
  }

  /// Whether this member can tell the rights of a client. Those of a token from the file do
  /// not depend on the users.
  /// @param token Null if the client has needed none so far.
  bool can_judge(const token_entry* token) const {
    return knows_users() || (token != nullptr && token->user == 0);
  }

  /// Whether a token is that of a user, but users have been disabled and nothing else keeps
  /// clients out. Its open calls go on as anybody's.
  bool is_needless(const token_entry* token) const {
    return token != nullptr && token->user != 0 && !needs_token();
  }

  /// Returns the time as `user_table` counts it.
  uint64_t seconds() const {
    return static_cast<uint64_t>(wall_clock().time_since_epoch()
                                 / std::chrono::seconds(1));
  }

  /// Before this is true, only short forms may be sent to the group: a member of an
  /// older release would stop at another entry.
  bool has_history() const {
    return changes != nullptr && changes->present().has_history;
  }

  /// Whether the state of this member differs from that of the majority.
  bool has_diverged() const;

  /// Whether the states of the members differ, and nobody knows which is right.
  bool are_states_split() const;

  /// Returns why this member needs all data anew; empty if it does not.
  std::string_view corruption() const;

  /// As `reporter::health`.
  void check_health(std::optional<ailment>& verdict) const;
};

constexpr std::string_view diverged_text
  = "the state of this member differs from that of the majority";

} // namespace kvnode
