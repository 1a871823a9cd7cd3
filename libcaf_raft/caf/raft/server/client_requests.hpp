#pragma once

#include "caf/raft/core/requests/open_requests.hpp"
#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/server/reply_address.hpp"
#include "caf/raft/settings.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace caf::raft {

/// How to reach the leader of the present term: it is the local role or a peer,
/// or there is no route.
struct leader_route {
  server_id leader;
  term_t term;
  role_actor role;
  peer_actor peer;
  /// The largest message body that the peer accepts.
  size_t max_body_size = accepted_body_size;
  /// The leader is a peer, and the disk here is full. This member could not
  /// store new entries, and so not learn their outcome: it forwards no writes.
  bool lacks_space = false;

  explicit operator bool() const {
    return role || peer;
  }
};

/// Connects the open requests (core/requests/open_requests) with the clients,
/// the leader and the applier: turns each message into an event, and what
/// follows from it into messages.
class client_requests {
public:
  client_requests(scheduled_actor* self, group_id group, member_identity me,
                  const settings& cfg, uint64_t first_id);

  /// For questions, and for events after which no client is answered, such as the
  /// end of a role. All others need the functions below.
  core::open_requests& requests() {
    return open_;
  }

  const core::open_requests& requests() const {
    return open_;
  }

  // -- from clients -----------------------------------------------------------

  /// Adds a command or a query. Takes its payload.
  /// @returns Whether there is a request to forward. If not, the client is
  ///          answered.
  bool add(batched_request& request, const reply_address& to, time_point now);

  /// Adds a query of this member's own copy of the state. Takes its payload.
  /// @param order Receives the query for the state machine, unless the client
  ///              is answered at once.
  void add_local_query(batched_request& request, const reply_address& to,
                       time_point now, run_queries& order);

  /// Sends the outcomes for clients that get several in a message. All other
  /// functions but the two above do that themselves.
  void send_batches();

  // -- to the leader and back -------------------------------------------------

  /// Forwards the waiting requests together. If there is no route to a leader,
  /// they keep waiting.
  void forward(const leader_route& route);

  void appended(const std::vector<proposal_result>& results);

  /// Our own role has appended these commands, at the times that it names.
  void appended_here(const std::vector<appended_command>& commands);

  void read_confirmed(request_id attempt, errc code, index_t index,
                      const applier_actor& applier);

  // -- other events -----------------------------------------------------------

  /// Requests that were forwarded to that member, or its answers, may be lost.
  void connection_lost(server_id member);

  void applied(entries_applied& msg, const applier_actor& applier);

  void answered(queries_answered& msg);

  /// Returns how long the stages of all answered requests took.
  std::vector<stage_status> stages() const;

  /// @param gets_entries See `open_requests::expire`.
  void expire(time_point now, bool gets_entries);

  /// Answers all clients: the member stops.
  void close();

private:
  struct client {
    request_id id;
    reply_address to;
  };

  size_t remember_client(request_id id, const reply_address& to);
  void forward_commands(const leader_route& route);
  void send(const leader_route& route, const message& msg);
  void finish_reads(const applier_actor& applier);
  /// @param text For people; if empty, the text of the code.
  void answer(core::ended_request request, const std::string& text = {});
  void answer_all(std::vector<core::ended_request> requests);
  outcome_batch& batch_for(const batch_client_actor& to);

  scheduled_actor* self_;
  group_id group_;
  member_identity me_;
  settings cfg_;
  core::open_requests open_;
  /// The clients of the open requests. `open_` knows them by their positions,
  /// which are used again.
  std::vector<client> clients_;
  std::vector<size_t> free_positions_;
  std::vector<std::pair<batch_client_actor, outcome_batch>> batches_;
  core::stage_account writes_;
  core::stage_account reads_;
};

} // namespace caf::raft
