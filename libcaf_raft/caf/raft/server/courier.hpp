#pragma once

#include "caf/raft/core/ledger/delivery.hpp"
#include "caf/raft/server/server_setup.hpp"

namespace caf::raft {

/// Delivers the messages of a group while its member leads in one term. It is a part of the
/// server, and an ordinary client of both the receivers and its own group.
///
/// Each channel has at most one batch under way, on a *trip*: find the receiver, deliver,
/// settle. A trip may be given up at any point. Only the two logs decide what has happened.
class courier {
public:
  /// @param env Like `now`, the time of the server's turn, must outlive this object.
  courier(scheduled_actor* server, const server_setup& env,
          applier_actor applier, term_t term, const time_point& now);

  ~courier();

  courier(const courier&) = delete;
  courier& operator=(const courier&) = delete;

  term_t term() const {
    return term_;
  }

  void on(batches_due& msg);
  void on(const receiver_found& msg);
  void on(outcome_batch& msg);

  /// Sends what the turn has gathered, and acts on the time.
  void turn_ends();

  time_point next_deadline() const;

  std::vector<in_machine::stalled_messages> stalled() const;

private:
  struct trip {
    /// Its requests have the ids from this one on.
    request_id id;
    core::message_batch batch;
    time_point begun;
    /// For how long it waits for the receiver.
    timespan patience;
    time_point deadline;
    /// The number of requests without an outcome.
    size_t open = 0;
    /// One for each message, while the receiver has them.
    std::vector<core::receipt> receipts{};
    /// Why the channel has to pause afterwards; empty if it does not.
    std::string problem{};
  };

  /// A channel whose last trip has failed, or takes long.
  struct trouble {
    in_machine::stalled_messages report;
    time_point since;
    timespan pause{};
    /// That of the next trip, if it is longer than usual.
    timespan patience{};
    /// The receiver cannot take this message.
    channel_position too_large{};
  };

  struct known_receiver : message_receiver {
    /// The last types that were compared with its own, and the result.
    std::string compared{};
    bool has_other_types = false;
  };

  request_id take_ids();
  trip* find_trip(request_id id);
  void begin(core::message_batch batch);
  void look_up(trip& x);
  void found(trip& x, const result_of<message_receiver>& receiver);
  void route(trip& x, group_id to);
  bool has_other_types(known_receiver& to, const core::message_batch& batch);
  void deliver(trip& x, known_receiver& to);
  void note_receipt(trip& x, outcome& result);
  void settle(trip& x, core::settlement what);
  void commit(trip& x, std::vector<bytes> operations);
  void note_commit(trip& x, const outcome& result);
  void acknowledge();
  void fail(trip& x, std::string problem);
  void end(trip& x);
  trouble& trouble_of(const trip& x);
  void end_trouble(channel_id id);
  time_point next_late_trip() const;
  void note_late_trips();
  void note_stalled(channel_id id, bool is_stalled);

  server_actor server() const {
    return actor_cast<server_actor>(self_);
  }

  scheduled_actor* self_;
  const server_setup& env_;
  applier_actor applier_;
  term_t term_;
  const time_point& now_;
  named_sender me_{env_.catalog ? core::hash_of(env_.name)
                                : core::hash_of(env_.group),
                   env_.group};
  /// In the order in which they have begun.
  std::map<request_id, trip> trips_;
  std::set<std::pair<time_point, request_id>> deadlines_;
  /// The open trips up to this one count as stalled.
  request_id last_late_;
  std::map<channel_id, known_receiver> receivers_;
  std::map<channel_id, trouble> troubles_;
  /// Those whose trouble has lasted long enough to tell an operator.
  std::set<channel_id> stalled_;
  std::multimap<time_point, channel_id> paused_;
  /// The applier does not know yet that their trips have ended.
  std::vector<channel_id> ended_;
  /// Trips share one acknowledgment. These wait for the next.
  std::vector<std::pair<request_id, settled_range>> to_acknowledge_;
  /// The one under way, if any, and its trips.
  request_id acknowledgment_;
  std::vector<request_id> acknowledged_;
};

} // namespace caf::raft
