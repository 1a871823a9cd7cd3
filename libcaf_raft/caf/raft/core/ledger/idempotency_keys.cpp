#include "caf/raft/core/ledger/idempotency_keys.hpp"

#include <algorithm>
#include <cstring>

namespace caf::raft::core {

namespace {

/// In one operation, since a full table would hold up the applier.
constexpr size_t max_freed_keys = 64;

/// Precedes the answer of a key in a snapshot.
struct saved_key {
  std::array<uint64_t, 2> key;
  uint64_t request;
  int64_t ends;
  uint32_t verdict;
  uint32_t answer_size;
};

static_assert(sizeof(saved_key) == 40);

} // namespace

idempotency_keys::past idempotency_keys::use(const op::keyed& x,
                                             wall_time now) {
  for (size_t i = 0; i < max_freed_keys && !kept_.empty()
                     && kept_.begin()->first.first <= now;
       ++i)
    forget(kept_.begin()->first);
  auto end = ends_.find(x.key);
  if (end != ends_.end() && end->second <= now) {
    forget({end->second, x.key});
    return {key_verdict::applied};
  }
  if (end == ends_.end())
    return {kept_.size() < max_keys ? key_verdict::applied
                                    : key_verdict::no_room};
  auto& found = kept_.at({end->second, x.key});
  if (found.request != x.request)
    return {key_verdict::other_request};
  return {found.verdict, as_bytes(found.answer)};
}

void idempotency_keys::keep(const op::keyed& x, wall_time now, past result) {
  if (result.answer.size() > max_answer_bytes)
    result = {key_verdict::answer_lost};
  auto lifetime = std::clamp(x.lifetime, timespan{}, op::keyed::max_lifetime);
  add({now + lifetime, x.key}, x.request, result);
  while (large_answer_bytes_ > max_answer_bytes_in_all)
    drop_first_large_answer();
}

bytes idempotency_keys::save() const {
  bytes result;
  result.reserve(kept_.size() * (sizeof(saved_key) + small_answer_bytes)
                 + large_answer_bytes_);
  for (auto& [at, x] : kept_) {
    saved_key head{at.second, x.request, at.first.time_since_epoch().count(),
                   static_cast<uint32_t>(x.verdict),
                   static_cast<uint32_t>(x.answer.size())};
    for (auto part : {std::as_bytes(std::span{&head, 1}), as_bytes(x.answer)})
      result.insert(result.end(), part.begin(), part.end());
  }
  return result;
}

bool idempotency_keys::load(bytes_view from) {
  for (saved_key head{}; from.size() >= sizeof(head);) {
    std::memcpy(&head, from.data(), sizeof(head));
    from = from.subspan(sizeof(head));
    if (head.answer_size > from.size()
        || !add({wall_time{timespan{head.ends}}, head.key}, head.request,
                {static_cast<key_verdict>(head.verdict),
                 from.first(head.answer_size)}))
      return false;
    from = from.subspan(head.answer_size);
  }
  return from.empty();
}

bool idempotency_keys::add(const end_of_key& at, uint64_t request,
                           past result) {
  if (!ends_.emplace(at.second, at.first).second)
    return false;
  kept_.emplace_hint(kept_.end(), at,
                     kept_key{request, result.verdict,
                              std::string{as_text(result.answer)}});
  if (result.answer.size() > small_answer_bytes) {
    large_answers_.insert(at);
    large_answer_bytes_ += result.answer.size();
  }
  return true;
}

void idempotency_keys::forget(end_of_key at) {
  auto found = kept_.extract(at);
  if (large_answers_.erase(at) > 0)
    large_answer_bytes_ -= found.mapped().answer.size();
  ends_.erase(at.second);
}

void idempotency_keys::drop_first_large_answer() {
  auto& x = kept_.at(large_answers_.extract(large_answers_.begin()).value());
  large_answer_bytes_ -= std::exchange(x.answer, {}).size();
  x.verdict = key_verdict::answer_lost;
}

} // namespace caf::raft::core
