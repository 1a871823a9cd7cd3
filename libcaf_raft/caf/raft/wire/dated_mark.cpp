#include "caf/raft/wire/dated_mark.hpp"

#include <array>
#include <chrono>
#include <cstring>
#include <span>

namespace caf::raft::wire {

namespace {

template <class... Dates>
frame_ptr mark_with(uint64_t position, Dates... xs) {
  std::array words{int64_t{xs.time_since_epoch().count()}...};
  return make_frame(frame_type::mark, position,
                    std::as_bytes(std::span{words}));
}

/// @param word Its place in the body. The position is word 0.
std::optional<wall_time> date_at(const received_frame& mark, size_t word) {
  int64_t count = -1;
  if (auto offset = word * sizeof count; offset < mark.body.size())
    std::memcpy(&count, &mark.body[offset], sizeof count);
  return count < 0 ? std::nullopt : std::optional{wall_time{timespan{count}}};
}

} // namespace

frame_ptr make_dated_mark(uint64_t position, wall_time now) {
  return mark_with(position, now);
}

frame_ptr answer_to_mark(const received_frame& mark) {
  auto sent = date_at(mark, 1);
  return sent ? mark_with(mark.number(), *sent,
                          wall_time{std::chrono::system_clock::now()})
              : make_frame(frame_type::mark, mark.number());
}

std::optional<mark_dates> dates_in(const received_frame& answer) {
  auto of_sender = date_at(answer, 1);
  auto of_receiver = date_at(answer, 2);
  if (!of_sender || !of_receiver)
    return std::nullopt;
  return mark_dates{*of_sender, *of_receiver};
}

} // namespace caf::raft::wire
