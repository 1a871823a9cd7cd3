#include "caf/raft/server/client_requests.hpp"

#include "caf/raft/data/deadline.hpp"
#include "caf/raft/wire/codec.hpp"

#include <algorithm>
#include <utility>

namespace caf::raft {

namespace {

constexpr auto too_early_text
  = "no leader has confirmed the state of this member since it started";

constexpr auto late_read_text
  = "this member has not answered the query in time: its state machine is "
    "slow, or waits for commands that are not stored or applied yet";

constexpr auto busy_text = ". A query takes long, and the state machine does "
                           "nothing else meanwhile";

std::string text_of(errc code) {
  switch (code) {
    case errc::no_leader:
      return "the request was not executed and never will be: no leader "
             "committed it";
    case errc::overloaded:
      return "too many requests are waiting at this member or at the leader; "
             "nothing was done";
    case errc::no_space:
      return "the disk of this member or of the leader has no space for the "
             "command; nothing was done";
    case errc::outcome_unknown:
      return "the outcome was not known in time; the request may or may not "
             "have been executed";
    case errc::too_large:
      return "the command is larger than this member, the leader or another "
             "member accepts; nothing was done";
    default:
      return {};
  }
}

} // namespace

client_requests::client_requests(scheduled_actor* self, group_id group,
                                 member_identity me, const settings& cfg,
                                 uint64_t first_id)
  : self_(self),
    group_(group),
    me_(me),
    cfg_(cfg),
    open_(me.id, cfg, first_id) {
  // nop
}

// -- from clients -------------------------------------------------------------

size_t client_requests::remember_client(request_id id,
                                        const reply_address& to) {
  if (free_positions_.empty()) {
    free_positions_.push_back(clients_.size());
    clients_.emplace_back();
  }
  auto position = free_positions_.back();
  free_positions_.pop_back();
  clients_[position] = {id, to};
  return position;
}

bool client_requests::add(batched_request& request, const reply_address& to,
                          time_point now) {
  open_.time_is(now);
  auto client = remember_client(request.id, to);
  auto deadline = deadline_of(now, request.time_left, cfg_.request_timeout);
  auto code = errc::none;
  if (request.kind == request_kind::command)
    code = open_.add_command(client, std::move(request.payload), deadline,
                             request.source);
  else if (request.kind == request_kind::barrier)
    code = open_.add_barrier(client, deadline);
  else
    code = open_.add_query(client, std::move(request.payload), deadline);
  if (code != errc::none)
    answer({client, code});
  return code == errc::none;
}

void client_requests::add_local_query(batched_request& request,
                                      const reply_address& to, time_point now,
                                      run_queries& order) {
  open_.time_is(now);
  auto client = remember_client(request.id, to);
  auto id = open_.add_local_query(client, deadline_of(now, request.time_left,
                                                      cfg_.request_timeout));
  if (id)
    order.queries.push_back({id, std::move(request.payload), true});
  else
    answer({client, errc::overloaded});
}

// -- to the leader ------------------------------------------------------------

void client_requests::forward(const leader_route& route) {
  if (!route)
    return;
  open_.time_is(now(self_));
  forward_commands(route);
  auto attempt = open_.request_read_index();
  if (!attempt)
    return;
  if (route.role)
    post(self_, route.role, read_index{me_, route.term, attempt});
  else
    send(route, read_index{me_, route.term, attempt});
}

void client_requests::forward_commands(const leader_route& route) {
  if (route.lacks_space)
    return answer_all(open_.refuse_commands(errc::no_space));
  auto limits = cfg_;
  wire::fit_batches(limits, route.max_body_size);
  auto is_too_large = [&](const proposal& x) {
    return x.command.size() > wire::max_command_size(route.max_body_size);
  };
  for (;;) {
    auto commands = open_.take_commands({route.leader, route.term},
                                        limits.max_append_entries,
                                        limits.max_append_bytes);
    if (commands.empty())
      return;
    if (route.role) {
      post(self_, route.role, append_commands{me_.id, std::move(commands)});
      continue;
    }
    for (auto& x : commands)
      if (is_too_large(x))
        appended({{x.id, errc::too_large, {}}});
    std::erase_if(commands, is_too_large);
    if (!commands.empty())
      send(route, propose{me_, route.term, std::move(commands)});
  }
}

void client_requests::send(const leader_route& route, const message& msg) {
  post(self_, route.peer, send_frame{wire::encode(group_, msg)});
}

// -- from the leader ----------------------------------------------------------

void client_requests::appended(const std::vector<proposal_result>& results) {
  open_.time_is(now(self_));
  for (auto& x : results)
    if (auto end = open_.appended(x.id, x.code, x.entry))
      answer(std::move(*end));
  send_batches();
}

void client_requests::appended_here(
  const std::vector<appended_command>& commands) {
  for (auto& x : commands) {
    open_.time_is(x.at);
    if (auto end = open_.appended(x.id, errc::none, x.entry))
      answer(std::move(*end));
  }
  open_.time_is(now(self_));
  send_batches();
}

void client_requests::read_confirmed(request_id attempt, errc code,
                                     index_t index,
                                     const applier_actor& applier) {
  open_.time_is(now(self_));
  open_.read_confirmed(attempt, code, index);
  finish_reads(applier);
  send_batches();
}

// -- other events -------------------------------------------------------------

void client_requests::connection_lost(server_id member) {
  answer_all(open_.connection_lost(member));
}

void client_requests::applied(entries_applied& msg,
                              const applier_actor& applier) {
  for (auto& x : msg.released) {
    appended_here(x.appended);
    open_.released({x.last, x.stored, x.committed});
  }
  open_.time_is(now(self_));
  for (auto& x : open_.applied(msg.last, std::move(msg.answers)))
    answer(std::move(x));
  finish_reads(applier);
  send_batches();
}

/// Answers the barriers that are reached, and sends the state machine the
/// queries that it can answer now.
void client_requests::finish_reads(const applier_actor& applier) {
  for (auto& x : open_.take_reached_barriers())
    answer(std::move(x));
  if (auto queries = open_.take_ready_queries(); !queries.empty())
    post(self_, applier, run_queries{std::move(queries)});
}

void client_requests::answered(queries_answered& msg) {
  open_.time_is(now(self_));
  for (auto& x : msg.answers) {
    auto end = open_.answered(x.id);
    if (!end)
      continue;
    if (x.too_early) {
      answer({end->client, errc::no_leader}, too_early_text);
      continue;
    }
    end->answer = std::move(x.answer);
    if (!x.error.empty())
      end->code = errc::rejected;
    answer(std::move(*end), x.error);
  }
  send_batches();
}

void client_requests::expire(time_point now, bool gets_entries) {
  auto is_busy = open_.busy_for(now) >= cfg_.election_timeout;
  for (auto& x : open_.expire(now, gets_entries)) {
    auto text = x.is_late_read ? late_read_text : text_of(x.code);
    if (is_busy && (x.is_late_read || x.code == errc::outcome_unknown))
      text += busy_text;
    answer(std::move(x), text);
  }
  send_batches();
}

void client_requests::close() {
  answer_all(open_.close());
}

// -- answers ------------------------------------------------------------------

void client_requests::answer_all(std::vector<core::ended_request> requests) {
  for (auto& x : requests)
    answer(std::move(x));
  send_batches();
}

void client_requests::answer(core::ended_request request,
                             const std::string& text) {
  if (request.code == errc::none)
    (request.entry.index ? writes_ : reads_).add(request.times);
  auto [id, to] = std::exchange(clients_[request.client], client{});
  free_positions_.push_back(request.client);
  outcome result{id,
                 request.code,
                 std::move(request.answer),
                 request.entry,
                 text.empty() ? text_of(request.code) : text,
                 request.times};
  if (to.alone)
    post(self_, to.alone, std::move(result));
  else if (to.batch)
    batch_for(to.batch).outcomes.push_back(std::move(result));
}

outcome_batch& client_requests::batch_for(const batch_client_actor& to) {
  auto i = std::find_if(batches_.begin(), batches_.end(),
                        [&](auto& x) { return x.first.id() == to.id(); });
  return i != batches_.end()
           ? i->second
           : batches_.emplace_back(to, outcome_batch{}).second;
}

void client_requests::send_batches() {
  for (auto& [to, batch] : batches_)
    post(self_, to, std::move(batch));
  batches_.clear();
}

std::vector<stage_status> client_requests::stages() const {
  std::vector<stage_status> result;
  writes_.describe("write", result);
  reads_.describe("read", result);
  return result;
}

} // namespace caf::raft
