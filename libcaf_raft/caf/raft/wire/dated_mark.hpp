#pragma once

#include "caf/raft/time.hpp"
#include "caf/raft/wire/frame.hpp"

#include <cstdint>
#include <optional>

// A mark can carry readings of clocks after its position (docs/internals/wire.md).

namespace caf::raft::wire {

/// Makes a mark that has the sender's date.
frame_ptr make_dated_mark(uint64_t position, wall_time now);

/// Makes the answer to a mark. If that mark has a date, the answer adds the present one.
frame_ptr answer_to_mark(const received_frame& mark);

struct mark_dates {
  wall_time of_sender;
  wall_time of_receiver;
};

/// Returns the dates in an answer. None is before 1970. A member with 0.3.0 sends none.
std::optional<mark_dates> dates_in(const received_frame& answer);

} // namespace caf::raft::wire
