#include "kvnode/store/data_limit.hpp"

#include <algorithm>
#include <vector>

namespace kvnode {

cluster_limits limits_of_cluster(std::span<const member_limits> members) {
  constexpr uint64_t least_history = 1 << 20;
  constexpr uint64_t least_result = 16 << 20;
  auto or_endless = [](uint64_t x) { return x == 0 ? UINT64_MAX : x; };
  auto smallest = UINT64_MAX;
  auto memory = UINT64_MAX;
  std::vector<uint64_t> disks;
  uint32_t lacking = 0;
  for (auto& x : members) {
    // A lone member knows better than its record.
    lacking += x.lacks_space && members.size() > 1 ? 1 : 0;
    smallest = std::min(smallest, or_endless(x.max_data));
    memory = std::min(memory, or_endless(x.by_memory));
    disks.push_back(or_endless(x.by_disk));
  }
  std::sort(disks.begin(), disks.end());
  auto data = disks.empty() ? smallest
                            : std::min(smallest, disks[(disks.size() - 1) / 2]);
  // A result is copied several times on its way to the client.
  return {
    .data = data,
    .memory = memory,
    .history = std::max(data / 8, least_history),
    .history_memory = std::max(std::min(memory / 16, data / 2), least_history),
    .result = std::max(std::min(smallest / 8, memory / 16), least_result),
    .shortage = {lacking, lacking > 0 && lacking >= members.size() - lacking,
                 members.size() == 1 && members.front().lacks_space}};
}

bool is_up_to_date(const member_limits& told, const member_limits& present) {
  auto [less, more] = std::minmax(told.by_disk, present.by_disk);
  return told.max_data == present.max_data
         && told.by_memory == present.by_memory
         && told.lacks_space == present.lacks_space && more - less <= less / 8;
}

} // namespace kvnode
