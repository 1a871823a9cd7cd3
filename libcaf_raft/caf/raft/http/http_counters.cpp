#include "caf/raft/http/http_counters.hpp"

namespace caf::raft::admin {

void http_tally::add_answers_to(answer_counts& sum) const {
  for (size_t method = 0; method < num_methods; ++method)
    for (size_t i = 0; i < num_statuses; ++i)
      if (auto count = answers_[method * num_statuses + i].load())
        sum[{static_cast<http_method>(method),
             static_cast<unsigned>(first_status + i)}]
          += count;
}

void http_tally::add_calls_to(call_counts& sum) const {
  for (size_t i = 0; i < num_codes; ++i)
    if (auto count = calls_[i].load())
      sum[static_cast<grpc_code>(i)] += count;
}

http_counters http_statistics::totals() const {
  http_counters result;
  for (auto& x : tallies_) {
    result.connections += x.connections;
    result.requests += x.requests;
  }
  return result;
}

answer_counts http_statistics::answers() const {
  answer_counts result;
  for (auto& x : tallies_)
    x.add_answers_to(result);
  return result;
}

call_counts http_statistics::calls() const {
  call_counts result;
  for (auto& x : tallies_)
    x.add_calls_to(result);
  return result;
}

} // namespace caf::raft::admin
