#pragma once

#include "caf/raft/core/requests/remote_requests.hpp"
#include "caf/raft/data/remote_messages.hpp"
#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/server/event_subscribers.hpp"
#include "caf/raft/server/reply_address.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace caf::raft {

/// Stands in for the member of a group in a process that is none: keeps the
/// connections to the members, and sends them the requests of this process
/// (core/requests/remote_requests).
///
/// It connects to the addresses that it was given, and to the members that
/// these name, at the same port. So it finds a cluster again whose members have
/// moved one by one.
class remote_client_state {
public:
  using handle = remote_client_actor;
  static constexpr const char* name = "raft.remote_client";

  /// @param types The description of the state machine that this process has.
  remote_client_state(scheduled_actor* self,
                      const std::vector<std::string>& addresses,
                      remote_dialer_actor dialer, std::string types = {});

  handle::behavior_type make_behavior();

private:
  void on(submit& msg);
  void on(submit_batch& msg);
  void on(const get_status& msg);
  void on(const subscribe& msg);
  void on(const stop_group& msg);
  void on(const std::string& text);
  void on(const remote_found& msg);
  void on(const remote_lost& msg);
  void on(wake msg);

  /// An address where a member publishes the group, or has done so.
  struct endpoint {
    /// Numbers the questions to this member.
    uint64_t number = 0;
    /// None if there is no connection.
    strong_actor_ptr gateway;
    bool is_dialed = false;
    /// Why there is no connection, or why the member's types do not fit; empty
    /// if all is well, or before the first attempt has ended.
    std::string problem;
    /// Whether the member has answered on this connection.
    bool has_answered = false;
    /// When to try again after a failure, and how long to wait after the next.
    time_point next_dial;
    timespan pause{};
    /// Whether the application has named it.
    bool is_given = false;
  };

  struct client {
    request_id id;
    reply_address to;
  };

  void add_endpoint(const std::string& address, bool is_given);
  void look_at_members();
  void look_at(const endpoint& x);
  void on_look(const remote_answer& x);
  void know_leader(server_id leader);
  void know_members(const std::string& told_by, bytes_view members);
  void add(batched_request& request, const reply_address& to);
  void send_requests();
  void refuse_if_no_member_fits();
  void end(const std::vector<core::remote_requests::ended>& requests);
  void answer(request_id id, outcome result);
  void refuse(request_id id, const client_actor& to) const;
  std::string connection_problem() const;
  group_event event() const;

  scheduled_actor* self_;
  remote_dialer_actor dialer_;
  std::string types_;
  std::map<std::string, endpoint> endpoints_;
  uint64_t last_endpoint_ = 0;
  core::remote_requests requests_;
  std::map<request_id, client> clients_;
  time_point next_look_;
  std::optional<time_point> armed_for_;
  uint64_t wake_generation_ = 0;
  // What the newest answer has told.
  term_t term_;
  server_id leader_;
  /// When a member has last named a leader.
  time_point leader_named_at_;
  configuration_ptr members_;
  event_subscribers subscribers_;
};

} // namespace caf::raft
