#include "caf/raft/core/ledger/sessions.hpp"

namespace caf::raft::core {

void sessions::open(session_id id, timespan time_to_live, wall_time now) {
  open_[id] = {time_to_live, now + time_to_live};
  ends_.emplace(now + time_to_live, id);
}

bool sessions::renew(session_id id, wall_time now) {
  auto i = open_.find(id);
  if (i == open_.end())
    return false;
  auto& x = i->second;
  if (x.ends != now + x.time_to_live) {
    auto place = ends_.extract({x.ends, id});
    place.value().first = x.ends = now + x.time_to_live;
    ends_.insert(std::move(place));
  }
  return true;
}

bool sessions::close(session_id id) {
  auto found = open_.extract(id);
  if (found)
    ends_.erase({found.mapped().ends, id});
  return !found.empty();
}

std::vector<session_id> sessions::expire(wall_time now) {
  std::vector<session_id> result;
  while (!ends_.empty() && ends_.begin()->first <= now) {
    result.push_back(ends_.begin()->second);
    close(result.back());
  }
  return result;
}

std::optional<wall_time> sessions::next_end() const {
  if (ends_.empty())
    return std::nullopt;
  return ends_.begin()->first;
}

void sessions::loaded() {
  for (auto& [id, x] : open_)
    ends_.emplace(x.ends, id);
}

} // namespace caf::raft::core
