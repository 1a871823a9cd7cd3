#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/detail/bindings.hpp"
#include "caf/raft/machine_version.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>

namespace caf::raft {

namespace in_machine {

class outbox_port;
class timer_table;

/// Tells whether the data that a call has lacked has arrived from the disk. The library asks
/// regularly on the machine's thread, and keeps the function until it has repeated the call.
using disk_wait = std::function<bool()>;

/// Throw this if a view or a checkpoint cannot begin or go on at present, as on a full disk. The
/// snapshot fails and is tried again later. Any other exception stops the member.
struct snapshot_postponed : std::runtime_error {
  explicit snapshot_postponed(const std::string& why, bool lacks_space = false)
    : std::runtime_error(why),
      is_disk_full(lacks_space) {
    // nop
  }

  bool is_disk_full;
};

/// A folder in the data directory for the files of state machines. A repair or a recovery sets
/// it aside together with the log. The library does not create it.
inline constexpr const char* state_folder = "machine-state";

} // namespace in_machine

/// What a state machine may know of a command besides its content.
struct entry_info {
  index_t index;
  /// The term of the leader that appended the command.
  term_t term;
  /// When that leader appended it, by its clock and to a few milliseconds. The
  /// same at every member, and never earlier than for the commands before it:
  /// if the clock of a new leader is behind, time stands still for as long.
  ///
  /// The log has times only if `settings::wall_clock` is set. The commands of a
  /// leader without it have the time of the last command before them. Without
  /// any, the time is that of `wall_time{}`, 1970.
  wall_time time{};
  /// The session in which the command was sent, if a client has opened it and keeps
  /// it alive. None for the sessions that a handle opens for itself.
  as_client::session_id client{};
  /// The version of the state machine that the group runs at this entry.
  uint64_t version = 1;

  CAF_RAFT_ALL_MEMBERS(index, term, time, client, version)
};

/// The state of a machine at one index. It is read in pieces while the machine
/// continues. Used on the machine's thread and destroyed before the machine.
class state_view {
public:
  virtual ~state_view() = default;

  /// Appends the next bytes to `to`: `wanted` bytes or slightly more. Appends
  /// fewer, or none, at the end or if more would take too long: other work
  /// waits meanwhile, so a call must not take longer than copying `wanted`
  /// bytes. The same state must give the same bytes on every member, whatever
  /// the sizes of the pieces.
  /// @returns Whether more bytes follow.
  virtual bool read(bytes& to, size_t wanted) = 0;

  /// Not called: all members can load all bytes. It exists for views that
  /// override it.
  virtual std::optional<uint64_t> size_for_first_release() const {
    return std::nullopt;
  }
};

/// Receives the bytes of a `state_view`, in pieces of any size. The machine
/// keeps its old state until `finish`. Called on the machine's thread, but
/// destroyed on another one, possibly after the machine: the destructor must
/// not access the machine.
class state_loader {
public:
  virtual ~state_loader() = default;

  /// Adds the next bytes.
  /// @throws Any exception if the bytes do not come from a view.
  virtual void write(bytes_view from) = 0;

  /// Replaces the whole state of the machine with the bytes that were written.
  /// @throws Any exception if bytes are missing.
  virtual void finish() = 0;

  /// Returns false while too many bytes wait for the machine's disk. The loader then gets at
  /// most another megabyte.
  virtual bool has_room() const {
    return true;
  }
};

namespace in_machine {

/// The part of a state machine that makes its state durable on a disk of its own
/// (docs/library/own_disk.md).
///
/// In place of its regular snapshots, the library then stores *checkpoints*: bytes from which
/// this member's machine finds its state again. A snapshot of the whole state is taken only
/// for another member or a backup, and is not kept.
class checkpoints {
public:
  virtual ~checkpoints() = default;

  /// Returns the version of the machine from which on there are checkpoints. Before it, the
  /// library keeps whole snapshots, so that a member can go back to a program without them.
  virtual uint64_t first_version() const {
    return 1;
  }

  /// Returns false while a checkpoint could not show that the machine's disk has lost the
  /// present state. The library then keeps a whole snapshot.
  virtual bool can_take_checkpoint() const {
    return true;
  }

  /// Begins to make the present state durable. The view must not end before that is done, and
  /// may give no bytes meanwhile. Its bytes may differ between members. There is only one view
  /// at a time, be it this one or that of `state_machine::view`.
  virtual std::unique_ptr<state_view> take_checkpoint() = 0;

  /// The checkpoint that was taken last is durable. No start needs an earlier one any more.
  virtual void checkpoint_stored() {
    // nop
  }

  /// Creates a loader for the bytes of a checkpoint. Called only at the start, and not if
  /// `state_machine::applied_index` has reached the checkpoint. The loader must throw if the
  /// machine's disk lacks that state. This counts as damage.
  virtual std::unique_ptr<state_loader> checkpoint_loader() = 0;

  /// Returns a function that tells on any thread whether this member's state may be wrong.
  /// Meanwhile the member sends no snapshots, not even stored ones. Called once, and the
  /// function may outlive the machine. Null, as by default: the state is never in doubt.
  virtual std::function<bool()> test_of_doubt() const {
    return nullptr;
  }
};

} // namespace in_machine

/// What a group replicates: a deterministic state machine. It receives the
/// committed commands of the log in order, each exactly once in the lifetime of
/// the object. Only one thread at a time calls it.
///
/// Most applications write a class for `typed_machine` instead and never see
/// bytes.
class state_machine {
public:
  virtual ~state_machine() = default;

  /// Applies the command at `index`. The result must depend only on the state
  /// and the arguments: no clock, no random numbers, no addresses.
  /// @returns The answer to the client that sent the command.
  /// @throws Any exception: the member stops, since its state is unknown.
  virtual bytes apply(index_t index, bytes_view command) = 0;

  /// As above, and called instead of it. By default, calls it.
  virtual bytes apply_entry(const entry_info& entry, bytes_view command) {
    return apply(entry.index, command);
  }

  /// Answers a query. Must not change anything that a later call can see.
  /// @throws Any exception: the query fails with `rejected`.
  virtual bytes query(bytes_view request) = 0;

  /// Creates a view of the present state. Commands that are applied later must
  /// not change it. There is only one view at a time.
  /// @returns Null if the machine has no snapshots. Its log is then never
  ///          compacted, and a member that lacks the first entries cannot catch
  ///          up.
  virtual std::unique_ptr<state_view> view() {
    return nullptr;
  }

  /// Creates a loader that replaces the whole state with that of a view.
  /// @returns Null if the machine has no snapshots.
  virtual std::unique_ptr<state_loader> loader() {
    return nullptr;
  }

  /// Returns the last entry that a new machine has already applied; entries up
  /// to it are not applied again. Not zero only for machines that keep their
  /// state on a disk of their own and store this index in the same transaction
  /// as the state. A member whose log ends before this entry does not start,
  /// unless it is new to a running cluster and gets a snapshot first.
  virtual index_t applied_index() const {
    return {};
  }

  /// Returns the timers in the state (timer_table.hpp); null if there are none.
  /// Asked again after each change of the state, so it must be cheap.
  virtual in_machine::timer_table* table_of_timers() {
    return nullptr;
  }

  /// Returns a description of the types of its requests and of its state
  /// (detail/type_tree.hpp). It is compared with that of the stored data, of
  /// other members and of clients. Empty, as by default: nothing is compared.
  virtual std::string describe_types() const {
    return {};
  }

  /// Returns whether every call ends within a few microseconds. A quick machine
  /// runs on the I/O thread, which saves two thread switches for each
  /// operation. Others get a thread of their own.
  virtual bool quick() const {
    return false;
  }

  /// Returns about how many bytes of the state are a history of recent commands. A
  /// snapshot would only write them again, so `settings::snapshot_ratio` takes this
  /// size if the last snapshot is smaller. Asked after each batch, so it must be cheap.
  virtual uint64_t bytes_of_kept_history() const {
    return 0;
  }

  // -- a disk of its own (docs/library/own_disk.md) ---------------------------

  /// Returns null unless the machine is durable by itself. It needs `view` and `loader`, too.
  /// The result must be the same for the lifetime of the machine.
  virtual in_machine::checkpoints* own_checkpoints() {
    return nullptr;
  }

  /// As `apply_entry`, and called instead of it unless the command is part of a session, a
  /// timer or a message. If the machine would have to wait for its disk, it may change nothing
  /// and set `wait` instead. Queries go on until the call is repeated.
  virtual bytes try_apply(const entry_info& entry, bytes_view command,
                          [[maybe_unused]] in_machine::disk_wait& wait) {
    return apply_entry(entry, command);
  }

  /// The same for `query`. Commands and other queries go on.
  virtual bytes try_query(bytes_view request,
                          [[maybe_unused]] in_machine::disk_wait& wait) {
    return query(request);
  }

  // -- messages between groups (docs/library/messages.md) ---------------------

  using command_test = bool (*)(bytes_view command);

  /// Returns whether the machine sends messages. One that has an `applied_index` must not:
  /// after a restart, it would not send those of the entries up to there again.
  virtual bool has_outbox() const {
    return false;
  }

  /// Tells such a machine where to send them. Called once, before the first command.
  virtual void attach_outbox([[maybe_unused]] in_machine::outbox_port& port) {
    // nop
  }

  /// Returns a function that tells on any thread whether the machine can decode a command.
  /// Messages that fail it wait. Null: the machine takes all.
  virtual command_test test_of_commands() const {
    return nullptr;
  }

  // -- versions (docs/library/versions.md) ------------------------------------

  /// Returns the versions that this machine can run. It begins as the oldest one,
  /// and must compute and save exactly what every other program does in the same
  /// version.
  virtual in_machine::versions runnable_versions() const {
    return {};
  }

  /// Turns the state of the version before `entry.version` into one of that
  /// version. Deterministic, like `apply`. A machine with a disk of its own stores
  /// `entry.index` as its `applied_index` in the same transaction. No view exists
  /// during the call.
  /// @throws Any exception: the member stops.
  virtual void upgrade_state([[maybe_unused]] const entry_info& entry) {
    // nop
  }

  /// Names the version of the state for later queries and views. Called after an
  /// upgrade or a snapshot, and in place of an upgrade that is not needed.
  virtual void enter_version([[maybe_unused]] uint64_t version) {
    // nop
  }

  /// As `loader`, for a view of this version; called instead of it.
  virtual std::unique_ptr<state_loader>
  loader_of_version([[maybe_unused]] uint64_t version) {
    return loader();
  }
};

} // namespace caf::raft

CAF_RAFT_BOUND_MEMBERS(caf::raft::entry_info, 3)
