#pragma once

#include "caf/raft/http/descriptor_watch.hpp"
#include "caf/raft/http/event_loop.hpp"
#include "caf/raft/http/group_requests.hpp"
#include "caf/raft/http/http_actors.hpp"
#include "caf/raft/http/http_connection.hpp"
#include "caf/raft/http/http_counters.hpp"
#include "caf/raft/http/http_settings.hpp"
#include "caf/raft/http/turn_pacing.hpp"
#include "caf/raft/support/countdown.hpp"

#include <caf/actor_system.hpp>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace caf::raft::admin {

class http_worker;

/// Shared by the workers of a server.
struct http_environment {
  http_environment(caf::actor_system& sys, group_finder find, http_settings x,
                   size_t workers)
    : system(sys),
      find_group(std::move(find)),
      cfg(std::move(x)),
      statistics(workers),
      taken(workers),
      ended(workers) {
    // nop
  }

  caf::actor_system& system;
  group_finder find_group;
  http_settings cfg;
  http_statistics statistics;
  /// Chooses a worker with a thread of its own; null if there is none.
  std::function<http_worker*()> other_worker;
  /// The workers have sent all requests to the group that had arrived before
  /// they had to finish.
  countdown taken;
  /// The workers have finished, and their connections have ended.
  countdown ended;
  /// No `ask_work` is running.
  countdown worked;
  /// How many of them have a thread.
  std::atomic<size_t> blocking = 0;
};

/// Serves some of the connections, on one thread. In each turn it handles all
/// that has happened, sends the new commands and queries to the group in one
/// message, so that the group's thread is woken once, and then sends the answers.
class http_worker final : private group_requests::owner {
public:
  /// @param number Its place in the statistics.
  /// @param is_on_io_thread Whether it runs on the node's I/O thread, on which
  ///                        replies arrive, instead of a thread of its own.
  http_worker(http_environment& env, size_t number, bool is_on_io_thread);

  ~http_worker();

  // -- for any thread ---------------------------------------------------------

  http_tally& tally() {
    return tally_;
  }

  /// Calls a function on the worker's thread, after those that were posted
  /// before.
  void post(std::function<void()> task) {
    loop_.post(std::move(task));
  }

  // -- for the I/O thread -----------------------------------------------------

  bool is_on_io_thread() const {
    return is_on_io_thread_;
  }

  /// Answers requests.
  /// @param reply Has the id that `ask` has given to the group.
  template <class Reply>
  void take(Reply reply) {
    if (is_on_io_thread_) {
      look_at_clock();
      answer(reply);
      end_turn();
    } else {
      post([this, reply = std::move(reply)]() mutable {
        look_at_clock();
        answer(reply);
      });
    }
  }

  // -- for the worker's thread ------------------------------------------------

  /// Call this before the first turn.
  void begin(const http_replies_actor& replies) {
    replies_ = replies;
  }

  /// Runs until `stop` is called.
  void run();

  void stop() {
    is_stopped_ = true;
  }

  /// @param waits Whether to wait if nothing has happened.
  void turn(bool waits);

  /// Serves a new connection, which the tally counts already.
  void add(uint64_t number, tcp_socket socket, bool is_beyond_limit);

  /// Answers the requests that have arrived, accepts no others, and ends the
  /// connections. If called again: at once.
  void finish();

  // -- for its connections and the acceptor -----------------------------------

  event_loop& loop() {
    return loop_;
  }

  const http_settings& settings() const {
    return env_.cfg;
  }

  http_statistics& statistics() {
    return env_.statistics;
  }

  /// The time of the last `look_at_clock`. A request needs the time in several
  /// places, and each look at the clock costs as much as a few of them.
  time_point now() const override {
    return now_;
  }

  /// Call this when something has happened.
  void look_at_clock() {
    now_ = event_loop::now();
  }

  /// Where to put received bytes. Used again by the next connection.
  std::span<char> buffer() {
    return buffer_;
  }

  /// `end_turn` of this connection is called at the end of the turn.
  void changed(http_connection& x);

  /// Gives a new connection of HTTP/2 to another thread if this is the I/O thread.
  /// It may carry hundreds of clients, whose work would delay consensus.
  /// @param stream Is null afterwards if the connection has moved.
  /// @param arrived All that was read from it.
  void hand_over(uint64_t number, std::unique_ptr<http_stream>& stream,
                 std::string arrived);

  /// A client has probably sent more than was received in this turn.
  void expect_more() {
    expects_more_ = true;
  }

  /// As `group_requests::ask`.
  void ask(http_connection& from, request_id id, group_id group,
           group_request& request, timespan time_left);

  server_view server() {
    return requests_.server();
  }

private:
  /// Causes a turn at the time that the application's part has asked for.
  struct alarm_clock final : event_loop::watcher {
    void on_event(uint32_t) override {
      // nop
    }

    void on_alarm() override {
      // nop
    }
  };

  http_connection& serve(uint64_t number, std::unique_ptr<http_stream> stream);

  // -- group_requests::owner
  call_table* calls_of(uint64_t connection) override;
  void send(group_id to, std::vector<batched_request> batch) override;
  void send(group_id to, request_id id, group_request& what,
            timespan time_left) override;
  void wake() override;

  void start_work(request_id id, ask_work work);

  void answer(outcome_batch& replies) {
    for (auto& x : replies.outcomes)
      requests_.on_batched(std::move(x));
  }

  template <class Reply>
  void answer(const Reply& reply) {
    requests_.on(reply);
  }

  void end_turn();
  void serve_changed();
  void rest_until(time_point end);

  http_environment& env_;
  http_tally& tally_;
  bool is_on_io_thread_;
  event_loop loop_;
  http_replies_actor replies_;
  group_requests requests_;
  alarm_clock part_alarm_;
  std::vector<char> buffer_;
  std::unordered_map<uint64_t, std::unique_ptr<http_connection>> connections_;
  /// Those whose `end_turn` has to be called.
  std::vector<http_connection*> changed_;
  turn_pacing pacing_;
  time_point now_ = event_loop::now();
  /// More events are ready, so the next turn begins at once.
  bool expects_more_ = false;
  bool is_finishing_ = false;
  bool has_ended_ = false;
  bool is_stopped_ = false;
};

/// Gives the replies of the group to a worker. If that runs on the I/O thread,
/// this actor also calls it whenever something has happened.
class http_replies_state {
public:
  using handle = http_replies_actor;
  static constexpr const char* name = "raft.http_replies";

  /// @param over Gets a report when the worker is not used any more.
  http_replies_state(caf::scheduled_actor* self, http_worker* worker,
                     std::shared_ptr<countdown> over);

  ~http_replies_state();

  template <class Reply>
  void take(Reply& msg) {
    worker_.take(std::move(msg));
  }

  void take(stopped&) {
    self_->quit();
  }

private:
  caf::scheduled_actor* self_;
  http_worker& worker_;
  std::shared_ptr<countdown> over_;
  std::optional<descriptor_watch> watch_;
};

} // namespace caf::raft::admin
