#pragma once

#include "caf/raft/data/message.hpp"
#include "caf/raft/testing/run_events.hpp"
#include "caf/raft/testing/sim_messages.hpp"
#include "caf/raft/testing/sim_system.hpp"

#include <array>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace caf::raft::wire {

struct frame;

} // namespace caf::raft::wire

namespace caf::raft::testing {

/// The properties of a simulated network.
struct network_conditions {
  /// The range of the latency.
  timespan min_latency = std::chrono::microseconds(100);
  timespan max_latency = std::chrono::microseconds(1000);
  /// Packets per thousand that take up to `slowest` instead.
  unsigned slow_permille = 0;
  timespan slowest = std::chrono::milliseconds(50);
  /// Packets per thousand that are lost. As in TCP, they are sent again after
  /// `resend_after`, then after twice that time and so on, and everything
  /// behind them waits.
  unsigned loss_permille = 0;
  timespan resend_after = std::chrono::milliseconds(200);
  /// Messages per thousand that arrive a second time, at once or behind later
  /// ones. Applies to the messages with which members vote, replicate and
  /// acknowledge. (TCP repeats nothing, but a member that sends again after a
  /// broken connection does, and Raft must tolerate it. Forwarded client
  /// requests are never sent again.)
  unsigned repeat_permille = 0;
  /// Frames per hundred that arrive in pieces.
  unsigned split_percent = 10;
  /// Bytes per second that a connection carries, each way; zero: unlimited.
  /// Bytes queue: a large frame takes long, and everything behind it waits.
  size_t bytes_per_second = 0;
};

/// Observes the messages of groups.
class network_observer {
public:
  virtual ~network_observer();

  /// A connection has accepted a message, which may have to wait in its lane.
  /// @param number Identifies the message.
  /// @param connection Identifies the direction of the connection that carries
  ///                   it.
  virtual void on_sent(uint64_t number, uint64_t connection, server_id to,
                       const envelope& msg)
    = 0;

  /// The last byte has arrived.
  virtual void on_arrived(uint64_t number) = 0;

  /// Some bytes will never arrive, or arrive damaged.
  virtual void on_lost(uint64_t number) = 0;

  virtual void on_link_changed(const link_changed& event) = 0;
};

/// A message of a group that waits for `deliver` or `drop`.
struct waiting_message {
  uint64_t number = 0;
  server_id from;
  server_id to;
  envelope content;
};

/// Byte streams between members with the guarantees of TCP: in order and
/// complete until the connection breaks. Then a random part of what was in
/// transit is lost, from some byte on.
///
/// Time advances only by `advance_to`.
class sim_network {
public:
  /// One of the two directions of a connection.
  using direction_id = uint64_t;

  using frame_ptr = std::shared_ptr<const wire::frame>;

  using accept_function = std::function<stream_owner(direction_id towards)>;

  explicit sim_network(random_source& rng);

  sim_network(const sim_network&) = delete;

  sim_network& operator=(const sim_network&) = delete;

  void observe(network_observer* observer) {
    observer_ = observer;
  }

  network_conditions& conditions() {
    return conditions_;
  }

  // -- members ----------------------------------------------------------------

  /// The process of a member has ended. Bytes that it sent still travel.
  /// @param silent The machine is down as well, so nobody tells the others:
  ///               their connections stay open until `reset_silent`.
  void detach(server_id member, bool silent);

  /// The machine of a member is up again. It resets its old connections.
  void reset_silent(server_id member);

  // -- faults -----------------------------------------------------------------

  /// Holds back everything that `from` sends to `to`.
  void cut(server_id from, server_id to);

  /// Ends `cut`. What was held back travels on.
  void mend(server_id from, server_id to);

  void mend_all();

  bool is_cut(server_id from, server_id to) const;

  /// Breaks all connections between two members.
  void break_connections(server_id x, server_id y);

  /// Breaks only the connections that `maker` opened.
  void break_connections_from(server_id maker, server_id to);

  /// Breaks only the newest connection between two members.
  void break_newest(server_id x, server_id y);

  /// Breaks the connections, but only `from` notices. Everything that it sent
  /// still arrives, so late that messages on its next connection can overtake
  /// it.
  void abandon_connections(server_id from, server_id to, timespan lag);

  /// Drops everything in transit in this direction without telling anyone, as
  /// if the machine had been down. New connections work.
  void lose_silently(server_id from, server_id to);

  /// Adds latency in this direction; zero ends it.
  void slow_down(server_id from, server_id to, timespan by);

  /// Limits each connection in this direction to this many bytes per second, in
  /// place of `network_conditions::bytes_per_second`. Zero restores that.
  void limit_rate(server_id from, server_id to, size_t bytes_per_second);

  /// The number of bytes that have arrived in this direction, on all
  /// connections since the start.
  uint64_t bytes_carried(server_id from, server_id to) const;

  /// How long the links need for everything that is on its way, or waits in a
  /// lane.
  timespan time_to_deliver() const;

  /// Damages each connection in this direction: flips a bit of the data in
  /// transit, or sends a few random bytes if there is none.
  void garble(server_id from, server_id to);

  // -- time -------------------------------------------------------------------

  /// The time of the next arrival.
  std::optional<time_point> next_event() const;

  /// Advances time and delivers everything that is due.
  void advance_to(time_point now);

  // -- one message at a time --------------------------------------------------

  /// Holds the messages of groups until they are delivered or dropped one by
  /// one. Everything else arrives at once.
  void hold_messages() {
    holding_ = true;
  }

  const std::deque<waiting_message>& waiting() const {
    return waiting_;
  }

  void deliver(uint64_t number);

  void drop(uint64_t number);

  // -- for the transport ------------------------------------------------------

  void listen(const std::string& address, server_id member,
              accept_function accept);

  void stop_listening(server_id member);

  /// Opens a connection. `set_owner` sets who receives each direction.
  /// @returns The direction towards the other side.
  direction_id open(const member_identity& from, const std::string& address);

  /// The opposite direction of the same connection.
  static direction_id other(direction_id x) {
    return x ^ 1;
  }

  /// Whether this direction starts at the side that opened the connection.
  static bool is_makers(direction_id x) {
    return x % 2 == 0;
  }

  /// Sets the actor that receives what arrives in this direction.
  void set_owner(direction_id towards, stream_owner owner);

  /// A frame begins to wait in a lane of the sender. `send` or `send_sealed` follow,
  /// with the frame or with its parts, unless the connection ends.
  void queue(direction_id towards, const frame_ptr& frame, lane by);

  void send(direction_id towards, const frame_ptr& frame);

  /// Sends encrypted bytes. They can be neither held nor repeated.
  /// @param content The frame that ends with them; null if none does.
  void send_sealed(direction_id towards, bytes_view sealed,
                   const frame_ptr& content);

  /// Sends bytes that need not form a frame. They are neither observed nor
  /// held.
  void send_bytes(direction_id towards, bytes_view content);

  /// The number of bytes in transit.
  size_t underway(direction_id towards) const;

  /// Closes the connection from the side that sends in this direction.
  void close(direction_id towards);

private:
  struct packet {
    enum class kind_t : uint8_t {
      open,
      data,
      end,
      /// An end that the receiver notices without a signal from the other side.
      broken,
    };
    time_point due;
    kind_t kind = kind_t::data;
    bytes content;
    /// The reason of an end, or the address of an opening.
    std::string text;
    /// The message that ends with this packet; zero: none does.
    uint64_t message = 0;
  };

  struct queued_frame {
    frame_ptr content;
    /// As in `packet`.
    uint64_t message = 0;
    size_t bytes_left = 0;
  };

  struct direction {
    member_identity from;
    server_id to;
    stream_owner owner;
    std::array<std::deque<queued_frame>, lane_count> lanes;
    std::deque<packet> packets;
    size_t bytes_underway = 0;
    size_t messages_waiting = 0;
    bool scheduled = false;
    /// The sender has closed the connection.
    bool closed = false;
    /// Nobody receives what arrives.
    bool gone = false;
    /// The sender's machine is down, and nobody was told.
    bool silent = false;
    /// The reason of an end that waits for held messages before it.
    std::optional<std::string> last_words;
    /// A frame that will arrive a second time.
    frame_ptr repeated;
  };

  struct held_frame {
    direction_id towards;
    frame_ptr content;
  };

  struct listener {
    server_id member;
    accept_function accept;
  };

  using arrival = std::pair<time_point, uint64_t>;

  // -- faults (sim_network_faults.cpp) ----------------------------------------

  std::vector<direction_id> between(server_id from, server_id to) const;
  void delay(direction_id id, time_point due);
  size_t rate_of(const direction& of) const;
  timespan time_to_carry(const direction& on, const packet& p) const;
  void flip_bit(direction& of);
  void tell(const link_changed& event);

  // -- sending (sim_network.cpp) ----------------------------------------------

  direction* find(direction_id id);
  void add(direction_id id, packet p);
  void add_frame(direction_id id, bytes_view content, uint64_t message);
  void add_piece(direction_id id, bytes_view content, uint64_t message);
  void add_end(direction_id id, const std::string& reason);
  timespan latency(const direction& of);
  void repeat(direction_id id, const frame_ptr& frame);
  void lose_expired(direction& of, const frame_ptr& sent);
  uint64_t message_ending_with(direction_id id, const frame_ptr& frame);
  uint64_t observe(direction_id id, const frame_ptr& frame);

  // -- arriving (sim_network_arrival.cpp) -------------------------------------

  void schedule(direction_id id);
  void arrive(direction_id id);
  void take_data(direction_id id);
  void take_open(direction_id id, const std::string& address);
  void take_end(direction_id id, const std::string& reason);
  void lose_packets(direction_id id, const std::string& reason);
  void lose(uint64_t message);
  void lose_all(direction& of);
  void lose_queued(direction& of);
  void drop_waiting(const std::function<bool(const waiting_message&)>& matches);
  void release(uint64_t number);
  void forget_if_over(direction_id id);

  random_source& rng_;
  network_conditions conditions_;
  network_observer* observer_ = nullptr;
  time_point now_;
  uint64_t last_connection_ = 0;
  std::map<direction_id, direction> directions_;
  std::map<std::string, listener> listeners_;
  std::set<std::pair<server_id, server_id>> cuts_;
  std::map<std::pair<server_id, server_id>, timespan> slow_;
  std::map<std::pair<server_id, server_id>, size_t> rates_;
  std::map<std::pair<server_id, server_id>, uint64_t> carried_;
  uint64_t last_arrival_ = 0;
  std::map<arrival, direction_id> arrivals_;
  bool holding_ = false;
  uint64_t last_message_ = 0;
  std::deque<waiting_message> waiting_;
  std::map<uint64_t, held_frame> held_;
};

} // namespace caf::raft::testing
