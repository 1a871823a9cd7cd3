#pragma once

#include "caf/raft/cluster/send_window.hpp"
#include "caf/raft/data/message.hpp"
#include "caf/raft/wire/frame.hpp"

#include <array>
#include <deque>
#include <optional>

namespace caf::raft {

/// The frames of a connection that wait for its window. Each lane keeps its order.
/// Nothing overtakes a frame on `small`; `entries` and `chunks` take turns. A frame
/// that is large for the window is sent in parts, between which others may pass.
class lane_queue {
public:
  /// @pre `by` is not `lane::urgent`, whose frames never wait.
  /// @param expires The frame is dropped unless it has begun to pass by then.
  void push(lane by, const wire::frame_ptr& frame, time_point expires) {
    lanes_[static_cast<size_t>(by)].frames.push_back({frame, expires});
    waiting_ += frame->size;
  }

  /// Returns what to write next: a frame, a part of one, or a mark. Null if there
  /// is nothing, or the window is full.
  wire::frame_ptr next(time_point now) {
    drop_expired(now);
    if (auto frame = window_.wants_mark() ? nullptr : take(now))
      return frame;
    // A full window may want a mark, too.
    return window_.wants_mark()
             ? wire::make_frame(wire::frame_type::mark, window_.mark(now))
             : nullptr;
  }

  /// Removes the next frame or part; null if there is none.
  /// @param now None at the end of the connection, when the window does not count.
  wire::frame_ptr take(std::optional<time_point> now) {
    for (auto by : {lane::small, turn_, other_than(turn_)})
      if (!lanes_[static_cast<size_t>(by)].frames.empty())
        return take_from(by, now);
    return nullptr;
  }

  /// The number of bytes that wait.
  size_t waiting() const {
    return waiting_;
  }

  send_window& window() {
    return window_;
  }

private:
  struct waiting_frame {
    wire::frame_ptr content;
    time_point expires;
  };

  struct waiting_frames {
    std::deque<waiting_frame> frames;
    /// How many bytes of the first one were sent.
    size_t sent = 0;
  };

  static lane other_than(lane x) {
    return x == lane::entries ? lane::chunks : lane::entries;
  }

  void drop_expired(time_point now) {
    for (auto& [frames, sent] : lanes_)
      while (sent == 0 && !frames.empty() && frames.front().expires < now) {
        waiting_ -= frames.front().content->size;
        frames.pop_front();
      }
  }

  wire::frame_ptr take_from(lane by, std::optional<time_point> now) {
    auto& from = lanes_[static_cast<size_t>(by)];
    auto frame = from.frames.front().content;
    auto rest = frame->view().subspan(from.sent);
    auto size = now ? window_.take(rest.size(), *now) : rest.size();
    if (size == 0)
      return nullptr;
    if (by == turn_)
      turn_ = other_than(by);
    waiting_ -= size;
    from.sent = (from.sent + size) % frame->size;
    if (from.sent == 0)
      from.frames.pop_front();
    return size == frame->size
             ? frame
             : wire::make_frame(wire::frame_type::part,
                                static_cast<uint64_t>(by), rest.first(size));
  }

  std::array<waiting_frames, lane_count> lanes_;
  lane turn_ = lane::entries;
  size_t waiting_ = 0;
  send_window window_;
};

} // namespace caf::raft
