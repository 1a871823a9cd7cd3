#pragma once

// For threads that are no actors: a request to the group, whose reply is a future.

#include <caf/raft/client.hpp>

#include <future>
#include <memory>
#include <utility>

namespace kvnode {

/// Fulfills a promise with the reply to one request. If the group drops the
/// request, this actor ends, which breaks the promise.
template <class Reply>
class reply_listener {
public:
  using handle = caf::raft::receiver_of<Reply>;
  static constexpr const char* name = "kvnode.reply_listener";

  reply_listener(caf::scheduled_actor* self,
                 std::shared_ptr<std::promise<Reply>> reply)
    : self_(self),
      reply_(std::move(reply)) {
    // nop
  }

  void on(const Reply& x) {
    reply_->set_value(x);
    self_->quit();
  }

private:
  caf::scheduled_actor* self_;
  std::shared_ptr<std::promise<Reply>> reply_;
};

/// Sends a request, whose `reply_to` it sets.
template <class Reply, class Request>
std::future<Reply> ask_group(const caf::raft::group_actor& group, Request x) {
  auto reply = std::make_shared<std::promise<Reply>>();
  auto result = reply->get_future();
  x.reply_to = caf::raft::spawn_at<reply_listener<Reply>>(
    group.home_system(), caf::raft::placement::scheduled, std::move(reply));
  caf::raft::post_from_outside(group, std::move(x));
  return result;
}

} // namespace kvnode
