#include "kvnode/service/waiting_reads.hpp"

#include "kvnode/store/kv_requests.hpp"

#include <chrono>
#include <variant>

namespace kvnode {

namespace {

/// The memory for copies of reads. Further ones cannot wait.
constexpr size_t max_copied_bytes = 4 << 20;

/// The store builds an answer before it refuses it, so only a few try at once.
constexpr size_t max_repeated_reads = 2;

constexpr auto pause_without_room = std::chrono::milliseconds(2);
constexpr auto pause_between_sweeps = std::chrono::milliseconds(20);

/// With less time, a read would end in a timeout, which hides the reason.
constexpr auto least_time_to_repeat = std::chrono::milliseconds(50);

size_t memory_of_copy(const raft::batched_request& x) {
  constexpr size_t overhead = 512;
  return x.payload.size() + overhead;
}

bool says_busy(raft::bytes_view payload, raft::bytes_view encoded) {
  if (encoded.empty() || encoded.size() >= answer_budget::large)
    return false;
  auto asked = decode_any_query(payload);
  if (asked && std::holds_alternative<query>(*asked)) {
    auto found = decode_answer(encoded);
    return found && found->kind == answer::kind_t::busy;
  }
  auto found = decode_result(encoded);
  return found && found->error == store_error::busy;
}

} // namespace

void waiting_reads::sent(const raft::batched_request& x, raft::time_point now) {
  if (!budget_ || x.kind == raft::request_kind::command
      || bytes_ + memory_of_copy(x) > max_copied_bytes)
    return;
  bytes_ += memory_of_copy(x);
  reads_.emplace(x.id, read{x, now + x.time_left, budget_->refusals()});
}

bool waiting_reads::hold(const raft::outcome& x) {
  auto at = reads_.find(x.id);
  if (at == reads_.end())
    return false;
  auto& asked = at->second;
  if (std::exchange(asked.is_repeated, false))
    --repeated_;
  if (asked.refusals == budget_->refusals()
      || !says_busy(asked.request.payload, x.answer)) {
    forget(at);
    return false;
  }
  waiting_.emplace(std::pair{asked.deadline, x.id}, x);
  return true;
}

std::vector<raft::outcome>
waiting_reads::turn(raft::time_point now,
                    std::vector<raft::batched_request>& again) {
  std::vector<raft::outcome> refused;
  auto sweeps = now >= next_sweep_;
  if (sweeps)
    next_sweep_ = now + pause_between_sweeps;
  auto has_room = !waiting_.empty() && budget_->has_room(now);
  for (auto i = waiting_.begin(); i != waiting_.end();) {
    auto [deadline, id] = i->first;
    auto at = reads_.find(id);
    if (deadline - now < least_time_to_repeat || !may_wait_(id)) {
      refused.push_back(std::move(i->second));
      forget(at);
      i = waiting_.erase(i);
    } else if (has_room && repeated_ < max_repeated_reads) {
      ++repeated_;
      at->second.is_repeated = true;
      again.emplace_back(at->second.request).time_left = deadline - now;
      i = waiting_.erase(i);
    } else {
      i = sweeps ? std::next(i) : waiting_.end();
    }
  }
  return refused;
}

raft::time_point waiting_reads::next_turn(raft::time_point now) const {
  return waiting_.empty() ? raft::time_point::max() : now + pause_without_room;
}

void waiting_reads::forget(read_map::iterator at) {
  bytes_ -= memory_of_copy(at->second.request);
  reads_.erase(at);
}

} // namespace kvnode
