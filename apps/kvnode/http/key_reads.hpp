#pragma once

#include "kvnode/http/http_settings.hpp"
#include "kvnode/requests/answers.hpp"
#include "kvnode/requests/routes.hpp"

#include <caf/raft/requests.hpp>

#include <cstddef>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace kvnode {

/// The linearizable reads of one worker that look up a key. Its own thread does
/// that, so that the group's thread has no work for each of them.
///
/// The group only says when: all reads that arrive in a turn share one barrier.
/// When that is reached, this member has applied everything that was
/// acknowledged before they arrived (§6.4). From then on its state is never
/// older, and a newer one is as good: the read takes place when the key is
/// looked up. Reads that accept a lease have a barrier of their own.
class key_reads {
public:
  explicit key_reads(key_lookup look_up);

  /// Takes a read, unless it is of another kind or too many are waiting.
  bool take(raft::request_id id, ask_key& request, raft::timespan time_left);

  /// Adds the barriers that the reads since the last call share, if there are any.
  void ask(std::vector<raft::batched_request>& to);

  /// Calls `f` with the id and the result of each request that this outcome
  /// answers: with a `looked_up` for each read that shares it, with the outcome
  /// if they have failed or if the group has answered the request itself.
  template <class F>
  void settle(const raft::outcome& reply, F f) {
    auto found = asked_.extract(reply.id);
    if (found.empty())
      return f(reply.id, reply);
    for (auto& x : found.mapped()) {
      size_ -= size_of(x);
      if (reply.code == raft::errc::none)
        f(x.id, look_up(x, reply));
      else
        f(x.id, reply);
    }
  }

private:
  struct read {
    raft::request_id id;
    std::string key;
  };

  static size_t size_of(const read& x) {
    return sizeof(x) + x.key.size();
  }

  looked_up look_up(const read& x, const raft::outcome& barrier);

  key_lookup look_up_;
  /// The value that was looked up last.
  raft::bytes value_;
  std::vector<read> new_;
  std::vector<read> new_with_lease_;
  /// The longest time that a client of these waits.
  raft::timespan time_left_{};
  /// By the id of the barrier, which is that of the first read.
  std::unordered_map<raft::request_id, std::vector<read>> asked_;
  size_t size_ = 0;
};

} // namespace kvnode
