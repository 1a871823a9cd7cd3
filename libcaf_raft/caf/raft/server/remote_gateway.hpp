#pragma once

#include "caf/raft/data/remote_messages.hpp"
#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/remote_group.hpp"

#include <map>
#include <string>

namespace caf::raft {

/// Publishes the group of this member to processes that are no members:
/// forwards their requests, and returns the outcomes.
class remote_gateway_state {
public:
  using handle = remote_gateway_actor;
  static constexpr const char* name = "raft.remote_gateway";

  remote_gateway_state(scheduled_actor* self, published_group group);

  handle::behavior_type make_behavior();

private:
  /// A request of another process.
  struct question {
    strong_actor_ptr from;
    uint64_t id = 0;
    remote_kind kind = remote_kind::look;
    bool wants_types = false;
  };

  void on(const std::string& text);
  void on(outcome& msg);
  void on(const status_report& msg);
  void on_ended();
  void answer(request_id id, remote_answer x);

  scheduled_actor* self_;
  published_group group_;
  std::map<request_id, question> open_;
  request_id last_;
};

} // namespace caf::raft
