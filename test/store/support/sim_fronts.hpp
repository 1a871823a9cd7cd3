#pragma once

#include "store/support/store_cluster.hpp"

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>

namespace kvnode::testing {

inline constexpr std::string_view admin_token = "admin";
// These may write the keys that begin with the token and a slash.
inline constexpr std::string_view owner_token = "owner";
inline constexpr std::string_view other_token = "other";

/// A client's connection to a member, in place of its socket.
struct sim_socket {
  std::string to_member;
  std::string to_client;
  /// The member can add to `to_client` up to this size.
  size_t capacity = 4096;
  /// By either side. The client still gets what has arrived.
  bool is_closed = false;
};

/// The fronts of all members of a simulated cluster: the real sessions of HTTP/1.1 and
/// HTTP/2, our routes, etcd's methods and the service behind both. Only the sockets and the
/// worker, which gives them their turns, are replaced.
///
/// Checks in each turn that unread answers stay within their budget.
class sim_fronts {
public:
  /// @param max_held_bytes As in `http_settings`.
  /// @param has_tokens Otherwise only users keep strangers out.
  sim_fronts(store_cluster& cluster, size_t max_held_bytes,
             bool has_tokens = true);

  ~sim_fronts();

  /// The socket is closed if the member is down.
  std::shared_ptr<sim_socket> connect(raft::server_id id, bool is_http2);

  /// Whether the budget is far above what the clients can leave unread.
  bool has_ample_memory() const {
    return max_held_bytes_ >= size_t{16} << 20;
  }

  /// Gives each member a turn, unless it is suspended.
  void turn();

private:
  class member;

  class connection;

  /// Returns null if it is down.
  member* find(raft::server_id id);

  store_cluster& cluster_;
  size_t max_held_bytes_;
  bool has_tokens_;
  /// Stands for the file `has-users` of each member.
  std::map<raft::server_id, bool> had_users_;
  std::map<raft::server_id, std::unique_ptr<member>> members_;
};

} // namespace kvnode::testing
