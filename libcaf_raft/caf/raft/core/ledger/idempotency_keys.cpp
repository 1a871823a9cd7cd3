#include "caf/raft/core/ledger/idempotency_keys.hpp"

#include <algorithm>

namespace caf::raft::core {

idempotency_keys::past idempotency_keys::use(const op::keyed& x,
                                             wall_time now) {
  while (!large_answers_.empty() && large_answers_.begin()->first <= now)
    drop_first_large_answer();
  while (!ends_.empty() && ends_.begin()->first <= now)
    kept_.erase(ends_.extract(ends_.begin()).value().second);
  auto i = kept_.find(x.key);
  if (i == kept_.end())
    return {kept_.size() < max_keys ? key_verdict::applied
                                    : key_verdict::no_room};
  if (i->second.request != x.request)
    return {key_verdict::other_request};
  return {i->second.verdict, as_bytes(i->second.answer)};
}

void idempotency_keys::keep(const op::keyed& x, wall_time now, past result) {
  if (result.answer.size() > max_answer_bytes)
    result = {key_verdict::answer_lost};
  auto& added = kept_[x.key];
  added = {x.request,
           now + std::clamp(x.lifetime, timespan{}, op::keyed::max_lifetime),
           result.verdict, std::string{as_text(result.answer)}};
  add_to_indexes(x.key, added);
  while (large_answer_bytes_ > max_answer_bytes_in_all)
    drop_first_large_answer();
}

void idempotency_keys::loaded() {
  for (auto& [key, x] : kept_)
    add_to_indexes(key, x);
}

void idempotency_keys::add_to_indexes(const digest& key, const kept_key& x) {
  ends_.emplace(x.ends, key);
  if (x.answer.size() <= small_answer_bytes)
    return;
  large_answers_.emplace(x.ends, key);
  large_answer_bytes_ += x.answer.size();
}

void idempotency_keys::drop_first_large_answer() {
  auto& x = kept_.at(large_answers_.begin()->second);
  large_answers_.erase(large_answers_.begin());
  large_answer_bytes_ -= std::exchange(x.answer, {}).size();
  x.verdict = key_verdict::answer_lost;
}

} // namespace caf::raft::core
