#pragma once

// The parts that the sessions of HTTP/1.1 and of HTTP/2 have in common.

#include "caf/raft/time.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace caf::raft::admin {

class call_table;

/// How much waiting input and how many unread answers a client may have however
/// much the others have, in bytes. So ordinary clients are served while others
/// reach the limits.
constexpr size_t guaranteed_bytes = 4 << 10;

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

/// Gives up the memory of a large buffer: many clients are idle most of the time.
inline void free_if_empty(std::string& buffer) {
  constexpr size_t max_spare_bytes = 2 << 10;
  if (buffer.empty() && buffer.capacity() > max_spare_bytes)
    buffer.shrink_to_fit();
}

/// Bytes that are appended to `text` and taken from its front.
struct byte_queue {
  std::string text{};
  size_t taken = 0;

  std::string_view rest() const {
    return std::string_view{text}.substr(taken);
  }

  size_t size() const {
    return text.size() - taken;
  }

  bool empty() const {
    return size() == 0;
  }

  /// A small rest must not keep a large buffer, since only `size` counts for the limits.
  void take(size_t n) {
    taken += n;
    // Moving the rest costs as much as there is of it.
    if (taken <= text.size() / 2)
      return;
    if (empty())
      text.clear();
    else
      std::string{rest()}.swap(text);
    taken = 0;
  }
};

/// Starts a deadline when it begins to apply, and clears it when it no longer
/// does.
inline void set_deadline(time_point& deadline, bool applies,
                         time_point if_new) {
  if (!applies)
    deadline = time_point::max();
  else if (deadline == time_point::max())
    deadline = if_new;
}

/// Speaks a protocol with one client. Everything that a client could make grow
/// is bounded. Knows no socket, clock or thread.
///
/// After any change, its owner sends what `unsent` returns for as long as
/// `go_on` asks for that and the client takes it, and then calls `end_turn`.
class protocol_session {
public:
  // -- from the client --------------------------------------------------------

  virtual void receive(std::string_view arrived) = 0;

  /// The client has finished sending.
  virtual void end_input() = 0;

  /// Whether to receive more. Requests that arrive faster than they are
  /// answered wait in the kernel. While closing, everything is received:
  /// otherwise the kernel would reset the connection, and the client could lose
  /// its last answers.
  virtual bool wants_input() const = 0;

  // -- from the group ---------------------------------------------------------

  /// Takes the replies to `call_host::ask`.
  virtual call_table& calls() = 0;

  // -- to the client ----------------------------------------------------------

  /// Processes requests that have waited, and decides whether to close.
  /// @returns Whether there is something to send.
  virtual bool go_on() = 0;

  std::string_view unsent() const {
    return output_.rest();
  }

  /// The client's connection has taken the first `n` bytes of `unsent`.
  virtual void sent(size_t n) = 0;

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
  virtual time_point end_turn() = 0;

  /// Acts on the deadlines that have passed.
  virtual void expire() = 0;

  // -- the end ----------------------------------------------------------------

  /// Accepts the requests that have arrived and no others, and tells the calls
  /// that the member stops.
  virtual void finish() = 0;

  /// Answers all open requests without waiting for the group.
  virtual void answer_all() = 0;

protected:
  enum class phase_t : uint8_t {
    open,
    /// No more requests are accepted; the connection ends with the last answer.
    closing,
    /// All answers are sent; waiting for the client to close.
    lingering,
    over,
  };

  ~protocol_session() = default;

  phase_t phase_ = phase_t::open;
  byte_queue output_;
  /// When `unsent` was last empty, or the client has taken some of it.
  time_point stalled_since_{};
};

} // namespace caf::raft::admin
