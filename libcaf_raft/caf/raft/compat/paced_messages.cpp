#include "caf/raft/compat/paced_messages.hpp"

#include <caf/io/network/multiplexer.hpp>

#include <algorithm>
#include <deque>
#include <memory>

namespace caf::raft::detail {

namespace {

/// The messages of one event loop that wait. It exists only while there are some.
struct paced_queue {
  io::network::multiplexer* loop = nullptr;
  std::deque<std::pair<strong_actor_ptr, mailbox_element_ptr>> waiting{};
};

/// A share is so many messages, or this part of a long queue. The part bounds the
/// wait if other work makes the turns long.
constexpr size_t least_share = 16;
constexpr size_t most_shares = 48;

thread_local std::weak_ptr<paced_queue> of_thread;

void deliver_share_soon(const std::shared_ptr<paced_queue>& queue) {
  queue->loop->post([queue] {
    auto& xs = queue->waiting;
    auto share = std::max(least_share, xs.size() / most_shares);
    for (; share > 0 && !xs.empty(); --share, xs.pop_front())
      xs.front().first->get()->enqueue(std::move(xs.front().second),
                                       queue->loop);
    if (!xs.empty())
      deliver_share_soon(queue);
  });
}

} // namespace

void enqueue_paced(scheduled_actor* self, mailbox_element_ptr msg) {
  auto* loop = dynamic_cast<io::network::multiplexer*>(self->context());
  if (loop == nullptr) {
    self->enqueue(std::move(msg), self->context());
    return;
  }

  auto queue = of_thread.lock();
  if (!queue || queue->loop != loop) {
    of_thread = queue = std::make_shared<paced_queue>();
    queue->loop = loop;
  }
  if (queue->waiting.empty())
    deliver_share_soon(queue);
  queue->waiting.emplace_back(actor_cast<strong_actor_ptr>(self),
                              std::move(msg));
}

bool is_thread_behind() {
  constexpr size_t several = 8;
  auto queue = of_thread.lock();
  return queue && queue->waiting.size() > several * least_share;
}

} // namespace caf::raft::detail
