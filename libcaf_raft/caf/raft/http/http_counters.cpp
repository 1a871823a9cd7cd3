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

http_counters http_statistics::totals() const {
  http_counters result;
  for (auto& x : tallies_) {
    result.connections += x.connections;
    result.requests += x.requests;
    result.grpc_received_bytes += x.grpc.received_bytes.get();
    result.grpc_sent_bytes += x.grpc.sent_bytes.get();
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
  method_counts all;
  for (auto& x : tallies_)
    for (size_t method = 0; method <= grpc_tally::unknown_method; ++method)
      x.grpc.add_to(all, method);
  return all.ended;
}

method_counts http_statistics::calls_of(size_t method) const {
  method_counts result;
  for (auto& x : tallies_)
    x.grpc.add_to(result, method);
  return result;
}

} // namespace caf::raft::admin
