#pragma once

#include "kvnode/store/key_rights.hpp"
#include "kvnode/store/login_settings.hpp"

#include <atomic>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>

namespace kvnode {

class lease_table;

/// The user that has to exist, and the role that may do everything.
constexpr std::string_view root_name = "root";

struct user_identity {
  std::string name;
  /// The entry that has set its password. Tells it from earlier users of this name.
  raft::index_t since;
  bool is_root = false;
};

/// The users, roles and sessions of a store (docs/store/users.md). Only the store's thread
/// changes them, and any thread may read them.
class user_table {
public:
  static constexpr size_t max_name = 256;
  /// Without the sessions.
  static constexpr size_t max_bytes = 4 << 20;
  /// Of one user. Another one ends the oldest.
  static constexpr size_t max_sessions = 10'000;

  /// By `key_range::key` and `key_range::end`.
  using role = std::map<std::pair<std::string, std::string>, key_access>;

  struct account {
    /// A hash; empty: no password fits.
    std::string password;
    raft::index_t since;
    std::set<std::string, std::less<>> roles{};
  };

  store_error apply(const user_change& x, raft::index_t entry);

  void end_all_sessions();

  /// Gives changes that make an equal table of an empty one.
  void describe(
    const std::function<void(const user_change&, raft::index_t)>& each) const;

  bool is_enabled() const {
    return is_enabled_;
  }

  /// The entry of the last change; zero if there has been none.
  raft::index_t revision() const;

  std::vector<std::string> user_names() const;
  std::vector<std::string> role_names() const;
  std::optional<account> find_account(std::string_view name) const;
  std::optional<role> find_role(std::string_view name) const;

  // These find nobody while users are disabled.

  std::optional<user_identity> find_user(std::string_view name) const;

  /// A session ends at its date, or when this member has known it for the session time
  /// without a renewal. This limits how far a wrong clock can prolong it.
  /// @param now In seconds since 1970.
  std::optional<user_identity> find_session(std::string_view hash, uint64_t now,
                                            const login_settings& cfg) const;

  /// Lets the sessions age. Call it about once a second.
  void note_time(raft::time_point now) const;

  /// Returns hashes of sessions that were used at this member, with their new ends.
  std::map<std::string, uint64_t> take_renewals(size_t limit) const;

  bool may_use(const request_sender& by, key_range keys, bool writes) const;

  /// Returns the reason to refuse a request for its sender. For the store's thread.
  store_error judge(const request_sender& by, const store_request& request,
                    const lease_table& leases) const;

private:
  template <class T>
  using by_name = std::map<std::string, T, std::less<>>;

  /// The first `note_time` after a change; empty until then. Sessions share it.
  using stamp = std::optional<raft::time_point>;

  struct session {
    std::string user;
    uint64_t end = 0;
    /// No part of the replicated state.
    std::shared_ptr<const stamp> renewed;
  };

  struct user : account {
    /// In the order of their last renewals.
    std::list<by_name<session>::iterator> sessions{};
  };

  /// What `granted_keys` points to.
  struct joined_ranges {
    std::vector<key_range> readable;
    std::vector<key_range> writable;
  };

  store_error change(const user_change& x, raft::index_t entry);
  store_error enable();
  store_error add(const user_change& x, raft::index_t entry);
  store_error change_user(const user_change& x, raft::index_t entry);
  store_error change_role(const user_change& x);
  void delete_role(by_name<role>::iterator x);
  void log_in(user& as, const user_change& x);
  void renew_session(const user_change& x);
  void end_sessions(user& of);
  std::optional<user_identity> identity_of(std::string_view name) const;
  const user* user_of(const request_sender& by) const;
  std::vector<granted_keys> rights_of(const user& x) const;

  mutable std::mutex mutex_;
  std::atomic<bool> is_enabled_ = false;
  raft::index_t revision_;
  size_t bytes_ = 0;
  by_name<user> users_;
  by_name<role> roles_;
  by_name<session> sessions_;
  // No part of the replicated state:
  mutable std::map<std::string, uint64_t> renewals_;
  mutable raft::time_point noted_time_{};
  mutable std::shared_ptr<stamp> next_stamp_ = std::make_shared<stamp>();
  /// Of the roles that were used since the last change.
  mutable by_name<joined_ranges> rights_;
};

} // namespace kvnode
