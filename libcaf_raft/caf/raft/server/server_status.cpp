#include "caf/raft/server/server_actor.hpp"

#include <utility>

// The status of a server, and pages of its log.

namespace caf::raft {

namespace {

/// The limits of a page of the log (`get_log`).
constexpr uint64_t max_page_entries = 10'000;
constexpr size_t max_page_bytes = 4 << 20;

} // namespace

// -- status -------------------------------------------------------------------

void server_state::on(const get_status& msg) {
  if (!msg.connections)
    return ask_for_report(connections_reported{msg, {}});
  at_node_.push_back(msg);
  connections_receiver me = actor_cast<server_actor>(self_);
  post(self_, env_.node, report_connections{msg, me});
}

/// Returns why a connection to this member does not help; empty if it does.
std::string server_state::why_unusable(server_id id) const {
  auto is_lost = [this](server_id x) {
    return newest_ && core::is_voter(*newest_, x) && directories_.contains(x)
           && !core::names(*newest_, identity_in_group({x, directories_.at(x)},
                                                       joined_.of(x)));
  };
  // A leader would readmit it.
  if (auto leader = roles_.leader().id();
      is_lost(id) && (!leader || is_lost(leader)))
    return "it has lost its directory, or was never admitted";
  return versions_.conflict_with(id);
}

void server_state::on(connections_reported& msg) {
  at_node_.erase(at_node_.begin());
  for (auto& x : msg.connections)
    if (auto text = why_unusable(x.id); x.connected && !text.empty()) {
      x.connected = false;
      x.problem = text;
    }
  ask_for_report(std::move(msg));
}

void server_state::on(const get_log& msg) {
  ask_for_report(page_question{msg});
}

/// Questions wait until the log is read. An early answer could make the term seem
/// to decrease later.
void server_state::ask_for_report(question x) {
  questions_.emplace(++last_ticket_, std::move(x));
  if (roles_.is_running())
    roles_.tell(report_role{last_ticket_});
  else if (log_)
    report_without_role();
}

void server_state::report_without_role() {
  while (!questions_.empty())
    report(questions_.begin()->first, status_without_role());
}

/// Answers the last questions, for a handle that outlives this member.
void server_state::report_end() {
  auto last = status_without_role();
  last.term = stored_term_;
  last.members = {newest_at_, newest_};
  last.waiting_for = "this member has stopped";
  for (auto& x : at_node_)
    post(self_, x.reply_to, status_report{x.id, last});
  for (auto& [id, x] : questions_)
    if (auto* asked = std::get_if<connections_reported>(&x))
      post(self_, asked->question.reply_to,
           status_report{asked->question.id, last});
}

void server_state::on(const role_report& msg) {
  auto value = msg.value;
  add_own_part(value);
  value.applied_index = std::min(applied_index_, value.commit_index);
  value.snapshot_index = std::min(value.snapshot_index, value.applied_index);
  // Those of clients come first.
  auto of_log = std::exchange(value.stages, clients_.stages());
  value.stages.insert(value.stages.end(), of_log.begin(), of_log.end());
  if (snapshots_.is_loading())
    value.waiting_for = "the snapshot is being loaded";
  if (!versions_.problem().empty())
    value.waiting_for = versions_.problem();
  else if (versions_.cannot_begin(newest_))
    value.waiting_for = core::cannot_begin_text;
  // A crash may forget terms that are not durable yet, but the reported term
  // must never decrease.
  if (value.term != stored_term_) {
    value.term = stored_term_;
    value.leader = server_id{};
    value.role = role_name::follower;
    value.peers.clear();
    value.leader_uptime.reset();
  }
  // Without a leader, other problems matter more.
  if (value.leader && value.leader != env_.me.id) {
    value.symptoms.is_leader_unreachable
      = roles_.leader().is_unreachable(now_, env_.cfg.election_timeout);
    if (value.waiting_for.empty()
        && (!value.last_index || !has_applied_admission()))
      value.waiting_for = "the state of the group has not arrived yet";
    add_lag(value);
  }
  for (auto id : others_.connected())
    if (!value.leader && value.waiting_for.empty())
      value.waiting_for = versions_.conflict_with(id);
  report(msg.id, value);
}

/// For a follower that knows a leader.
void server_state::add_lag(status& to) const {
  auto lag = lag_.lag(to.commit_index, now_);
  // Its old entries only seem to wait: the leader has not confirmed them to it yet.
  if (lag > timespan{})
    to.symptoms.commit_waits = {};
  // These causes say more.
  auto timeout = env_.cfg.election_timeout;
  if (!to.waiting_for.empty() || !to.trouble.empty()
      || to.symptoms.is_leader_unreachable || to.symptoms.log_waits > timeout
      || to.symptoms.is_machine_stuck)
    return;
  if (lag > 3 * timeout)
    to.waiting_for = core::far_behind_text;
  else if (lag_.lag(to.applied_index, now_) > 3 * timeout)
    to.waiting_for = "its state machine is far behind the log";
}

status server_state::status_without_role() const {
  status result;
  add_own_part(result);
  if (log_) {
    result.term = log_->state.term;
    result.first_index = log_->base.index + 1;
    result.last_index = log_->last_index;
  }
  if (removed_at_) {
    result.commit_index = commit_index_;
    result.applied_index = std::min(applied_index_, commit_index_);
  }
  result.waiting_for = waiting_for_;
  result.stages = clients_.stages();
  return result;
}

/// Adds what only the server knows, and no role.
void server_state::add_own_part(status& to) const {
  to.group = env_.group;
  to.id = env_.me.id;
  to.incarnation = env_.me.incarnation;
  to.cluster = cluster_;
  to.types = env_.types;
  to.version = to_string(this_release);
  to.priority = env_.cfg.priority;
  to.machine_version = versions_.describe(newest_);
  to.trouble = disk_space_.problem;
  to.log_free_bytes = disk_space_.free_space;
  to.leader_changes = leader_changes_;
  to.open_requests = open_.size();
  to.open_bytes = open_.size_in_bytes();
  snapshots_.describe(to, now_);
  if (env_.certificate)
    to.certificate = env_.certificate();
  if (env_.list_problem && to.role == role_name::leader)
    to.symptoms.list_problem = env_.list_problem(*to.members.value);
  add_symptoms(to.symptoms);
}

void server_state::add_symptoms(symptoms& to) const {
  to.election_timeout = env_.cfg.election_timeout;
  to.is_removed = removed_at_.has_value();
  for (auto& [id, x] : votes_)
    to.votes.push_back({id, x.first.granted, x.first.reason, now_ - x.second});
  if (auto oldest = open_.oldest())
    to.oldest_request = now_ - *oldest;
  to.query_runs = open_.busy_for(now_);
  to.is_machine_stuck = machine_watch_.is_stuck();
  to.outbox = outbox_;
  to.group_name = env_.name;
  if (courier_)
    to.stalled_receivers = courier_->stalled();
  to.stalled_senders = env_.directory->stalled.besides(env_.group);
  to.groups_without_leader = env_.without_leader->besides(env_.group);
}

void server_state::report(ticket id, const status& value) {
  auto found = questions_.extract(id);
  if (!found)
    return;
  if (auto* page = std::get_if<page_question>(&found.mapped()))
    return read_page(*page, value);
  auto& asked = std::get<connections_reported>(found.mapped());
  status_report result{asked.question.id, value};
  result.value.symptoms.connections = std::move(asked.connections);
  post(self_, asked.question.reply_to, std::move(result));
}

// -- pages of the log ---------------------------------------------------------

void server_state::read_page(const page_question& asked, const status& bounds) {
  auto& msg = asked.request;
  log_page page;
  page.id = msg.id;
  page.first_index = bounds.first_index;
  page.last_index = bounds.last_index;
  page.commit_index = bounds.commit_index;
  auto end = bounds.last_index + 1;
  auto first = std::min(std::max(msg.from, bounds.first_index), end);
  auto last = std::min(first + std::min(msg.limit, max_page_entries), end);
  if (first == last)
    return post(self_, msg.reply_to, std::move(page));
  // Waiting for it would leave those without an answer who look at a stalled disk.
  if (first == asked.missing) {
    page.text = "the entries are not on disk yet";
    return post(self_, msg.reply_to, std::move(page));
  }
  read_more({msg, std::move(page), last}, first);
}

void server_state::read_more(open_page x, index_t first) {
  auto id = ++last_read_;
  auto room = max_page_bytes - size_in_bytes(x.page.content);
  log_read_receiver me = actor_cast<server_actor>(self_);
  post(self_, env_.reader, read_log{id, env_.group, first, x.end, room, me});
  pages_[id] = std::move(x);
}

/// A read ends where the journal begins, so a page may need several.
void server_state::on(const log_read& msg) {
  if (!msg.content && msg.content.error().cause == failure_cause::damage)
    on(damage_found{msg.content.error(), msg.first});
  auto found = pages_.extract(msg.id);
  if (!found)
    return subscriptions_.take(msg);
  auto& [request, page, end] = found.mapped();
  auto& xs = page.content;
  if (msg.content) {
    auto size = size_in_bytes(xs) + size_in_bytes(*msg.content);
    if (xs.empty() || size <= max_page_bytes)
      xs.insert(xs.end(), msg.content->begin(), msg.content->end());
    if (auto next = xs.back().index() + 1; size < max_page_bytes && next < end)
      return read_more(std::move(found.mapped()), next);
  } else if (xs.empty()) {
    // The role knows of entries before they are written, and may have compacted since.
    // A removed member has no role that knows better.
    if (msg.content.error().code == errc::compacted && !removed_at_)
      return ask_for_report(page_question{request, msg.first});
    page.code = msg.content.error().code;
    page.text = msg.content.error().text;
  }
  post(self_, request.reply_to, std::move(page));
}

} // namespace caf::raft
