#pragma once

#include "kvctl/http/outcome.hpp"

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>

namespace kvctl {

/// How long sending a request once may take.
struct time_limits {
  /// Until there is a connection.
  std::chrono::milliseconds connect{};
  /// Without any progress after that.
  std::chrono::milliseconds silence{};
  std::chrono::milliseconds total{};
  /// If several endpoints are asked at once: how long the others may be without
  /// progress when one of them serves. None: as long as the other limits allow.
  std::optional<std::chrono::milliseconds> grace{};
  /// The position of one of them that is asked `head_start` earlier. Once it
  /// serves, the others are neither asked nor waited for.
  std::optional<size_t> favorite{};
  std::chrono::milliseconds head_start{};
};

/// Decides how long to wait for endpoints that were asked at once, by
/// `time_limits::grace`. Knows no clock.
class missing_replies {
public:
  using time_point = std::chrono::steady_clock::time_point;

  explicit missing_replies(size_t num_endpoints);

  /// An endpoint has accepted the connection, or continued its handshake.
  void note_progress(size_t position, time_point now);

  void note_reply(size_t position, const reply& x, time_point now);

  bool contains(size_t position) const {
    return last_progress_.contains(position);
  }

  bool empty() const {
    return last_progress_.empty();
  }

  /// @returns When to give up; `nullopt` while no endpoint has served.
  std::optional<time_point> end_of(std::chrono::milliseconds grace) const;

private:
  /// By the positions of the endpoints without a reply.
  std::map<size_t, time_point> last_progress_;
  std::optional<time_point> first_served_;
};

/// One time that a request is sent.
struct attempt {
  /// The position of the endpoint.
  size_t endpoint = 0;
  /// How long to wait before it.
  std::chrono::milliseconds pause{};
  time_limits limits;
};

/// Decides where and when a request is sent again. It asks the endpoints in
/// turn, and repeats only what is safe to repeat: reads, changes that were
/// certainly not done, and changes whose condition holds only once. Knows no
/// clock.
class attempts {
public:
  /// @param num_endpoints At least one.
  /// @param timeout The time for all attempts together.
  attempts(size_t num_endpoints, effect_t effect,
           std::chrono::milliseconds timeout);

  /// Plans the next attempt.
  /// @param passed The time since the first one began.
  /// @returns `nullopt` if the request is not sent again.
  std::optional<attempt> next(std::chrono::milliseconds passed);

  /// Takes the reply to the last attempt.
  void add(const reply& x);

  /// The outcome of the request after all attempts.
  outcome result() const;

private:
  size_t num_endpoints_;
  effect_t effect_;
  std::chrono::milliseconds timeout_;
  std::chrono::milliseconds pause_;
  size_t begun_ = 0;
  /// Whether any endpoint has answered in this round.
  bool has_answer_ = false;
  /// Whether one of the attempts has an unknown outcome.
  bool may_be_done_ = false;
  bool is_over_ = false;
  outcome last_ = outcome::not_done;
};

} // namespace kvctl
