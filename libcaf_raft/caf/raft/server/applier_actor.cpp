#include "caf/raft/server/applier_actor.hpp"

#include "caf/raft/core/read_lease.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caf::raft {

namespace {

/// How many entries are applied before other actors on the thread have their
/// turn.
constexpr size_t max_entries_per_turn = 512;

/// A turn also ends when the answers of the state machine take this much memory.
constexpr size_t max_answer_bytes_per_turn = 4 << 20;

/// Released entries beyond this size are dropped from memory. They are durable,
/// and are read from the log when they are due.
constexpr size_t max_backlog_bytes = 32 << 20;

constexpr size_t max_read_bytes = 4 << 20;

/// Further queries wait until the answers so far have been passed on, and freed.
constexpr size_t max_query_bytes_per_turn = 16 << 20;
constexpr auto pause_between_queries = std::chrono::microseconds(200);

constexpr size_t max_early_queries = 16384;

/// The pauses between two looks at the machine's disk, while something waits for it.
constexpr timespan shortest_disk_pause = std::chrono::microseconds(100);
constexpr timespan longest_disk_pause = std::chrono::milliseconds(10);

} // namespace

applier_state::applier_state(scheduled_actor* self, server_setup_ptr setup,
                             server_actor server, machine_progress_ptr progress)
  : self_(self),
    setup_(std::move(setup)),
    server_(std::move(server)),
    progress_(std::move(progress)) {
  machine_->attach_outbox(*this);
  if (env_.first_version > versions_.oldest) {
    versions_.oldest = env_.first_version;
    machine_->enter_version(env_.first_version);
  }
}

void applier_state::on(apply_entries& msg) {
  target_ = std::max(target_, msg.about.last);
  released_.push_back(std::move(msg.about));
  for (auto& x : msg.content) {
    // Released entries never change. So it does not matter which role has
    // released them, or whether two have: only their indexes count.
    if (x.index() <= applied_.index)
      continue;
    // The backlog has no gaps. Entries that do not fit are read from the log
    // later.
    if (!backlog_.empty() && x.index() != backlog_.back().index() + 1)
      break;
    if (backlog_bytes_ > max_backlog_bytes)
      break;
    backlog_bytes_ += x.record().size();
    backlog_.push_back(std::move(x));
  }
  work();
}

void applier_state::on(run_queries& msg) {
  if (!started_) {
    // Further queries get no answer and time out.
    if (early_queries_.size() < max_early_queries)
      early_queries_.push_back(std::move(msg));
    return;
  }
  queries_answered result;
  result.answers.reserve(msg.queries.size());
  if (!may_read_locally_ && members_.value)
    may_read_locally_ = core::has_group_state(applied_.index, *members_.value,
                                              env_.me)
                        && core::holds_all_committed(applied_, log_end_);
  size_t size = 0;
  run_queries later;
  for (auto& x : msg.queries)
    if (size >= max_query_bytes_per_turn)
      later.queries.push_back(std::move(x));
    else
      size += serve(x, result);
  if (!later.queries.empty())
    wake_at(self_, now(self_) + pause_between_queries, std::move(later));
  post(self_, server_, std::move(result));
}

/// Answers a query, or takes it if it has to wait for the machine's disk.
/// @returns The size of the answer.
size_t applier_state::serve(query_request& query, queries_answered& to) {
  // The disk of the machine may have passed a switch that is not replayed yet.
  auto may_be_upgraded
    = applied_.index < known_to_machine_
      && (!problem_.empty()
          || std::max(ledger_.version, versions_.oldest) < versions_.newest);
  if (is_halted_ || may_be_upgraded || (query.local && !may_read_locally_)) {
    to.answers.push_back(query_answer{.id = query.id, .too_early = true});
    return 0;
  }
  in_machine::disk_wait wait;
  auto result = answer(query, wait);
  if (!wait || !result.error.empty())
    return to.answers.emplace_back(std::move(result)).answer.size();
  waits().queries.emplace_back(std::move(query), std::move(wait));
  waits_->pause = {};
  look_at_disk_soon();
  return 0;
}

/// A query that throws does no harm, since queries do not change the state.
query_answer applier_state::answer(const query_request& query,
                                   in_machine::disk_wait& wait) {
  query_answer result{.id = query.id,
                      .index = std::max(applied_.index, known_to_machine_)};
  auto version = std::max(ledger_.version, versions_.oldest);
  if (versions_.of_query != nullptr
      && versions_.of_query(query.payload) > version)
    result.needs_update = true;
  else if (auto error = thrown_by(
             [&] { result.answer = machine_->try_query(query.payload, wait); }))
    result.error = "the state machine failed: " + *error;
  note_side_work();
  return result;
}

/// Queries and views are no progress while the log waits: the member would seem healthy.
void applier_state::note_side_work() {
  if (!command_waits())
    progress_->step();
}

applier_state::disk_waits& applier_state::waits() {
  if (!waits_)
    waits_ = std::make_unique<disk_waits>();
  return *waits_;
}

// The machine cannot wake this actor, so a timer decides when to ask it.

void applier_state::look_at_disk_soon() {
  auto& x = waits();
  if (std::exchange(x.has_timer, true))
    return;
  x.pause = std::clamp(x.pause + x.pause / 4, shortest_disk_pause,
                       longest_disk_pause);
  wake_at(self_, now(self_) + x.pause, look_at_disk{});
}

void applier_state::on(look_at_disk) {
  waits_->has_timer = false;
  if (go_on_with_queries())
    waits_->pause = {};
  if (loading_.to)
    ask_for_chunks();
  if (command_waits())
    work();
  if (command_waits() || !waits_->queries.empty())
    look_at_disk_soon();
}

/// @returns Whether the wait of a query has ended.
bool applier_state::go_on_with_queries() {
  queries_answered result;
  size_t size = 0;
  auto xs = std::exchange(waits_->queries, {});
  for (auto i = xs.begin(); i != xs.end() && size < max_query_bytes_per_turn;) {
    if (i->second()) {
      size += serve(i->first, result);
      i = xs.erase(i);
    } else {
      ++i;
    }
  }
  waits_->queries.splice(waits_->queries.begin(), xs);
  if (result.answers.empty())
    return false;
  post(self_, server_, std::move(result));
  return true;
}

void applier_state::on(log_read& msg) {
  reading_ = false;
  if (!msg.content && msg.content.error().code != errc::compacted) {
    env_.say.error("cannot apply: " + msg.content.error().text);
    env_.fatal(msg.content.error());
    return;
  }
  if (!msg.content && applied_.index < msg.first) {
    // A snapshot has replaced the log and is about to be loaded.
    env_.say.info("the next entries to apply were compacted: "
                  + msg.content.error().text);
    return;
  }
  // Nothing was found if the snapshot has been loaded meanwhile.
  auto found = msg.content ? std::move(*msg.content) : entries{};
  for (auto i = found.rbegin(); i != found.rend(); ++i) {
    if (i->index() <= applied_.index
        || (!backlog_.empty() && i->index() >= backlog_.front().index()))
      continue;
    backlog_bytes_ += i->record().size();
    backlog_.push_front(std::move(*i));
  }
  work();
}

void applier_state::on(wake) {
  is_interrupted_ = false;
  work();
}

void applier_state::on(stop) {
  self_->quit();
}

void applier_state::work() {
  if (is_interrupted_)
    return;
  entries_applied report;
  report.released = std::exchange(released_, {});
  auto is_ready = started_ && !loading_.head && problem_.empty()
                  && (!command_waits() || waits_->command());
  size_t answer_bytes = 0;
  if (is_ready)
    report.answers.reserve(std::min(backlog_.size(), max_entries_per_turn));
  while (is_ready && !is_interrupted_ && !backlog_.empty()
         && backlog_.front().index() == applied_.index + 1
         && can_apply(backlog_.front())) {
    apply(backlog_.front(), report);
    if (is_halted_ || command_waits())
      break;
    drop_applied();
    answer_bytes += report.answers.back().answer.size();
    is_interrupted_ = report.count >= max_entries_per_turn
                      || answer_bytes >= max_answer_bytes_per_turn;
  }
  // Before the start, the state machine lacks the entries of the snapshot.
  report.last = started_ ? applied_.index : index_t{};
  viewing_.applied_bytes += report.bytes;
  if (report.count > 0 && !is_halted_ && !progress_->can_take_checkpoint)
    note_checkpoints();
  report.history_bytes
    = started_ && !is_halted_ ? machine_->bytes_of_kept_history() : 0;
  report.outbox = count_messages();
  report.voids = std::exchange(new_voids_, {});
  report.next_due = started_ && !is_halted_ ? next_due() : std::nullopt;
  // A snapshot changes it without an entry.
  auto is_due_new = std::exchange(told_due_, report.next_due)
                    != report.next_due;
  if (report.count > 0 || !report.released.empty() || is_due_new)
    post(self_, server_, std::move(report));
  hand_out_batches();
  if (is_interrupted_) {
    post_self(self_, wake{});
  } else if (is_ready && problem_.empty() && !command_waits()
             && applied_.index < target_ && !reading_) {
    reading_ = true;
    auto end = backlog_.empty() ? target_ + 1 : backlog_.front().index();
    post(self_, env_.reader,
         read_log{log_read_id{}, env_.group, applied_.index + 1, end,
                  max_read_bytes, actor_cast<applier_actor>(self_)});
  }
  if (wanted_snapshot_)
    begin_view_if_possible();
}

void applier_state::apply(const entry& entry, entries_applied& report) {
  applied_answer result{entry.id(), {}};
  sending_entry_ = entry.id();
  if (entry.kind() == entry_kind::command)
    result.answer = run_command({entry.index(), entry.term(), time_},
                                entry.payload(), self_ != nullptr);
  else if (entry.kind() == entry_kind::operation)
    apply_operation(entry, result);
  sending_entry_ = {};
  if (is_halted_ || command_waits())
    return;
  if (!env_.skipped.empty())
    note_skipped(entry, result);
  if (auto time = entry.time())
    advance_time(*time);
  if (entry.kind() == entry_kind::configuration)
    members_ = {entry.index(), entry.configuration()};
  applied_ = entry.id();
  progress_->step();
  ++report.count;
  report.bytes += entry.record().size();
  report.answers.push_back(std::move(result));
}

/// Gives the state machine a command, unless it has kept it on its own disk.
bytes applier_state::run_command(entry_info entry, bytes_view command,
                                 bool may_wait) {
  bytes answer;
  entry_id id{entry.term, entry.index};
  if (env_.skipped.contains(id))
    return answer;
  last_command_ = entry.index;
  if (entry.index <= known_to_machine_)
    return answer;
  entry.version = ledger_.version;
  in_machine::disk_wait wait;
  if (auto error = thrown_by([&] {
        answer = may_wait ? machine_->try_apply(entry, command, wait)
                          : machine_->apply_entry(entry, command);
      })) {
    fail("the state machine failed at entry " + to_string(entry.index), *error,
         id);
  } else if (wait || command_waits()) [[unlikely]] {
    waits().command = std::move(wait);
    waits_->pause = {};
    look_at_disk_soon();
  }
  return answer;
}

/// Removes the entries that the state machine has from the backlog.
void applier_state::drop_applied() {
  while (!backlog_.empty() && backlog_.front().index() <= applied_.index) {
    backlog_bytes_ -= backlog_.front().record().size();
    backlog_.pop_front();
  }
}

void applier_state::fail(const std::string& problem, const std::string& reason,
                         entry_id command) {
  auto text = problem + ": " + reason;
  if (!env_.halts) {
    if (command.index)
      text += ". If this happens at every start, correct the program, or start "
              + (env_.catalog
                   ? "all nodes with in_catalog::options::halt_failed_groups"
                   : "all members with settings::skip_entries (--skip-entries) "
                     "set to "
                       + to_string(command));
    return env_.fatal({errc::machine_failed, text});
  }
  is_halted_ = true;
  problem_ = text;
  loading_ = {};
  if (waits_)
    waits_->command = nullptr;
  abandon_view();
  env_.say.error("this member is halted: " + text);
  post(self_, server_,
       version_changed{{.running = ledger_.version,
                        .since = ledger_.version_since,
                        .problem = text,
                        .is_halted = true,
                        .failed_entry = command}});
}

} // namespace caf::raft
