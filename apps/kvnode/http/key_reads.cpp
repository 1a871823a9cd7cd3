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
  if (request.kind != raft::request_kind::query || size_ >= max_queued_bytes)
    return false;
  size_ += size_of(new_.emplace_back(read{id, std::move(request.key)}));
  time_left_ = std::max(time_left_, time_left);
  return true;
}

answer key_reads::look_up(const read& x) {
  if (value_.capacity() > max_kept_value)
    value_ = {};
  auto version = look_up_(x.key, value_);
  if (!version)
    return {.kind = answer::kind_t::not_found};
  return {.kind = answer::kind_t::found, .version = version, .value = value_};
}

void key_reads::ask(std::vector<raft::batched_request>& to) {
  if (new_.empty())
    return;
  auto id = new_.front().id;
  to.push_back(
    {id, raft::request_kind::barrier, {}, std::exchange(time_left_, {}), 0});
  asked_.emplace(id, std::exchange(new_, {}));
}

} // namespace kvnode
