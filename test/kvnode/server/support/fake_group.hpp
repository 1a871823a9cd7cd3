#pragma once

#include "kvnode/store/kv_store.hpp"
#include "kvnode/text.hpp"

#include <caf/raft/actor.hpp>
#include <caf/raft/http/http_actors.hpp>

#include <mutex>
#include <vector>

namespace kvnode::testing {

/// A request that the fake group has not answered.
struct held_request : raft::batched_request {
  raft::batch_client_actor reply_to;
};

/// Shared by a test and its fake group.
class group_control {
public:
  /// Makes the group keep requests until the test answers them.
  void hold() {
    std::lock_guard guard{mutex_};
    holding_ = true;
  }

  /// @returns Whether the request was kept.
  bool keep(const held_request& request) {
    std::lock_guard guard{mutex_};
    if (holding_)
      held_.push_back(request);
    return holding_;
  }

  bool holding() {
    std::lock_guard guard{mutex_};
    return holding_;
  }

  std::vector<held_request> held() {
    std::lock_guard guard{mutex_};
    return held_;
  }

private:
  std::mutex mutex_;
  bool holding_ = false;
  std::vector<held_request> held_;
};

/// A group of one member without Raft: applies commands at once.
class fake_group_state {
public:
  using handle = group_target;
  static constexpr const char* name = "fake_group";

  fake_group_state(caf::scheduled_actor* self,
                   std::shared_ptr<group_control> control);

  handle::behavior_type make_behavior();

  /// The status of every fake group.
  static raft::status sample_status();

private:
  void on(const raft::submit_batch& msg);
  raft::outcome execute(const raft::batched_request& request);
  void on(const raft::get_status& msg);
  void on(const raft::get_log& msg);
  void on(const raft::transfer_leadership& msg);
  void on(const raft::change_members& msg);
  void on(const raft::request_snapshot& msg);

  caf::scheduled_actor* self_;
  std::shared_ptr<group_control> control_;
  kv_store store_;
  raft::entries log_;
};

} // namespace kvnode::testing
