#include "kvnode/http/key_reads.hpp"

#include <algorithm>

namespace kvnode {

namespace {

/// How many bytes may wait. Further reads go to the group, which refuses them
/// if too many requests wait there, too.
constexpr size_t max_queued_bytes = 4 << 20;

/// The largest buffer that is kept for the next value.
constexpr size_t max_kept_value = 64 << 10;

} // namespace

key_reads::key_reads(key_lookup look_up) : look_up_(std::move(look_up)) {
  // nop
}

bool key_reads::take(raft::request_id id, ask_key& request,
                     raft::timespan time_left) {
  auto by_lease = request.mode.kind == raft::read_as::kind::lease;
  auto is_current = by_lease
                    || request.mode.kind == raft::read_as::kind::linearizable;
  if (request.kind != raft::request_kind::query || !is_current
      || size_ >= max_queued_bytes)
    return false;
  auto& batch = by_lease ? new_with_lease_ : new_;
  size_ += size_of(batch.emplace_back(read{id, std::move(request.key)}));
  time_left_ = std::max(time_left_, time_left);
  return true;
}

looked_up key_reads::look_up(const read& x, const raft::outcome& barrier) {
  if (value_.capacity() > max_kept_value)
    value_ = {};
  auto version = look_up_(x.key, value_);
  // The key may have been written since the barrier.
  auto stamp = barrier.stamp;
  stamp.index.value = std::max(stamp.index.value, version.value);
  if (!version)
    return {{.kind = answer::kind_t::not_found}, barrier.times, stamp};
  return {{.kind = answer::kind_t::found, .version = version, .value = value_},
          barrier.times,
          stamp};
}

void key_reads::ask(std::vector<raft::batched_request>& to) {
  auto ask_for = [&](std::vector<read>& batch,
                     const raft::read_as::mode& mode) {
    if (batch.empty())
      return;
    auto id = batch.front().id;
    to.push_back({.id = id,
                  .kind = raft::request_kind::barrier,
                  .payload = {},
                  .time_left = time_left_,
                  .mode = mode});
    asked_.emplace(id, std::exchange(batch, {}));
  };
  ask_for(new_, raft::read_as::linearizable{});
  ask_for(new_with_lease_, raft::read_as::lease{});
  time_left_ = {};
}

} // namespace kvnode
