#include "caf/raft/core/ledger/versions.hpp"
#include "caf/raft/server/applier_actor.hpp"

#include <fmt/format.h>

#include <utility>

// How the applier switches versions and skips entries. If it cannot do what the
// others do, it waits: until the next start, or for a snapshot that it can load.

namespace caf::raft {

namespace {

std::string is_of_later_release(const std::string& what) {
  return what + " needs a later release of libcaf_raft. Update this member";
}

std::string has_applied(entry_id id) {
  return fmt::format("the state of this member contains entry {}, which is to "
                     "be skipped. Restart this member with an empty directory "
                     "and state, or all members without skipping it",
                     to_string(id));
}

} // namespace

// -- versions -----------------------------------------------------------------

void applier_state::apply(const op::switch_version& x, operation_call& call) {
  if (!core::takes_effect(x, ledger_.version))
    return note_void(call.entry.index);
  // A view has to show the old state, which the upgrade may take apart.
  abandon_view();
  ledger_.version = call.entry.version = x.version;
  ledger_.version_since = call.entry.index;
  if (x.from != 0 && call.entry.index > known_to_machine_)
    if (auto error = thrown_by([&] { machine_->upgrade_state(call.entry); }))
      return fail(
        fmt::format("the upgrade of the state machine to version {} failed",
                    x.version),
        *error);
  enter_version();
}

/// Tells the state machine and the server which version the ledger names.
void applier_state::enter_version() {
  if (versions_.has(ledger_.version))
    machine_->enter_version(ledger_.version);
  if (ledger_.version > 1)
    env_.say.info(
      fmt::format("the state machine runs version {} from entry {} on",
                  ledger_.version, ledger_.version_since.value));
  auto has_waited = !std::exchange(problem_, {}).empty();
  if (has_waited || ledger_.version > 1)
    post(self_, server_,
         version_changed{{ledger_.version, ledger_.version_since}});
}

bool applier_state::can_apply(const entry& next) {
  auto name = [&] { return "entry " + to_string(next.index()); };
  auto is_operation = next.kind() == entry_kind::operation;
  if (is_operation && !decode_operation(next.payload()))
    return cannot_follow(is_of_later_release(name()));
  if (is_operation || !versions_.has(ledger_.version))
    if (auto version = core::missing_version(versions_, ledger_.version, next,
                                             known_to_machine_))
      return lacks_version(name(), version);
  if (next.index() == known_to_machine_ && env_.skipped.contains(next.id()))
    return cannot_follow(has_applied(next.id()));
  return true;
}

/// Judges by the ledger of the snapshot, which is empty if it cannot be read.
bool applier_state::can_load() {
  auto& next = loading_.ledger;
  auto name = "snapshot " + to_string(loading_.head->last);
  if (!next)
    return cannot_follow(is_of_later_release(name));
  if (next->version > versions_.newest
      || (loading_.with_machine && next->version < versions_.oldest))
    return lacks_version(name, next->version);
  for (auto& id : env_.skipped)
    if (id.index <= loading_.head->last.index && !next->skipped.contains(id))
      return cannot_follow(has_applied(id));
  return true;
}

/// @returns False.
bool applier_state::lacks_version(const std::string& what, uint64_t version) {
  return cannot_follow(
    fmt::format("{} needs version {} of the state machine, but this program "
                "runs versions {} to {}. Restart this member with a program "
                "that runs it",
                what, version, versions_.oldest, versions_.newest),
    version);
}

/// @returns False.
bool applier_state::cannot_follow(std::string problem, uint64_t missing) {
  problem_ = std::move(problem);
  env_.say.error("this member cannot follow the group, and waits: " + problem_);
  post(self_, server_,
       version_changed{{ledger_.version, ledger_.version_since, problem_},
                       missing});
  return false;
}

// -- skipped entries ----------------------------------------------------------

/// If the settings name the index of this entry, notes in the ledger that it was
/// reached, and tells its client and subscribers.
void applier_state::note_skipped(const entry& entry, applied_answer& result) {
  auto id = entry.id();
  for (auto& x : env_.skipped) {
    if (x.index != id.index)
      continue;
    ledger_.is_used = true;
    ledger_.skipped.insert(x);
    env_.say.warning(fmt::format(
      "entry {} is to be skipped{}", to_string(x),
      x != id ? ", but the log has entry " + to_string(id) + " there"
      : id.index < known_to_machine_
        ? ", but the state machine is past it: unless it has skipped it "
          "before, it differs from the others"
        : ": the state machine does not get its command"));
  }
  if (!env_.skipped.contains(id))
    return;
  result.code = errc::rejected;
  if (entry.kind() == entry_kind::command)
    note_void(id.index);
}

} // namespace caf::raft
