#pragma once

#include "kvnode/http/descriptor_watch.hpp"
#include "kvnode/http/event_loop.hpp"
#include "kvnode/http/http_actors.hpp"
#include "kvnode/http/http_connection.hpp"
#include "kvnode/http/http_settings.hpp"
#include "kvnode/http/key_reads.hpp"
#include "kvnode/http/turn_pacing.hpp"
#include "kvnode/http/waiting_reads.hpp"
#include "kvnode/requests/http_counters.hpp"
#include "kvnode/watch/watch_hub.hpp"

#include <caf/raft/net/countdown.hpp>

#include <caf/actor_system.hpp>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <type_traits>
#include <unordered_map>
#include <utility>
#include <vector>

namespace kvnode {

class http_worker;

/// Shared by the workers of a server.
struct http_environment {
  http_environment(caf::actor_system& sys, group_front to, http_settings x,
                   size_t workers)
    : system(sys),
      group(std::move(to)),
      cfg(std::move(x)),
      statistics(workers),
      taken(workers),
      ended(workers) {
    // nop
  }

  caf::actor_system& system;
  group_front group;
  http_settings cfg;
  http_statistics statistics;
  /// Chooses a worker with a thread of its own; null if there is none.
  std::function<http_worker*()> other_worker;
  /// The workers have sent all requests to the group that had arrived before
  /// they had to finish.
  raft::countdown taken;
  /// The workers have finished, and their connections have ended.
  raft::countdown ended;
};

/// Makes events count as unread answers. The result refers to both arguments.
watch_limits limits_of_watches(const http_settings& cfg,
                               const http_statistics& all);

/// Serves some of the connections, on one thread. In each turn it handles all
/// that has happened, sends the new commands and queries to the group in one
/// message, so that the group's thread is woken once, and then sends the answers.
class http_worker {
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
      post([this, reply = std::move(reply)] {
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
  /// @param refuse Whether to answer only that there are too many.
  void add(uint64_t number, raft::tcp_socket socket, bool refuse);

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
  raft::time_point now() const {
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

  /// Sends a request to the group, at once or at the end of the turn. Requests
  /// keep their order.
  /// @param request Not an `http_answer`. Is moved from.
  void ask(http_connection& from, raft::request_id id, plan::step& request,
           raft::timespan time_left);

  /// The same for a call, which gets the reply by its `call_table`.
  void ask_for_call(http_connection& from, raft::request_id id,
                    plan::step& request, raft::timespan time_left);

  /// @pre `http_settings::changes` is set.
  watch_hub& watches();

  void ask_metrics(const http_connection& from, raft::request_id id,
                   const raft::status& member);

private:
  /// The connection that sent a request, and the request's id there.
  struct origin {
    uint64_t connection = 0;
    raft::request_id id;
    bool is_from_call = false;
  };

  /// Causes a turn at the time that the watches or reads have asked for.
  struct alarm_clock final : event_loop::watcher {
    void on_event(uint32_t) override {
      // nop
    }

    void on_alarm() override {
      // nop
    }
  };

  http_connection& serve(uint64_t number, std::unique_ptr<http_stream> stream);

  raft::request_id remember(const origin& from);

  void submit(http_connection& from, raft::request_id id, plan::step& request,
              raft::timespan time_left);
  void ask_alone(raft::request_id id, plan::step& request,
                 raft::timespan time_left);
  void ask_for_page(raft::get_log request);
  void send_batch();

  void answer(const raft::outcome_batch& replies);
  void answer(const raft::log_page& reply);
  void answer(const metrics_written& reply);
  void answer_or_undo(const origin& to, const raft::outcome& reply,
                      const undo_function& undo);

  template <class Reply>
  void answer(const Reply& reply) {
    answer(reply.id, reply);
  }

  template <class Reply>
  void answer(raft::request_id id, const Reply& reply) {
    auto asked = asked_.extract(id);
    if (asked.empty())
      return;
    auto found = connections_.find(asked.mapped().connection);
    if constexpr (std::is_same_v<Reply, raft::outcome>)
      if (auto undo = undos_.extract(id))
        return answer_or_undo(asked.mapped(), reply, undo.mapped());
    if (found == connections_.end())
      return;
    auto& to = *found->second;
    if (!asked.mapped().is_from_call)
      to.session().on(asked.mapped().id, reply);
    else if constexpr (
      std::is_same_v<
        Reply, raft::outcome> || std::is_same_v<Reply, raft::status_report>)
      to.calls().on(asked.mapped().id, reply);
    changed(to);
  }

  void end_turn();
  void repeat_reads();
  bool may_wait(raft::request_id id) const;
  void feed_watches();
  void serve_changed();
  void rest_until(raft::time_point end);

  http_environment& env_;
  http_tally& tally_;
  bool is_on_io_thread_;
  event_loop loop_;
  http_replies_actor replies_;
  /// The commands and queries of this turn.
  raft::submit_batch batch_;
  /// Only if the workers look up keys themselves.
  std::optional<key_reads> reads_;
  /// Only if there is a source of changes.
  std::optional<watch_hub> watches_;
  alarm_clock watch_alarm_;
  waiting_reads waiting_reads_{env_.cfg.answers, [this](raft::request_id id) {
                                 return may_wait(id);
                               }};
  alarm_clock read_alarm_;
  /// `http_tally::requests` at the last turn of the watches.
  uint64_t requests_seen_ = 0;
  std::vector<char> buffer_;
  std::unordered_map<uint64_t, std::unique_ptr<http_connection>> connections_;
  /// Those whose `end_turn` has to be called.
  std::vector<http_connection*> changed_;
  std::unordered_map<raft::request_id, origin> asked_;
  /// For the few of them that have one.
  std::map<raft::request_id, undo_function> undos_;
  /// The group has the first of these.
  std::deque<raft::get_log> pages_;
  raft::request_id last_id_;
  turn_pacing pacing_;
  raft::time_point now_ = event_loop::now();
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
  static constexpr const char* name = "kvnode.http_replies";

  /// @param over Gets a report when the worker is not used any more.
  http_replies_state(caf::scheduled_actor* self, http_worker* worker,
                     std::shared_ptr<raft::countdown> over);

  ~http_replies_state();

  template <class Reply>
  void take(Reply& msg) {
    worker_.take(std::move(msg));
  }

  void take(end_replies&) {
    self_->quit();
  }

private:
  caf::scheduled_actor* self_;
  http_worker& worker_;
  std::shared_ptr<raft::countdown> over_;
  std::optional<descriptor_watch> watch_;
};

} // namespace kvnode
