#include "caf/raft/core/read_queue.hpp"

#include "caf/raft/assert.hpp"

#include <utility>

namespace caf::raft::core {

void read_queue::add(requester new_reader) {
  waiting_.push_back(new_reader);
}

std::optional<time_point> read_queue::newest_start() const {
  if (underway_.empty())
    return std::nullopt;
  return underway_.back().since;
}

void read_queue::start(round_t round, index_t commit, time_point now) {
  CAF_RAFT_ASSERT(is_waiting());
  CAF_RAFT_ASSERT(round > newest_);
  newest_ = round;
  underway_.push_back({round, commit, now, std::exchange(waiting_, {})});
}

read_queue::confirmed_reads
read_queue::confirm(const std::function<bool(round_t)>& is_answered) {
  confirmed_reads result;
  while (!underway_.empty() && is_answered(underway_.front().round)) {
    auto& next = underway_.front();
    result.index = next.index;
    result.readers.insert(result.readers.end(), next.readers.begin(),
                          next.readers.end());
    underway_.pop_front();
  }
  return result;
}

std::vector<requester> read_queue::take_all() {
  auto result = confirm([](round_t) { return true; }).readers;
  result.insert(result.end(), waiting_.begin(), waiting_.end());
  waiting_.clear();
  return result;
}

} // namespace caf::raft::core
