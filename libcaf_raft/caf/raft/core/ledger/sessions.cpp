#include "caf/raft/core/ledger/sessions.hpp"

#include <algorithm>

namespace caf::raft::core {

namespace {

/// Returns the first operation with at least this number; nearly always none.
auto place_of_number(std::deque<kept_operation>& xs, uint64_t number) {
  if (xs.empty() || xs.back().number < number)
    return xs.end();
  return std::ranges::lower_bound(xs, number, {}, &kept_operation::number);
}

size_t answer_size(const kept_operation& x) {
  return x.answer ? x.answer->size() : 0;
}

} // namespace

// -- the life of a session ----------------------------------------------------

errc sessions::open(session_id id, timespan time_to_live, wall_time now,
                    bool is_hidden) {
  if (time_to_live <= timespan{} || time_to_live > max_time_to_live)
    return errc::invalid_argument;
  if (open_.size() >= max_sessions)
    return errc::rejected;
  open_[id] = {.time_to_live = time_to_live,
               .ends = now + time_to_live,
               .is_hidden = is_hidden};
  ends_.emplace(now + time_to_live, id);
  return errc::none;
}

bool sessions::renew(session_id id, wall_time now) {
  auto i = open_.find(id);
  if (i != open_.end())
    end_at(id, i->second, now + i->second.time_to_live);
  return i != open_.end();
}

bool sessions::close(session_id id) {
  auto found = open_.extract(id);
  if (!found)
    return false;
  ends_.erase({found.mapped().ends, id});
  while (!found.mapped().kept.empty())
    forget_oldest(found.mapped());
  return true;
}

void sessions::enter_term(term_t term, wall_time now) {
  if (std::exchange(term_, term) != term)
    for (auto& [id, x] : open_)
      end_at(id, x, now + std::min(x.time_to_live, max_grace));
}

/// Never shortens a session.
void sessions::end_at(session_id id, session& x, wall_time time) {
  if (time <= x.ends)
    return;
  auto place = ends_.extract({x.ends, id});
  place.value().first = x.ends = time;
  ends_.insert(std::move(place));
}

std::vector<session_id> sessions::expire(wall_time now) {
  std::vector<session_id> result;
  while (!ends_.empty() && ends_.begin()->first <= now) {
    result.push_back(ends_.begin()->second);
    close(result.back());
  }
  return result;
}

std::optional<wall_time> sessions::next_due(term_t term) const {
  if (ends_.empty())
    return std::nullopt;
  return term == term_ ? ends_.begin()->first : wall_time::min();
}

void sessions::loaded() {
  for (auto& [id, x] : open_) {
    ends_.emplace(x.ends, id);
    kept_ += x.kept.size();
    for (auto& y : x.kept)
      answer_bytes_ += answer_size(y);
  }
}

// -- operations ---------------------------------------------------------------

sessions::past sessions::use(operation_id id, uint64_t done_below,
                             wall_time now) {
  auto i = open_.find(id.session);
  if (i == open_.end())
    return {.is_too_late = true};
  auto& x = i->second;
  end_at(id.session, x, now + x.time_to_live);
  x.first = std::max(x.first, std::min(done_below, id.number));
  while (!x.kept.empty() && x.kept.front().number < x.first)
    forget_oldest(x);
  // No number follows the highest one, so it could not be forgotten.
  if (id.number < x.first || id.number == UINT64_MAX)
    return {.is_too_late = true};
  auto place = place_of_number(x.kept, id.number);
  auto is_known = place != x.kept.end() && place->number == id.number;
  return {.end = is_known ? &*place : nullptr,
          .client = x.is_hidden ? session_id{} : id.session};
}

void sessions::keep(operation_id id, entry_id entry,
                    std::optional<bytes_view> answer) {
  auto& x = open_.at(id.session);
  auto place = x.kept.insert(place_of_number(x.kept, id.number),
                             {.number = id.number, .entry = entry});
  if (answer && answer->size() <= max_answer_bytes)
    place->answer.emplace(as_text(*answer));
  ++kept_;
  answer_bytes_ += answer_size(*place);
  if (x.kept.size() > max_kept)
    forget_oldest(x);
  if (kept_ > max_kept_in_all)
    trim_sessions();
  if (answer_bytes_ > max_answer_bytes_in_all)
    trim_answers();
}

void sessions::forget_oldest(session& x) {
  x.first = std::max(x.first, x.kept.front().number + 1);
  forget_answer(x.kept.front());
  x.kept.pop_front();
  --kept_;
}

void sessions::forget_answer(kept_operation& x) {
  answer_bytes_ -= answer_size(x);
  x.answer.reset();
}

/// Shortens the sessions that keep the most. Frees a quarter, so that it is rare.
void sessions::trim_sessions() {
  for (auto most = max_kept / 2; kept_ > max_kept_in_all / 4 * 3; most /= 2)
    for (auto& [id, x] : open_)
      while (x.kept.size() > most)
        forget_oldest(x);
}

/// The same for the largest answers.
void sessions::trim_answers() {
  constexpr auto goal = max_answer_bytes_in_all / 4 * 3;
  for (auto most = max_answer_bytes / 2; answer_bytes_ > goal; most /= 2)
    for (auto& [id, x] : open_)
      for (auto& y : x.kept)
        if (answer_bytes_ > goal && answer_size(y) > most)
          forget_answer(y);
}

} // namespace caf::raft::core
