#include "caf/raft/assert.hpp"
#include "caf/raft/compat/paced_messages.hpp"
#include "caf/raft/server/applier_actor.hpp"

#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>

// How the state of a state machine is saved in a snapshot and loaded from one.

namespace caf::raft {

namespace {

/// How many bytes are read from a view at a time: this takes less than half a
/// millisecond.
constexpr size_t piece_bytes = 64 << 10;

/// The pause between two pieces, so that other actors on the thread have their
/// turn: an actor that always has a message keeps the thread.
constexpr auto pause_between_pieces = std::chrono::microseconds(200);

/// How many chunks of a view may wait for the disk.
constexpr size_t max_waiting_chunks = 4;

/// How many chunks are requested ahead while a snapshot is loaded.
constexpr uint64_t max_asked_chunks = 4;

/// A database may have committed entries that its log has lost in a crash. A cluster that is
/// begun later is much further ahead (`offline::first_entry`).
constexpr uint64_t max_lead_of_database = 100'000;

/// Removes one chunk from the front, or all bytes if there are no more than
/// that.
chunk_ptr take_chunk(bytes& from) {
  if (from.size() <= snapshot_chunk_bytes)
    return std::make_shared<const bytes>(std::exchange(from, {}));
  auto cut = from.begin() + snapshot_chunk_bytes;
  auto result = std::make_shared<const bytes>(from.begin(), cut);
  from.erase(from.begin(), cut);
  return result;
}

struct view_trouble {
  /// The machine has failed.
  std::optional<std::string> error;
  /// Only this snapshot has.
  std::optional<failure> postponed;
};

/// Calls the state machine for a snapshot, such that the server notices if that blocks.
template <class F>
view_trouble call_view(machine_progress& progress, F f) {
  view_trouble result;
  progress.is_in_view = true;
  result.error = thrown_by([&] {
    try {
      f();
    } catch (const in_machine::snapshot_postponed& x) {
      result.postponed
        = {x.is_disk_full ? errc::no_space : errc::storage_failed, x.what()};
    }
  });
  progress.is_in_view = false;
  return result;
}

} // namespace

// -- loading ------------------------------------------------------------------

void applier_state::on(const start_applying& msg) {
  applied_ = msg.last;
  members_ = msg.members;
  log_end_ = msg.log_end;
  life_ = core::life_of(msg.cluster, env_.group);
  if (!msg.snapshot)
    return start();
  // A machine that keeps its state on a disk of its own may already have all
  // that the snapshot covers. But only a machine that takes checkpoints can do without
  // a whole snapshot: `load` refuses others.
  auto is_foreign = msg.snapshot->is_checkpoint
                    && machine_->own_checkpoints() == nullptr;
  load(msg.snapshot,
       is_foreign || msg.snapshot->last.index > known_to_machine_);
}

void applier_state::on(const load_snapshot& msg) {
  // This may replace a snapshot that is still being loaded: nothing of it is
  // visible yet.
  if (msg.head->last.index > applied_.index && !is_halted_)
    load(msg.head, true);
}

void applier_state::load(const snapshot_head_ptr& head, bool with_machine) {
  // The state is about to be replaced, so its view is of no use.
  abandon_view();
  if (loading_.to)
    post(self_, env_.snapshotter, dispose{std::move(loading_.to)});
  if (waits_)
    waits_->command = nullptr;
  loading_ = {head, with_machine};
  loading_.needed = with_machine ? head->chunks()
                                 : chunks_for(head->ledger_size);
  go_on_loading({});
}

void applier_state::on(const chunk_read& msg) {
  auto& x = loading_;
  if (!x.head || !x.head->is_same(*msg.head) || msg.number != x.next)
    return;
  if (!msg.chunk)
    return env_.fatal({errc::storage_failed, "cannot load snapshot "
                                               + to_string(x.head->last) + ": "
                                               + msg.chunk.error().text});
  ++x.next;
  progress_->step();
  go_on_loading(**msg.chunk);
}

/// @param chunk The next chunk; empty at the beginning.
void applier_state::go_on_loading(bytes_view chunk) {
  auto& x = loading_;
  if (!x.ledger) {
    // The ledger precedes the bytes of the state machine.
    auto missing = x.head->ledger_size - x.ledger_bytes.size();
    auto own = chunk.first(std::min<uint64_t>(chunk.size(), missing));
    x.ledger_bytes.insert(x.ledger_bytes.end(), own.begin(), own.end());
    chunk = chunk.subspan(own.size());
    if (own.size() == missing && !begin_with_ledger())
      return;
  }
  auto is_last = x.next == x.needed;
  auto error = thrown_by([&] {
    if (x.to && !chunk.empty())
      x.to->write(chunk);
    if (x.to && is_last)
      x.to->finish();
  });
  if (error)
    return cannot_load(*error);
  if (is_last)
    return end_loading();
  // With a chunk always waiting, this actor would keep the I/O thread from its sockets.
  detail::post_paced(self_, load_more{});
}

void applier_state::on(load_more) {
  if (loading_.head)
    ask_for_chunks();
}

void applier_state::ask_for_chunks() {
  auto& x = loading_;
  if (x.to && !x.to->has_room())
    return look_at_disk_soon();
  if (waits_)
    waits_->pause = {};
  auto end = std::min(x.needed, x.next + max_asked_chunks);
  for (; x.asked < end; ++x.asked)
    post(self_, env_.snapshotter,
         read_chunk{env_.group, x.head, x.asked,
                    actor_cast<applier_actor>(self_), server_id{}});
}

void applier_state::cannot_load(const std::string& reason) {
  auto head = loading_.head;
  if (!head->is_checkpoint)
    return fail("the state machine cannot load snapshot "
                  + to_string(head->last),
                reason);
  auto problem = "the files of the state machine do not have checkpoint "
                 + to_string(head->last);
  if (env_.halts)
    return fail(problem, reason);
  env_.fatal({.code = errc::storage_failed,
              .text = problem + ": " + reason,
              .cause = failure_cause::damage});
}

std::unique_ptr<state_loader> applier_state::make_loader() {
  if (!loading_.head->is_checkpoint)
    return machine_->loader_of_version(loading_.ledger.value().version);
  auto* own = machine_->own_checkpoints();
  return own != nullptr ? own->checkpoint_loader() : nullptr;
}

/// Creates the loader for the version that the ledger names.
/// @returns False if the snapshot cannot be loaded.
bool applier_state::begin_with_ledger() {
  auto& x = loading_;
  x.ledger = core::load_ledger(std::exchange(x.ledger_bytes, {}));
  if (!can_load()) {
    loading_ = {};
    return false;
  }
  if (!x.with_machine)
    return true;
  if (auto error = thrown_by([&] { x.to = make_loader(); })) {
    cannot_load(*error);
    return false;
  }
  if (x.to)
    return true;
  fail("cannot load a snapshot",
       x.head->is_checkpoint
         ? "it is a checkpoint, but this state machine is not durable by itself"
         : "this state machine has no loader, so this member cannot catch up; "
           "add a loader that reads what its view writes");
  return false;
}

/// The state machine has all that the snapshot covers.
void applier_state::end_loading() {
  auto x = std::exchange(loading_, {});
  if (x.to) {
    // The loader may hold the previous state, which takes long to destroy.
    post(self_, env_.snapshotter, dispose{std::move(x.to)});
    // The machine has lost what it had applied after the snapshot.
    known_to_machine_ = x.head->last.index;
  }
  ledger_ = std::move(*x.ledger);
  enter_version();
  applied_ = x.head->last;
  members_ = {x.head->members_index, x.head->members};
  time_ = x.head->time;
  drop_applied();
  note_checkpoints();
  // Clients may be waiting for entries that the snapshot covers.
  post(self_, server_,
       snapshot_loaded{x.head, ledger_.voids, count_messages()});
  look_at_all_channels();
  start();
}

void applier_state::start() {
  started_ = true;
  for (auto& x : std::exchange(early_queries_, {}))
    on(x);
  work();
}

offline::first_state
applier_state::replay(offline::stopped_member& from,
                      const offline::stored_group& stored) {
  auto is_checkpoint = from.with_checkpoint.contains(env_.group);
  if (known_to_machine_ && machine_->own_checkpoints() == nullptr)
    fail("cannot recover", "the state machine is not empty");
  if (known_to_machine_ > stored.last.index + max_lead_of_database)
    fail("cannot recover",
         "the database of the state machine is far ahead of this log, as after "
         "a dry run. Give it a fresh copy of the member's database");
  life_ = core::life_of(from.cluster, env_.group);
  snapshot_head head{stored.snapshot, nullptr, index_t{}};
  head.is_checkpoint = is_checkpoint;
  loading_ = {std::make_shared<snapshot_head>(head), true, stored.ledger};
  if (head.last.index && begin_with_ledger()) {
    *from.read_snapshot(env_.group, [&](auto x) { loading_.to->write(x); });
    loading_.to->finish();
    if (!is_checkpoint)
      known_to_machine_ = head.last.index;
    ledger_ = loading_.ledger.value();
    time_ = stored.time;
    enter_version();
  }
  *from.read_log(env_.group, head.last.index + 1, [&](const entry& x) {
    if (x.index() > stored.last.index)
      return false;
    if (entries_applied ignored; problem_.empty() && can_apply(x))
      apply(x, ignored);
    return problem_.empty();
  });
  if (!problem_.empty())
    fail("cannot recover", problem_);
  // This state may be older than the snapshot that the backup has got.
  ledger_.messages.last_cut = {};
  return {.group = env_.group,
          .machine = std::move(machine_),
          .version = std::max(ledger_.version, versions_.oldest),
          .ledger = core::save(ledger_),
          .time = time_};
}

// -- saving -------------------------------------------------------------------

void applier_state::on(take_snapshot msg) {
  CAF_RAFT_ASSERT(!viewing_.from);
  wanted_snapshot_ = msg;
  begin_view_if_possible();
}

void applier_state::on(checkpoint_stored) {
  if (is_halted_)
    return;
  if (auto error
      = thrown_by([&] { machine_->own_checkpoints()->checkpoint_stored(); }))
    fail("the state machine cannot be saved", *error);
}

/// @returns Whether the machine can take a checkpoint of its present state.
bool applier_state::note_checkpoints() {
  auto result = true;
  // A machine that throws here fails when it takes the checkpoint.
  if (auto* own = machine_->own_checkpoints())
    std::ignore = thrown_by([&] { result = own->can_take_checkpoint(); });
  progress_->can_take_checkpoint = result;
  return result;
}

void applier_state::begin_view_if_possible() {
  if (!started_ || loading_.head || !applied_.index || !problem_.empty())
    return;
  // While the log is replayed, a machine that keeps its state on a disk of its
  // own is ahead of `applied_`. Its state must not be saved as that of an
  // earlier entry.
  if (applied_.index < known_to_machine_ || !versions_.has(ledger_.version))
    return;
  auto wanted = std::exchange(wanted_snapshot_, {}).value();
  auto is_checkpoint = note_checkpoints() && wanted.is_checkpoint;
  auto* own = machine_->own_checkpoints();
  viewing_ = {};
  progress_->viewed_bytes = 0;
  progress_->has_begun_view = true;
  auto [error, postponed] = call_view(*progress_, [&] {
    viewing_.from = is_checkpoint ? own->take_checkpoint() : machine_->view();
  });
  if (error)
    return fail("the state machine cannot be saved", *error);
  note_side_work();
  if (postponed) {
    env_.say.warning("cannot take a snapshot: " + postponed->text);
    return post(self_, server_, snapshot_taken{*postponed});
  }
  if (!viewing_.from)
    return post(self_, server_,
                snapshot_taken{failure{errc::rejected,
                                       "this state machine has no snapshots"}});
  viewing_.allowed = max_waiting_chunks;
  viewing_.content = core::save(ledger_);
  snapshot_head head{.last = applied_,
                     .members = members_.value,
                     .members_index = members_.index,
                     .time = time_,
                     .ledger_size = viewing_.content.size(),
                     .is_checkpoint = is_checkpoint};
  post(self_, env_.snapshotter,
       begin_snapshot{env_.group, ++attempt_, std::move(head),
                      actor_cast<applier_actor>(self_), wanted.is_transient});
  view_more_soon();
}

void applier_state::abandon_view() {
  if (!viewing_.from)
    return;
  viewing_ = {};
  post(self_, env_.snapshotter, abandon_snapshot{env_.group, attempt_});
}

void applier_state::on(const chunk_written& msg) {
  if (!viewing_.from || msg.attempt != attempt_)
    return;
  if (msg.over) {
    viewing_ = {};
    return;
  }
  ++viewing_.allowed;
  view_more_soon();
}

/// Reads one piece per turn, so that entries can be applied in between; more if these
/// are large, or the snapshot would hardly advance.
void applier_state::on(view_more) {
  auto& x = viewing_;
  x.soon = false;
  auto pieces = 1 + std::exchange(x.applied_bytes, 0) / piece_bytes;
  for (; pieces > 0 && x.from && x.allowed > 0; --pieces)
    view_piece();
  if (x.from)
    view_more_soon();
}

void applier_state::view_piece() {
  auto& x = viewing_;
  auto& content = x.content;
  if (x.more && content.size() < snapshot_chunk_bytes)
    read_view(std::min(piece_bytes, snapshot_chunk_bytes - content.size()));
  if (!x.from || (x.more && content.size() < snapshot_chunk_bytes))
    return;
  --x.allowed;
  auto chunk = take_chunk(content);
  auto is_last = !x.more && content.empty();
  post(self_, env_.snapshotter,
       write_chunk{env_.group, attempt_, std::move(chunk), is_last});
  if (is_last)
    viewing_ = {};
}

/// Ends the view if it fails.
void applier_state::read_view(size_t wanted) {
  auto before = viewing_.content.size();
  auto [error, postponed] = call_view(*progress_, [&] {
    viewing_.more = viewing_.from->read(viewing_.content, wanted);
  });
  note_side_work();
  progress_->viewed_bytes += viewing_.content.size() - before;
  if (error || postponed)
    viewing_ = {};
  if (error)
    fail("the state machine cannot be saved", *error);
  else if (postponed)
    post(self_, env_.snapshotter,
         abandon_snapshot{env_.group, attempt_, postponed});
}

void applier_state::view_more_soon() {
  if (viewing_.soon || viewing_.allowed == 0)
    return;
  viewing_.soon = true;
  wake_at(self_, now(self_) + pause_between_pieces, view_more{});
}

} // namespace caf::raft
