#include "caf/raft/core/change_plan.hpp"
#include "caf/raft/data/operation.hpp"
#include "caf/raft/server/role_context.hpp"
#include "caf/raft/server/server_actor.hpp"
#include "caf/raft/server/snapshot_export.hpp"

#include <utility>

// The requests of this member's clients: into the table of open requests, from
// there to the leader and the state machine, and their answers back.

namespace caf::raft {

using core::open_kind;

namespace {

/// @tparam Request `submit` or `batched_request`.
template <class Request>
core::new_request work_of(Request& x, uint64_t source) {
  auto is_operation = x.kind == request_kind::operation;
  auto kind = x.kind <= request_kind::barrier ? static_cast<open_kind>(x.kind)
                                              : open_kind::query;
  return {.kind = is_operation ? open_kind::command : kind,
          .payload = std::move(x.payload),
          .source = source,
          .is_operation = is_operation,
          .mode = x.mode};
}

std::optional<op::deliver> delivery_in(bytes_view payload) {
  auto x = decode_operation(payload);
  auto* found = x ? std::get_if<op::deliver>(&x->what) : nullptr;
  return found != nullptr ? std::optional{*found} : std::nullopt;
}

} // namespace

// -- from clients -------------------------------------------------------------

void server_state::on(submit& msg) {
  if (msg.kind == request_kind::feed) {
    if (export_snapshot(self_, setup_, msg))
      return;
    auto query = subscriptions_.add(msg, ++last_read_, now_);
    if (!query)
      return;
    msg.payload = std::move(*query);
  }
  accept({msg.id, msg.reply_to}, msg.time_left,
         work_of(msg, msg.reply_to ? msg.reply_to.id() : 0));
}

void server_state::on(submit_batch& msg) {
  for (auto& x : msg.requests)
    accept({.id = x.id, .batch = msg.reply_to}, x.time_left,
           work_of(x, x.source));
}

void server_state::on(const change_members& msg) {
  if (auto ok = core::check_request(msg.what); !ok)
    return post(
      self_, msg.reply_to,
      members_changed{msg.id, ok.error().code, ok.error().text, {}, {}});
  core::control_request details{.what = msg.what,
                                .wait_for_voters = msg.wait_for_voters};
  accept(
    {.id = msg.id, .listener = msg.reply_to}, msg.time_left,
    {.kind = open_kind::change,
     .details = std::make_unique<core::control_request>(std::move(details))});
}

void server_state::on(const transfer_leadership& msg) {
  core::control_request details{.successor = msg.to};
  accept(
    {msg.id, msg.reply_to}, msg.time_left,
    {.kind = open_kind::transfer,
     .details = std::make_unique<core::control_request>(std::move(details))});
}

void server_state::on(const ask_is_leader& msg) {
  accept({msg.id, msg.reply_to}, msg.time_left, {.kind = open_kind::who_leads});
}

void server_state::on(const confirm_leadership& msg) {
  accept({msg.id, msg.reply_to}, longest_wait,
         {.kind = open_kind::still_leads});
}

void server_state::accept(waiting_clients::client from, timespan time_left,
                          core::new_request&& x) {
  x.client = clients_.add(std::move(from));
  x.deadline = deadline_of(time_left);
  auto is_about_leader = x.kind == open_kind::who_leads
                         || x.kind == open_kind::still_leads;
  if (x.kind == open_kind::still_leads
      && (!roles_.leads() || roles_.is_ending()))
    open_.refuse(x, errc::no_leader);
  else if (removed_at_ && !is_about_leader)
    // A handle of the catalog turns to the other members.
    open_.refuse(x, env_.catalog ? errc::no_leader : errc::removed);
  else if (!versions_.problem().empty() && !is_about_leader
           && !is_control_request(x.kind))
    open_.refuse(x, versions_.is_halted() ? errc::machine_failed
                                          : errc::update_pending);
  else if (x.is_operation && !is_client_operation(x.payload)
           && !is_message_operation(x.payload))
    open_.refuse(x, errc::invalid_argument);
  else if (auto message = x.is_operation ? delivery_in(x.payload)
                                         : std::nullopt;
           message && message->version > versions_.running())
    open_.refuse(x, errc::update_pending);
  else if (message && outbox_.is_held)
    // The applier would refuse it, too. This only saves the entry.
    clients_.answer({{.code = errc::rejected,
                      .client = x.client,
                      .text = held_by_backup_text}},
                    committed_);
  else
    open_.add(std::move(x));
}

// -- to the leader ------------------------------------------------------------

/// Returns the leader if requests can be sent to it now. Without a connection
/// they would be lost, and their outcome would be unknown.
server_id server_state::reachable_leader() const {
  auto& leader = roles_.leader();
  auto is_reachable
    = leader.id() == env_.me.id
      || (!leader.is_silent()
          && others_.takes_requests(leader.id(), roles_.term()));
  return is_reachable && !roles_.is_ending() ? leader.id() : server_id{};
}

template <class Request>
void server_state::ask(server_id leader, const Request& msg) const {
  if (leader == env_.me.id)
    roles_.tell(msg);
  else
    others_.send(leader, msg);
}

void server_state::forward_requests() {
  core::leader_of_term to{reachable_leader(), roles_.term()};
  if (!to.leader)
    return;
  // This member could not store the entries, and so not learn the outcome.
  if (to.leader != env_.me.id && !disk_space_.problem.empty())
    open_.refuse_writes(errc::no_space,
                        usable_space(disk_space_, env_.cfg) > 0);
  forward_commands(to);
  if (auto attempt = open_.request_read_index())
    ask(to.leader,
        read_index{env_.me, to.term, attempt, open_.accepts_lease()});
  for (auto& [id, x] : open_.take_control_requests(to))
    if (x->kind == open_kind::change)
      ask(to.leader, request_change{env_.me, to.term, id, x->details->what});
    else
      ask(to.leader,
          request_transfer{env_.me, to.term, id, x->details->successor});
}

void server_state::forward_commands(core::leader_of_term to) {
  for (;;) {
    auto commands = open_.take_commands(to, env_.cfg.max_append_entries,
                                        env_.cfg.max_append_bytes);
    if (commands.empty())
      return;
    note_results(versions_.refuse_too_new(commands, newest_, now_));
    if (commands.empty())
      continue;
    if (to.leader == env_.me.id)
      roles_.tell(append_commands{
        .origin = env_.me.id, .commands = std::move(commands), .since = now_});
    else
      others_.send(to.leader, propose{env_.me, to.term, std::move(commands)});
  }
}

// -- from the leader ----------------------------------------------------------

void server_state::on(const commands_appended& msg) {
  if (msg.is_own)
    own_.answered(msg.results, now_ + env_.cfg.heartbeat_interval);
  else if (msg.origin == env_.me.id)
    note_results(msg.results);
  else
    forwarded_.answer(msg);
}

void server_state::note_results(const std::vector<proposal_result>& results) {
  for (auto& x : results)
    open_.appended(x.id, x.code, x.entry);
}

void server_state::on(const own_commands_appended& msg) {
  note_appended(msg.commands);
}

/// Our own role has appended these commands, at the times that it names.
void server_state::note_appended(const std::vector<appended_command>& xs) {
  for (auto& x : xs) {
    open_.time_is(x.at);
    open_.appended(x.id, errc::none, x.entry);
  }
  open_.time_is(now_);
}

// -- from the state machine, and to clients -----------------------------------

void server_state::on(queries_answered& msg) {
  for (auto& x : msg.answers)
    if (versions_.is_halted())
      open_.answered(x.id, errc::machine_failed, bytes{}, {});
    else if (x.too_early)
      open_.answered(x.id, errc::no_leader, bytes{},
                     "no leader has confirmed the state of this member since "
                     "it started");
    else if (x.needs_update)
      open_.answered(x.id, errc::update_pending, bytes{}, {});
    else
      open_.answered(x.id, x.error.empty() ? errc::none : errc::rejected,
                     std::move(x.answer), x.error, x.index);
}

} // namespace caf::raft
