#include "kvnode/http/http_worker.hpp"

#include "kvnode/backup/backup_service.hpp"
#include "kvnode/capacity/capacity_watch.hpp"
#include "kvnode/http/metrics_writer.hpp"
#include "kvnode/store/answer_budget.hpp"

#include <caf/raft/actor.hpp>
#include <caf/raft/assert.hpp>

#include <utility>
#include <variant>

namespace kvnode {

namespace {

/// Enough to receive a large value with few system calls.
constexpr size_t buffer_size = 64 << 10;

} // namespace

watch_limits limits_of_watches(const http_settings& cfg,
                               const http_statistics& all) {
  return {.revision_bytes = 2 * cfg.max_held_bytes, .has_memory = [&cfg, &all] {
            return all.unread_bytes <= cfg.max_held_bytes;
          }};
}

http_worker::http_worker(http_environment& env, size_t number,
                         bool is_on_io_thread)
  : env_(env),
    tally_(env.statistics.of(number)),
    is_on_io_thread_(is_on_io_thread),
    buffer_(buffer_size) {
  if (env.cfg.look_up)
    reads_.emplace(env.cfg.look_up);
  // Each task is followed by the end of a turn.
  if (env.cfg.changes)
    watches_.emplace(
      env.cfg.changes, [this] { post([] {}); },
      limits_of_watches(env.cfg, env.statistics));
}

http_worker::~http_worker() {
  // Calls use the other members until they are destroyed.
  connections_.clear();
  loop_.forget(watch_alarm_);
  loop_.forget(read_alarm_);
}

// -- turns --------------------------------------------------------------------

void http_worker::run() {
  auto start = event_loop::now();
  while (!is_stopped_) {
    turn(true);
    auto next = pacing_.next_turn(start);
    if (!std::exchange(expects_more_, false))
      rest_until(next);
    start = event_loop::now();
  }
}

/// Answers requests, but takes no new ones.
void http_worker::rest_until(raft::time_point end) {
  while (!is_stopped_ && loop_.run_tasks_until(end))
    end_turn();
}

void http_worker::turn(bool waits) {
  if (loop_.turn(waits))
    expect_more();
  end_turn();
}

void http_worker::changed(http_connection& x) {
  if (!std::exchange(x.is_changed, true))
    changed_.push_back(&x);
}

void http_worker::end_turn() {
  repeat_reads();
  // The group can begin while we send answers.
  send_batch();
  if (watches_) {
    feed_watches();
    auto start = now_;
    serve_changed();
    watches_->took(event_loop::now() - start);
  } else {
    serve_changed();
  }
  send_batch();
  if (is_finishing_ && connections_.empty() && !std::exchange(has_ended_, true))
    env_.ended.report();
}

void http_worker::repeat_reads() {
  look_at_clock();
  for (auto& x : waiting_reads_.turn(now_, batch_.requests))
    answer(x);
  loop_.set_alarm(read_alarm_, waiting_reads_.next_turn(now_));
}

bool http_worker::may_wait(raft::request_id id) const {
  auto& asked = asked_.at(id);
  auto found = connections_.find(asked.connection);
  if (found == connections_.end())
    return false;
  return asked.is_from_call ? found->second->calls().awaits(asked.id)
                            : found->second->session().may_wait(asked.id);
}

void http_worker::feed_watches() {
  look_at_clock();
  auto requests = tally_.requests.load();
  auto is_busy = std::exchange(requests_seen_, requests) != requests;
  loop_.set_alarm(watch_alarm_, watches_->turn(now_, is_busy));
}

void http_worker::serve_changed() {
  // A call may change other connections, which are then appended.
  for (size_t i = 0; i < changed_.size(); ++i) {
    auto& x = *changed_[i];
    x.end_turn();
    x.is_changed = false;
    if (!x.is_closed())
      continue;
    connections_.erase(x.number());
    --tally_.connections;
  }
  changed_.clear();
}

watch_hub& http_worker::watches() {
  CAF_RAFT_ASSERT(watches_.has_value());
  return *watches_;
}

// -- connections --------------------------------------------------------------

void http_worker::add(uint64_t number, raft::tcp_socket socket, bool refuse) {
  auto& added = serve(number, env_.cfg.open_stream(std::move(socket)));
  if (refuse)
    added.refuse(error_answer(503, "overloaded", "too many connections"));
}

http_connection& http_worker::serve(uint64_t number,
                                    std::unique_ptr<http_stream> stream) {
  look_at_clock();
  auto& added = connections_[number];
  added = std::make_unique<http_connection>(*this, number, std::move(stream));
  changed(*added);
  return *added;
}

void http_worker::hand_over(uint64_t number,
                            std::unique_ptr<http_stream>& stream,
                            std::string arrived) {
  if (!is_on_io_thread_ || !env_.other_worker || is_finishing_)
    return;
  loop_.unwatch(stream->fd());
  auto& to = *env_.other_worker();
  ++to.tally_.connections;
  // A task must be copyable.
  auto moved
    = std::make_shared<std::unique_ptr<http_stream>>(std::move(stream));
  to.post([&to, number, moved, arrived = std::move(arrived)] {
    auto& added = to.serve(number, std::move(*moved));
    added.begin_http2(arrived);
    if (to.is_finishing_)
      added.finish();
  });
}

void http_worker::finish() {
  look_at_clock();
  auto is_second = std::exchange(is_finishing_, true);
  for (auto& [number, x] : connections_)
    if (is_second)
      x->finish_now();
    else
      x->finish();
  end_turn();
  if (!is_second)
    env_.taken.report();
}

// -- requests and replies -----------------------------------------------------

raft::request_id http_worker::remember(const origin& from) {
  asked_.emplace(++last_id_, from);
  return last_id_;
}

void http_worker::ask(http_connection& from, raft::request_id id,
                      plan::step& request, raft::timespan time_left) {
  submit(from, remember({from.number(), id}), request, time_left);
}

void http_worker::ask_for_call(http_connection& from, raft::request_id id,
                               plan::step& request, raft::timespan time_left) {
  origin call{.connection = from.number(), .id = id, .is_from_call = true};
  submit(from, remember(call), request, time_left);
}

/// @param id From `remember`.
void http_worker::submit(http_connection& from, raft::request_id id,
                         plan::step& request, raft::timespan time_left) {
  if (!is_on_io_thread_)
    pacing_.asked(from.pace);
  auto add = [&](raft::request_kind kind, raft::bytes payload,
                 const raft::read_as::mode& mode) {
    batch_.requests.push_back(
      {id, kind, std::move(payload), time_left, from.number(), mode});
    waiting_reads_.sent(batch_.requests.back(), now_);
  };
  if (auto* store = std::get_if<ask_store>(&request)) {
    if (store->undo)
      undos_.emplace(id, std::move(store->undo));
    add(store->kind, std::move(store->payload), store->mode);
  } else if (auto* one = std::get_if<ask_key>(&request)) {
    // Only the store lets a read wait for memory.
    if (!reads_ || env_.statistics.unread_bytes > env_.cfg.max_held_bytes
        || !reads_->take(id, *one, time_left))
      add(one->kind, encode(query{.op = query::op_t::get, .key = one->key}),
          one->mode);
  } else {
    send_batch();
    ask_alone(id, request, time_left);
  }
}

/// Sends one of the rare requests that are not for the store.
void http_worker::ask_alone(raft::request_id id, plan::step& request,
                            raft::timespan time_left) {
  auto send = [this](auto msg) {
    raft::post_from_outside(env_.group, std::move(msg));
  };
  if (auto* status = std::get_if<ask_status>(&request))
    send(raft::get_status{id, replies_, status->connections});
  else if (auto* log = std::get_if<ask_log>(&request))
    ask_for_page({id, log->from, log->limit, replies_});
  else if (auto* leadership = std::get_if<ask_leadership>(&request))
    send(raft::transfer_leadership{id, leadership->to, time_left, replies_});
  else if (std::holds_alternative<ask_snapshot>(request))
    send(raft::request_snapshot{id, time_left, replies_});
  else if (auto* change = std::get_if<ask_change>(&request))
    send(raft::change_members{id, std::move(change->change),
                              change->wait_for_voters, time_left, replies_});
}

/// One at a time, since a page takes megabytes before it counts as an unread answer.
void http_worker::ask_for_page(raft::get_log request) {
  pages_.push_back(std::move(request));
  if (pages_.size() == 1)
    raft::post_from_outside(env_.group, pages_.front());
}

void http_worker::send_batch() {
  if (reads_)
    reads_->ask(batch_.requests);
  if (batch_.requests.empty())
    return;
  batch_.reply_to = replies_;
  raft::post_from_outside(env_.group, std::exchange(batch_, {}));
}

/// Writing takes too long for a thread that serves clients.
void http_worker::ask_metrics(const http_connection& from, raft::request_id id,
                              const raft::status& member) {
  auto& all = env_.statistics;
  http_numbers http{all.answers(), all.totals().connections,
                    env_.cfg.max_connections, all.unread_bytes, all.calls()};
  if (auto* backups = env_.cfg.routes.backups)
    http.backups = backups->report();
  if (auto& capacity = env_.cfg.routes.capacity)
    http.capacity = capacity->report();
  if (env_.cfg.more_metrics)
    http.more = env_.cfg.more_metrics();
  if (auto& table = env_.cfg.routes.comparisons)
    http.comparisons = table->news();
  auto writer = raft::spawn_at<metrics_writer>(env_.system,
                                               raft::placement::scheduled);
  raft::post_from_outside(writer,
                          write_metrics{remember({from.number(), id}), member,
                                        std::move(http), replies_});
}

void http_worker::answer(const raft::outcome_batch& replies) {
  for (auto& x : replies.outcomes) {
    if (waiting_reads_.hold(x))
      continue;
    if (reads_)
      reads_->settle(x, [this](auto id, const auto& y) { answer(id, y); });
    else
      answer(x);
    if (x.answer.size() >= answer_budget::large && env_.cfg.answers)
      env_.cfg.answers->give_back(x.answer.size());
  }
}

void http_worker::answer_or_undo(const origin& to, const raft::outcome& reply,
                                 const undo_function& undo) {
  if (auto found = connections_.find(to.connection);
      found != connections_.end()) {
    changed(*found->second);
    if (found->second->calls().on(to.id, reply))
      return;
  }
  if (auto command = undo(reply); !command.empty())
    batch_.requests.push_back({++last_id_,
                               raft::request_kind::command,
                               std::move(command),
                               time_for_group(env_.cfg, {}),
                               to.connection,
                               {}});
}

void http_worker::answer(const raft::log_page& reply) {
  answer(reply.id, reply);
  pages_.pop_front();
  auto is_awaited = [this](raft::request_id id) {
    auto& asked = asked_.at(id);
    auto found = connections_.find(asked.connection);
    return found != connections_.end()
           && found->second->session().awaits(asked.id);
  };
  for (; !pages_.empty() && !is_awaited(pages_.front().id); pages_.pop_front())
    asked_.erase(pages_.front().id);
  if (!pages_.empty())
    raft::post_from_outside(env_.group, pages_.front());
}

void http_worker::answer(const metrics_written& reply) {
  answer(reply.id, reply.text);
}

// -- replies of the group -----------------------------------------------------

http_replies_state::http_replies_state(caf::scheduled_actor* self,
                                       http_worker* worker,
                                       std::shared_ptr<raft::countdown> over)
  : self_(self),
    worker_(*worker),
    over_(std::move(over)) {
  if (!worker_.is_on_io_thread())
    return;
  worker_.begin(caf::actor_cast<http_replies_actor>(self_));
  watch_.emplace(self_->system(), worker_.loop().descriptor(),
                 [worker] { worker->turn(false); });
}

http_replies_state::~http_replies_state() {
  watch_.reset();
  over_->report();
}

} // namespace kvnode
