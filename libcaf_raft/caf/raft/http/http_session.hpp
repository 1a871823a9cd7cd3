#pragma once

#include "caf/raft/http/call_table.hpp"
#include "caf/raft/http/http_counters.hpp"
#include "caf/raft/http/http_parser.hpp"
#include "caf/raft/http/http_settings.hpp"
#include "caf/raft/http/protocol_session.hpp"
#include "caf/raft/http/response_queue.hpp"
#include "caf/raft/http/routes.hpp"
#include "caf/raft/requests.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace caf::raft::admin {

/// Speaks HTTP/1.1 with one client: parses its requests, makes calls of them
/// and answers them in order.
class http_session final : public protocol_session {
public:
  /// What a session needs of its owner.
  class host : public call_host {
  public:
    /// The exact time, which is that of the present event from now on.
    virtual time_point look_at_clock() = 0;

  protected:
    ~host() = default;
  };

  /// @param all The counters of the whole server.
  /// @param own Those to increase.
  http_session(const http_settings& cfg, http_statistics& all, http_tally& own,
               host& owner);

  // -- from the client --------------------------------------------------------

  void receive(std::string_view arrived) override;

  /// The client still gets its answers.
  void end_input() override;

  bool wants_input() const override;

  // -- from the group ---------------------------------------------------------

  call_table& calls() override;

  // -- to the client, and time ------------------------------------------------

  bool go_on() override;
  void sent(size_t n) override;
  time_point end_turn() override;
  void expire() override;

  // -- the end ----------------------------------------------------------------

  /// Sends an error answer that belongs to no valid request, and closes. Does
  /// nothing if the connection is closing already.
  void refuse(const http_answer& answer);

  /// For a connection beyond the limit. Answers one request for the liveness or the
  /// metrics, which matter most then. Refuses anything else, and silence.
  void serve_only_probe();

  /// Requests beyond our limits, and those that still wait for earlier answers,
  /// get no answer: the last one has `Connection: close`, which tells the client
  /// that later requests were not processed (RFC 9112, 9.6).
  void finish() override;

  void answer_all() override;

private:
  class exchange;

  // -- requests
  bool wants_waiting() const;
  void take_waiting();
  size_t take_requests(std::string_view from);
  bool is_beyond_limit() const;
  bool may_be_probe(http_parser::state_t state) const;
  bool must_wait(const plan& todo) const;
  void take_held();
  bool may_take_more() const;
  bool has_room_for_answers() const;
  size_t unread_bytes() const;
  bool wants_more() const;
  bool is_receiving() const;
  bool is_receiving_for_gateway();
  void check_header();
  bool reserve_body();
  size_t waiting_bytes() const;
  void limit_waiting();
  void begin(const http_request& request, plan& todo);
  void invite_body();
  void settle(request_id id, http_method method, const http_answer& answer);

  // -- calls (http_calls.cpp)
  void start_call(request_id id, const http_request& request, plan& todo);
  bool waits_in_vain() const;

  const http_settings& cfg_;
  http_statistics& all_;
  http_tally& own_;
  host& owner_;
  http_parser parser_;
  response_queue queue_;
  /// This client's part of `http_statistics::unread_bytes`.
  share held_;
  /// The same of `http_statistics::pending_bytes`.
  share pending_;
  /// The same of `http_statistics::waiting_bytes`.
  share waiting_share_;
  /// The complete request in the parser waits for the answers to earlier ones.
  bool holds_request_ = false;
  /// Whether the last request may have changed something.
  bool has_changed_ = false;
  /// A `call` has served this client, so `http_settings::patience` applies.
  bool has_long_calls_ = false;
  /// Received bytes that were not parsed yet.
  std::string waiting_;
  /// How many requests were taken in this turn.
  size_t taken_ = 0;
  /// When bytes arrived last.
  time_point arrived_{};
  /// Whether `waiting_` is only the beginning of a request.
  bool is_beginning_ = false;
  /// The client has finished sending: `waiting_` has its last requests.
  bool all_arrived_ = false;
  /// "100 Continue" was sent for the current request.
  bool invited_ = false;
  /// `check_header` has checked the current request.
  bool has_checked_header_ = false;

  // Deadlines that do not apply are `max()`.
  /// For the rest of the current request.
  time_point receive_by_ = time_point::max();
  /// For the next bytes of the current request.
  time_point resume_by_ = time_point::max();
  /// For the first byte of a request.
  time_point idle_by_ = time_point::max();
  /// For the client to read some of its answers.
  time_point stall_by_ = time_point::max();
  /// The same while it sends more requests than we accept.
  time_point push_by_ = time_point::max();
  /// For the probe of a connection beyond the limit.
  time_point probe_by_ = time_point::max();
  /// For the client to close the connection after us.
  time_point linger_by_ = time_point::max();

  /// Null until the first call. The last member: calls use the others until they
  /// are destroyed.
  std::unique_ptr<call_table> calls_;
};

} // namespace caf::raft::admin
