#include "caf/raft/http/grpc_tally.hpp"

#include <algorithm>
#include <bit>

namespace caf::raft::admin {

void grpc_tally::count_end(size_t method, grpc_code code, timespan time) {
  auto& to = methods_.at(method);
  auto units = static_cast<uint64_t>(time / latency_bound(0));
  to.by_code[static_cast<size_t>(code)] += 1;
  to.by_time[std::min<size_t>(std::bit_width(units), latency_bounds)] += 1;
  to.microseconds += static_cast<uint64_t>(time / std::chrono::microseconds{1});
}

void grpc_tally::add_to(method_counts& sum, size_t method) const {
  auto& from = methods_.at(method);
  for (size_t i = 0; i < num_codes; ++i)
    if (auto count = from.by_code[i].get())
      sum.ended[static_cast<grpc_code>(i)] += count;
  uint64_t below = 0;
  for (size_t i = 0; i < sum.below.size(); ++i)
    sum.below[i] += below += from.by_time[i].get();
  sum.time += std::chrono::microseconds(from.microseconds.get());
  sum.started += from.started.get();
}

} // namespace caf::raft::admin
