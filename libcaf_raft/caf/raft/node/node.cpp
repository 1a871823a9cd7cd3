#include "caf/raft/node.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/data/deadline.hpp"
#include "caf/raft/node/node_impl.hpp"

#include <algorithm>

// A running node, and its end. It begins in node_start.cpp, and gets its groups in
// node_groups.cpp.

namespace caf::raft {

bool node::impl::stop(timespan limit) {
  std::unique_lock guard{mutex};
  has_ended = true;
  running->set_stopping();
  file_task.reset();
  limit = std::clamp(limit, timespan{}, longest_wait);
  auto deadline = std::chrono::steady_clock::now() + limit;
  // Groups transfer their leadership and answer clients while the connections
  // still work. A group that this member was removed from has ended already
  // and sends no `stopped`, so count the ends of the actors instead.
  auto groups_ended = std::make_shared<countdown>(groups.size());
  for (auto& [id, x] : groups) {
    x->attach_functor([groups_ended] { groups_ended->report(); });
    post_from_outside(x, stop_group{limit * 3 / 4, stop_listener{}});
  }
  auto in_order = groups_ended->wait_until(deadline);
  if (parts) {
    // For the ports. The log keeps the directory open until all writes are
    // durable.
    closed->expect_another();
    parts->stop(stop_listener{});
  }
  groups.clear();
  running->clear();
  parts.reset();
  guard.unlock();
  return closed->wait_until(deadline) && calls->wait_until(deadline)
         && in_order;
}

node::~node() {
  auto& sys = impl_->sys;
  std::unique_lock guard{impl_->mutex};
  impl_->has_ended = true;
  guard.unlock();
  auto end = [self = impl_] {
    self->stop(std::chrono::seconds(5));
    // A factory may use objects that the application destroys after its node.
    self->calls->wait_for(longest_wait);
  };
  if (detail::may_wait(sys, "~node", detail::all_groups))
    end();
  else
    sys.spawn<detached>(end); // The actor system waits for it.
}

bool node::drain(bool on, timespan limit) {
  if (!impl_->parts)
    return true;
  auto done = std::make_shared<countdown>(1);
  post_from_outside(impl_->parts->actors().node,
                    drain_node{on, [done] { done->report(); }});
  return on && detail::may_wait(impl_->sys, "node::drain", detail::all_groups)
         && done->wait_for(std::min(limit, longest_wait));
}

bool node::stop(timespan limit) {
  auto ok = detail::may_wait(impl_->sys, "node::stop", detail::all_groups);
  // Not to the log, whose function may be the caller.
  if (!ok)
    detail::write_last_words("caf_raft: " + ok.error().text);
  return ok && impl_->stop(limit);
}

const std::string& node::address() const {
  return impl_->address;
}

std::shared_ptr<const running_groups> node::groups() const {
  return impl_->running;
}

actor_system& node::system() const {
  return impl_->sys;
}

const node_settings& node::config() const {
  return impl_->cfg;
}

logger node::log() const {
  return impl_->say;
}

void node::report_certificate(const detail::reported_certificate& x) {
  impl_->certificates->add(x.context);
}

std::vector<foreign_member> node::take_foreign_members() {
  return impl_->foreign->take();
}

} // namespace caf::raft
