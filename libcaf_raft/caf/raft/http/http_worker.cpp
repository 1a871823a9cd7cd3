#include "caf/raft/http/http_worker.hpp"

#include "caf/raft/actor.hpp"

#include <system_error>
#include <thread>
#include <utility>
#include <variant>

namespace caf::raft::admin {

namespace {

/// Enough to receive a large value with few system calls.
constexpr size_t buffer_size = 64 << 10;

/// See `ask_work::may_block`.
constexpr size_t max_blocking_work = 64;

constexpr auto group_has_ended
  = "this node has no member of the group; nothing was done";

} // namespace

http_worker::http_worker(http_environment& env, size_t number,
                         bool is_on_io_thread)
  : env_(env),
    tally_(env.statistics.of(number)),
    is_on_io_thread_(is_on_io_thread),
    requests_(env.cfg, env.statistics, *this),
    buffer_(buffer_size) {
  // nop
}

http_worker::~http_worker() {
  // Calls use the other members until they are destroyed.
  connections_.clear();
  loop_.forget(part_alarm_);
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
void http_worker::rest_until(time_point end) {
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
  // The group can begin while we send answers.
  requests_.flush();
  look_at_clock();
  if (auto* part = server().part)
    loop_.set_alarm(part_alarm_, part->turn(now_));
  serve_changed();
  requests_.flush();
  if (is_finishing_ && connections_.empty() && !std::exchange(has_ended_, true))
    env_.ended.report();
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

// -- connections --------------------------------------------------------------

void http_worker::add(uint64_t number, tcp_socket socket,
                      bool is_beyond_limit) {
  auto& added = serve(number, env_.cfg.open_stream(std::move(socket)));
  if (is_beyond_limit)
    added.serve_only_probe();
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

void http_worker::ask(http_connection& from, request_id id, group_id group,
                      group_request& request, timespan time_left) {
  if (!is_on_io_thread_)
    pacing_.asked(from.pace);
  requests_.ask(from.number(), id, group, request, time_left);
}

call_table* http_worker::calls_of(uint64_t connection) {
  auto found = connections_.find(connection);
  return found == connections_.end() ? nullptr : &found->second->calls();
}

void http_worker::send(group_id to, std::vector<batched_request> batch) {
  if (auto group = env_.find_group(to))
    return post_from_outside(group, submit_batch{std::move(batch), replies_});
  outcome_batch refusals;
  for (auto& x : batch)
    refusals.outcomes.push_back(
      {.id = x.id, .code = errc::removed, .text = group_has_ended});
  post_from_outside(replies_, std::move(refusals));
}

void http_worker::send(group_id to, request_id id, group_request& what,
                       timespan time_left) {
  if (auto* work = std::get_if<ask_work>(&what))
    return start_work(id, std::move(*work));
  auto group = env_.find_group(to);
  if (!group)
    return post_from_outside(replies_, outcome{.id = id,
                                               .code = errc::removed,
                                               .text = group_has_ended});
  auto send = [&](auto msg) { post_from_outside(group, std::move(msg)); };
  if (auto* state = std::get_if<ask_status>(&what))
    send(get_status{id, replies_, state->connections});
  else if (auto* page = std::get_if<ask_log>(&what))
    send(get_log{id, page->from, page->limit, replies_});
  else if (auto* leadership = std::get_if<ask_leadership>(&what))
    send(transfer_leadership{id, leadership->to, time_left, replies_});
  else if (std::holds_alternative<ask_snapshot>(what))
    send(request_snapshot{id, time_left, replies_});
  else if (auto* members = std::get_if<ask_change>(&what))
    send(change_members{id, std::move(members->change),
                        members->wait_for_voters, time_left, replies_});
}

/// Not on CAF's scheduler, where an actor may be waiting for the end of this server. Nor in a
/// detached actor: if that gets no thread, the actor system never ends.
void http_worker::start_work(request_id id, ask_work work) {
  auto refuse = [&] {
    --env_.blocking;
    post_from_outside(replies_, outcome{.id = id, .code = errc::overloaded});
  };
  auto may_block = work.may_block;
  if (may_block && ++env_.blocking > max_blocking_work)
    return refuse();
  env_.worked.expect_another();
  auto task = std::make_shared<std::function<void()>>(
    [id, to = replies_, run = std::move(work.run)] {
      run();
      post_from_outside(to, outcome{.id = id});
    });
  auto finish = [&env = env_, task, may_block] {
    // Destroy the task before the report, after which the server may end.
    std::exchange(*task, nullptr)();
    env.blocking -= may_block ? 1 : 0;
    env.worked.report();
  };
  try {
    std::thread{finish}.detach();
  } catch (const std::system_error&) {
    if (!may_block)
      return finish();
    env_.worked.report();
    refuse();
  }
}

/// Each task is followed by the end of a turn.
void http_worker::wake() {
  post([] {});
}

// -- replies of the group -----------------------------------------------------

http_replies_state::http_replies_state(caf::scheduled_actor* self,
                                       http_worker* worker,
                                       std::shared_ptr<countdown> over)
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

} // namespace caf::raft::admin
