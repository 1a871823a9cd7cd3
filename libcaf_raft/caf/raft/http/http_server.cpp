#include "caf/raft/http/http_server.hpp"

#include "caf/raft/actor.hpp"
#include "caf/raft/http/http_acceptor.hpp"
#include "caf/raft/http/http_worker.hpp"

#include <pthread.h>

#include <csignal>
#include <cstddef>
#include <thread>
#include <utility>

namespace caf::raft::admin {

namespace {

/// One for the node's I/O thread, and one for each other thread.
size_t workers_for(const http_settings& cfg) {
  return cfg.threads > 1 || cfg.max_on_io_thread == 0 ? cfg.threads + 1 : 1;
}

void run_on_this_thread(http_worker& worker) {
  pthread_setname_np(pthread_self(), "raft.http");
  // OpenSSL also writes to connections that the client has closed.
  sigset_t pipe;
  sigemptyset(&pipe);
  sigaddset(&pipe, SIGPIPE);
  pthread_sigmask(SIG_BLOCK, &pipe, nullptr);
  worker.run();
}

} // namespace

struct http_server::parts {
  parts(actor_system& sys, group_finder groups, const http_settings& cfg)
    : env(sys, std::move(groups), cfg, workers_for(cfg)),
      released(std::make_shared<countdown>(workers_for(cfg))) {
    // nop
  }

  void start(http_worker& worker) {
    replies.push_back(spawn_at<http_replies_state>(
      env.system, placement::io_thread, &worker, released));
    if (worker.is_on_io_thread())
      return;
    worker.begin(replies.back());
    threads.emplace_back(run_on_this_thread, std::ref(worker));
  }

  http_environment env;
  http_workers workers;
  /// The I/O thread does not use the workers any more.
  std::shared_ptr<countdown> released;
  std::vector<http_replies_actor> replies;
  std::vector<std::thread> threads;
  std::unique_ptr<http_acceptor> acceptor;
};

http_server::http_server(actor_system& sys, group_finder groups,
                         const http_settings& cfg,
                         const std::vector<int>& listeners)
  : parts_(std::make_unique<parts>(sys, std::move(groups), cfg)) {
  auto& workers = parts_->workers;
  for (size_t i = 0; i < workers_for(cfg); ++i)
    workers.push_back(std::make_unique<http_worker>(parts_->env, i, i == 0));
  if (workers.size() > 1)
    parts_->env.other_worker = [&workers] { return &least_busy(workers); };
  parts_->acceptor = std::make_unique<http_acceptor>(workers, listeners);
  for (auto& x : workers)
    parts_->start(*x);
  workers.back()->post([&acceptor = *parts_->acceptor] { acceptor.begin(); });
}

http_server::http_server(actor_system& sys, const group_target& group,
                         const http_settings& cfg,
                         const std::vector<int>& listeners)
  : http_server(sys, group_finder{[group](group_id) { return group; }}, cfg,
                listeners) {
  // nop
}

http_server::~http_server() {
  constexpr auto never = std::chrono::steady_clock::time_point::max();
  for (auto& x : parts_->workers)
    x->post([&worker = *x] { worker.stop(); });
  for (auto& x : parts_->threads)
    x.join();
  for (auto& x : parts_->replies)
    post_from_outside(x, stopped{});
  parts_->released->wait_until(never);
  parts_->env.worked.wait_until(never);
}

void http_server::announce_shutdown() {
  parts_->env.statistics.is_stopping = true;
}

void http_server::finish() {
  parts_->workers.back()->post([&all = *parts_] {
    all.acceptor->finish();
    // Each gets its last connections before.
    for (auto& x : all.workers)
      x->post([&worker = *x] { worker.finish(); });
  });
}

bool http_server::await_taken(std::chrono::milliseconds limit) const {
  return parts_->env.taken.wait_for(limit);
}

bool http_server::await_end(std::chrono::milliseconds limit) const {
  return parts_->env.ended.wait_for(limit);
}

http_counters http_server::counters() const {
  return parts_->env.statistics.totals();
}

} // namespace caf::raft::admin
