#pragma once

#include "kvnode/http/http_parser.hpp"
#include "kvnode/http/http_settings.hpp"
#include "kvnode/http/response_queue.hpp"
#include "kvnode/requests/answers.hpp"
#include "kvnode/requests/http_counters.hpp"
#include "kvnode/requests/routes.hpp"

#include <caf/raft/client.hpp>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kvnode {

/// One part of a sum. Its destructor subtracts it.
class share {
public:
  explicit share(std::atomic<size_t>& sum) : sum_(sum) {
    // nop
  }

  share(const share&) = delete;
  share& operator=(const share&) = delete;

  ~share() {
    set(0);
  }

  void set(size_t part) {
    if (part != part_)
      sum_ += part - part_;
    part_ = part;
  }

  size_t get() const {
    return part_;
  }

  /// Returns the sum of all other parts.
  size_t others() const {
    return sum_ - part_;
  }

private:
  std::atomic<size_t>& sum_;
  size_t part_ = 0;
};

/// Speaks HTTP with one client: parses its requests, sends them to the group
/// and answers them in order. Everything that a client could make grow is
/// bounded. Knows no socket, clock or thread.
///
/// After any change, its owner sends what `unsent` returns for as long as
/// `go_on` asks for that and the client takes it, and then calls `end_turn`.
class http_session {
public:
  /// What a session needs of its owner.
  class host {
  public:
    /// The time of the present event, so that most requests need no clock.
    virtual raft::time_point now() const = 0;

    /// The exact time, which is that of the present event from now on.
    virtual raft::time_point look_at_clock() = 0;

    /// Sends a request to the group. The reply comes by `on`, after this call
    /// has returned.
    /// @param request  What to ask; not an `http_answer`. May be moved from.
    /// @param time_left How long the group may take.
    virtual void
    ask(raft::request_id id, plan::step& request, raft::timespan time_left)
      = 0;

    /// Asks for the answer to `GET /metrics`. The reply comes like others.
    virtual void ask_metrics(raft::request_id id, const raft::status& member)
      = 0;

  protected:
    ~host() = default;
  };

  /// @param all The counters of the whole server.
  /// @param own Those to increase.
  http_session(const http_settings& cfg, http_statistics& all, http_tally& own,
               host& owner);

  // -- from the client --------------------------------------------------------

  void receive(std::string_view arrived);

  /// The client has finished sending. It still gets its answers.
  void end_input();

  /// Whether to receive more. Requests that arrive faster than they are
  /// answered wait in the kernel. While closing, everything is received:
  /// otherwise the kernel would reset the connection, and the client could lose
  /// its last answers.
  bool wants_input() const;

  // -- from the group ---------------------------------------------------------

  // Replies that come too late are ignored.

  void on(raft::request_id id, const raft::outcome& reply);
  void on(raft::request_id id, const looked_up& reply);
  void on(raft::request_id id, const raft::status_report& reply);
  void on(raft::request_id id, const raft::log_page& reply);
  void on(raft::request_id id, const raft::members_changed& reply);
  void on(raft::request_id id, const std::string& metrics);

  // -- to the client ----------------------------------------------------------

  /// Processes requests that have waited, and decides whether to close.
  /// @returns Whether there is something to send.
  bool go_on();

  std::string_view unsent() const {
    return std::string_view{answers_}.substr(sent_);
  }

  /// The client's connection has taken the first `n` bytes of `unsent`.
  void sent(size_t n);

  /// Everything was sent: the connection can be closed in this direction.
  bool is_lingering() const {
    return phase_ == phase_t::lingering;
  }

  /// The connection must be closed.
  bool is_over() const {
    return phase_ == phase_t::over;
  }

  // -- time -------------------------------------------------------------------

  /// Ends the turn: what is unsent now has to wait for the client.
  /// @returns When to call `expire`; earlier calls do no harm.
  raft::time_point end_turn();

  /// Acts on the deadlines that have passed.
  void expire();

  // -- the end ----------------------------------------------------------------

  /// Sends an error answer that belongs to no valid request, and closes. Does
  /// nothing if the connection is closing already.
  void refuse(const http_answer& answer);

  /// Accepts the requests that have arrived and no others. Those beyond our
  /// limits, and those that still wait for earlier answers, get no answer: the
  /// last one has `Connection: close`, which tells the client that later
  /// requests were not processed (RFC 9112, 9.6).
  void finish();

  /// Answers all open requests without waiting for the group.
  void answer_all();

private:
  enum class phase_t : uint8_t {
    open,
    /// No more requests are accepted; the connection ends with the last answer.
    closing,
    /// All answers are sent; waiting for the client to close.
    lingering,
    over,
  };

  // -- requests
  bool wants_waiting() const;
  void take_waiting();
  size_t take_requests(std::string_view from);
  bool must_wait(const plan& todo) const;
  void take_held();
  bool may_take_more() const;
  bool has_room_for_answers() const;
  bool wants_more() const;
  bool is_receiving() const;
  void check_header();
  bool reserve_body();
  size_t waiting_bytes() const;
  void limit_waiting();
  void begin(const http_request& request, plan todo);
  void invite_body();

  // -- the group
  void carry_out(raft::request_id id, plan::step& step);
  void continue_after(raft::request_id id, const raft::outcome& reply);
  void continue_with(raft::request_id id, plan rest);
  template <class Reply>
  void settle_timed(raft::request_id id, const Reply& reply);
  raft::timespan time_left(raft::request_id id) const;
  void settle(raft::request_id id, const http_answer& answer);

  // -- time
  void set_deadline(raft::time_point& deadline, bool applies,
                    raft::timespan time) const;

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
  /// What to do for the complete request in the parser, which waits for the
  /// answers to earlier ones.
  std::optional<plan> held_request_;
  /// Whether the last request may have changed something.
  bool has_changed_ = false;
  /// Received bytes that were not parsed yet.
  std::string waiting_;
  /// Answers, of which the first `sent_` bytes were sent.
  std::string answers_;
  size_t sent_ = 0;
  /// How many requests were taken in this turn.
  size_t taken_ = 0;
  /// When bytes arrived last.
  raft::time_point arrived_{};
  phase_t phase_ = phase_t::open;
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
  raft::time_point receive_by_ = raft::time_point::max();
  /// For the next bytes of the current request.
  raft::time_point resume_by_ = raft::time_point::max();
  /// For the first byte of a request.
  raft::time_point idle_by_ = raft::time_point::max();
  /// For the client to read some of its answers.
  raft::time_point stall_by_ = raft::time_point::max();
  /// The same while it sends more requests than we accept.
  raft::time_point push_by_ = raft::time_point::max();
  /// For the client to close the connection after us.
  raft::time_point linger_by_ = raft::time_point::max();
};

} // namespace kvnode
