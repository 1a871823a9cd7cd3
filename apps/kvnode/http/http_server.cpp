#include "kvnode/http/http_server.hpp"

#include "kvnode/http/http_worker.hpp"
#include "kvnode/store/answer_budget.hpp"

#include <caf/raft/actor.hpp>

#include <pthread.h>

#include <cstddef>
#include <utility>

namespace kvnode {

namespace {

/// One for the node's I/O thread, and one for each other thread.
size_t workers_for(const http_settings& cfg) {
  return cfg.threads > 1 ? cfg.threads + 1 : 1;
}

} // namespace

http_server::http_server(caf::actor_system& sys, group_front group,
                         const http_settings& cfg,
                         const std::vector<int>& listeners)
  : env_(sys, std::move(group), cfg, workers_for(cfg)),
    released_(std::make_shared<raft::countdown>(workers_for(cfg))) {
  if (cfg.answers)
    cfg.answers->count_unread(
      [this] { return env_.statistics.unread_bytes.load(); });
  for (size_t i = 0; i < workers_for(cfg); ++i)
    workers_.push_back(std::make_unique<http_worker>(env_, i, i == 0));
  if (workers_.size() > 1)
    env_.other_worker = [this] { return &least_busy(workers_); };
  acceptor_ = std::make_unique<http_acceptor>(workers_, listeners);
  for (auto& x : workers_)
    start(*x);
  workers_.back()->post([this] { acceptor_->begin(); });
}

void http_server::start(http_worker& worker) {
  auto replies = raft::spawn_at<http_replies_state>(
    env_.system, raft::placement::io_thread, &worker, released_);
  replies_.push_back(replies);
  if (worker.is_on_io_thread())
    return;
  worker.begin(replies);
  threads_.emplace_back([&worker] {
    pthread_setname_np(pthread_self(), "kvnode.http");
    worker.run();
  });
}

http_server::~http_server() {
  if (env_.cfg.answers)
    env_.cfg.answers->count_unread(nullptr);
  for (auto& x : workers_)
    x->post([&worker = *x] { worker.stop(); });
  for (auto& x : threads_)
    x.join();
  for (auto& x : replies_)
    raft::post_from_outside(x, end_replies{});
  released_->wait_until(std::chrono::steady_clock::time_point::max());
}

void http_server::finish() {
  workers_.back()->post([this] {
    acceptor_->finish();
    // Each gets its last connections before.
    for (auto& x : workers_)
      x->post([&worker = *x] { worker.finish(); });
  });
}

} // namespace kvnode
