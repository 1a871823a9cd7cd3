#include "kvnode/process/founder_choice.hpp"

#include "kvnode/store/key_table.hpp"

#include <algorithm>

namespace kvnode {

namespace {

constexpr uint64_t source_bits = 0xffff'f000'0000'0000;
constexpr uint64_t revision_bits = 0x0000'0fff'ff00'0000;
constexpr uint64_t random_bits = 0x0000'0000'00ff'ffff;

bool share(raft::cluster_id x, raft::cluster_id y, uint64_t bits) {
  return ((x.value ^ y.value) & bits) == 0;
}

} // namespace

raft::cluster_id restored_id(raft::cluster_id source, raft::index_t revision,
                             uint64_t random) {
  auto of_source = sip_hash({source.value, 0}, "source");
  auto of_revision = sip_hash({source.value, revision.value}, "revision");
  return raft::cluster_id{(of_source & source_bits)
                          | (of_revision & revision_bits)
                          | (random & random_bits) | 1};
}

void founder_choice::hear(restored_member other, bool has_begun,
                          raft::time_point now) {
  if (!share(other.cluster, self_.cluster, source_bits))
    return;
  // A cluster that serves another revision may only be down for a restart.
  auto lasts = has_begun && !share(other.cluster, self_.cluster, revision_bits);
  others_[other.id] = {other.cluster, has_begun,
                       lasts ? raft::time_point::max() : now + silence_};
}

founder_choice::decision founder_choice::decide(raft::time_point now) const {
  decision result;
  size_t present = 0;
  auto begins_at = started_ + silence_;
  for (auto& [id, x] : others_) {
    if (x.valid_until <= now)
      continue;
    if (!share(x.cluster, self_.cluster, revision_bits))
      return {step::conflict, {id, x.cluster}};
    ++present;
    if (x.has_begun)
      result = {step::join, {id, x.cluster}};
    // A higher one waits for us, unless it had begun just before it heard of us.
    begins_at = std::max(begins_at, id < self_.id ? raft::time_point::max()
                                                  : started_ + 2 * silence_);
  }
  if (result.next == step::wait && now >= begins_at && present >= company_)
    result.next = step::begin;
  return result;
}

} // namespace kvnode
