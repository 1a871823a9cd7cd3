#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <utility>

namespace caf::raft {

/// The number of elections that a node holds, for `election_limit`. Its groups may run
/// on several threads.
using election_count = std::atomic<size_t>;

/// Counts as one election while it exists.
class running_election {
public:
  explicit running_election(std::shared_ptr<election_count> count)
    : count_(std::move(count)) {
    ++*count_;
  }

  ~running_election() {
    --*count_;
  }

  running_election(const running_election&) = delete;
  running_election& operator=(const running_election&) = delete;

private:
  std::shared_ptr<election_count> count_;
};

} // namespace caf::raft
