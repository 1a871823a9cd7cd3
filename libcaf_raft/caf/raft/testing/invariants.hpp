#pragma once

#include "caf/raft/client.hpp"
#include "caf/raft/state_machine.hpp"
#include "caf/raft/testing/machine_probe.hpp"
#include "caf/raft/testing/machine_text.hpp"
#include "caf/raft/testing/sim_disk.hpp"
#include "caf/raft/testing/sim_network.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace caf::raft::testing {

/// Checks the guarantees of Raft (Figure 3.2) from outside, by everything that
/// members store, send, apply and answer:
///
/// - election safety: a term has at most one leader, and no member votes for
///   two candidates in a term;
/// - leader append-only: a leader removes no entries in its own term;
/// - log matching: entries with the same index and term are identical in all
///   logs, and so are the entries before them;
/// - leader completeness: the log of a new leader contains everything that was
///   committed in earlier terms, and no member removes committed entries;
/// - state machine safety: all members apply the same command at an index, and
///   their state machines give the same answer;
///
/// and in addition:
///
/// - stored terms, commit indexes and applied indexes never decrease, and a
///   stored vote does not change within its term;
/// - votes, acknowledgements and applied entries are durable first, and so is
///   the vote of a leader for itself;
/// - a configuration is appended only after the previous one is committed, and
///   a leader has the votes of a majority according to its own log;
/// - a learner does not campaign, unless the voters need it to (§4.2.2);
/// - a member that has sent a shutdown notice for a term does not lead that
///   term, not even after a crash: the term was durable before;
/// - a command is reported as done only if it is committed with the reported
///   id;
/// - a command is not committed more often than clients submitted it, and never
///   after a client was told that it will not be;
/// - a linearizable read sees everything that was acknowledged before the read
///   began. A local read sees everything that its member had applied by then,
///   even before a restart;
/// - the time of a command (`entry_info`) is the same everywhere, and never
///   earlier than that of the commands before it;
/// - a query does not change the state of an application's state machine;
/// - the status of a member keeps its promises, and its counters never decrease;
/// - a leader wakes the members that it has let sleep before it gives up its leadership;
/// - a leader does not hand over to a member of which it must know that it drains;
/// - the work of two leaders (`while_leading`) does not overlap;
/// - subscribers (`subscribe_applied`) get every applied command, in order and
///   once, and miss only commands that are gone from the log.
class invariants : public disk_observer {
public:
  /// The first violation, as a sentence; `nullopt` if there is none.
  const std::optional<std::string>& violation() const {
    return violation_;
  }

  /// Reports a violation. Only the first one is kept.
  void complain(const std::string& text);

  /// Sets how later messages format commands and answers.
  void set_text(machine_text text) {
    text_ = std::move(text);
  }

  /// Sets how the reason is found if state machines differ.
  void set_machine(std::function<std::unique_ptr<state_machine>()> make,
                   machine_probe probe) {
    make_machine_ = std::move(make);
    probe_ = std::move(probe);
  }

  using command_watcher = std::function<void(index_t, bytes_view)>;

  /// Calls `f` whenever a state machine of the group gets a command.
  void watch_commands(group_id id, command_watcher f) {
    groups_[id].watcher = std::move(f);
  }

  /// The answer of the state machines to a command; empty if none has given one.
  std::optional<bytes> answer_at(group_id id, index_t index) {
    auto& log = groups_[id].log;
    return log.contains(index) ? log.at(index).answer : std::nullopt;
  }

  /// Starts to check this disk.
  void watch(const sim_disk& disk);

  /// Treats the entries up to `last` on this disk as committed, for scenarios
  /// that begin with filled logs.
  void assume_committed(const sim_disk& disk, group_id group, index_t last);

  // -- events -----------------------------------------------------------------

  void on_opened(const sim_disk& disk) override;

  void on_store(const sim_disk& disk, const log_write& write) override;

  void on_difference(const sim_disk&, const std::string& text) override {
    complain(text);
  }

  void on_sent(server_id to, const envelope& msg);

  /// Checks who sleeps, by the order of the messages on one connection.
  void check_sleep(uint64_t connection, server_id to, const envelope& msg);

  /// Checks to whom leaders hand over, in the same way.
  void check_drain(uint64_t connection, server_id to, const envelope& msg);

  /// The state machine of a member is about to apply a command.
  void on_applied(group_id id, server_id member, index_t index,
                  bytes_view command);

  /// The state machine of a member has answered the command at this index.
  void on_answered(group_id id, server_id member, index_t index,
                   bytes_view answer);

  /// The state machine of a member has thrown an exception instead.
  void on_thrown(group_id id, server_id member, index_t index,
                 const std::string& error);

  /// The checksum of all messages that the state machine of a member has sent at this index.
  void on_outbox(group_id id, server_id member, index_t index,
                 uint32_t checksum);

  /// The state machine of a member has read a clock. The violation text names
  /// this as the likely cause if state machines diverge.
  void on_clock_asked(group_id id, server_id member);

  /// Keeps a command for `find_flaw`.
  void on_command(group_id id, const entry_info& entry, bytes_view command);

  /// If set, gets each command that `on_command` gets.
  std::function<void(group_id, const entry_info&, bytes_view)> timer_model;

  /// The state machine of a member has run a query.
  void on_queried(group_id id, server_id member, const observed_query& seen);

  /// Compares the states of two members at their last queries, if they had
  /// applied the same commands then.
  void compare_states(group_id id, server_id x, server_id y);

  /// The state machines of two members gave different answers to a query.
  void on_difference(group_id id, const bytes& query, server_id x,
                     const bytes& answer_of_x, server_id y,
                     const bytes& answer_of_y);

  /// A catalog starts a member, perhaps after another one of this group on this disk.
  void on_member_started(group_id id, const sim_disk& disk);

  /// The members of this group drop their data while others still run.
  void on_group_removed(group_id id) {
    groups_[id].is_removed = true;
  }

  /// The state machine of a member begins with the commands up to `last`, from a
  /// disk of its own.
  void on_kept(group_id id, server_id member, index_t last);

  /// The state machine of a member has loaded a snapshot that ends at `last`.
  void on_loaded(group_id id, server_id member, index_t last);

  void on_event(group_id id, server_id member, const group_event& event);

  /// A client submits a command.
  void on_submitted(group_id id, bytes_view command);

  /// A client was told that its command is not done and never will be.
  void on_not_done(group_id id, bytes_view command);

  /// A client was told that its command is done.
  void on_done(group_id id, entry_id entry);

  /// The last entry whose command was reported to a client as done.
  index_t acknowledged(group_id id) const;

  /// A member has answered a linearizable read.
  /// @param must_see The last acknowledged entry when the read began.
  void on_read(group_id id, server_id member, index_t must_see);

  /// The last entry that a member has applied, including before restarts.
  index_t ever_applied(group_id id, server_id member) const;

  /// A member has answered a local read.
  /// @param must_see The last entry that the member had applied when the read
  ///                 began.
  void on_local_read(group_id id, server_id member, index_t must_see);

  // -- applications (invariants_applications.cpp) -----------------------------

  /// The state machine of a member is told the time of a command.
  void on_time(group_id id, server_id member, const entry_info& entry);

  /// A member has reported its status.
  void on_status(group_id id, server_id member, const status& report);

  /// An actor that `while_leading` has started works at a member.
  void on_work(group_id id, server_id member, term_t term);

  /// A subscriber (`subscribe_applied`) of a member has got a command.
  /// @param member None if the subscriber is in a process that is no member.
  /// @param before The last entry that it knew of, before restarts, too.
  void on_heard(group_id id, server_id member, index_t before,
                const applied_command& command);

  /// A subscriber of a member was told that the next commands are gone.
  void on_compacted(group_id id, server_id member, index_t before,
                    index_t last);

  /// The last entry whose command any state machine has got.
  index_t last_command(group_id id) {
    auto& all = groups_[id].applied;
    return all.empty() ? index_t{} : all.rbegin()->first;
  }

  // -- final checks -----------------------------------------------------------

  /// Checks that this disk contains everything that was ever acknowledged or
  /// applied, in all groups.
  void check_complete(const sim_disk& disk);

  /// The same for one group.
  void check_complete(const sim_disk& disk, group_id group);

  /// Whether this disk contains all entries of a group that are known to be
  /// committed.
  bool is_current(const sim_disk& disk, group_id group) const;

  /// The number of entries known to be committed.
  size_t committed_entries(group_id group) const;

private:
  /// Identifies the content of an entry and the term of the entry before it.
  struct fingerprint {
    uint32_t checksum = 0;
    term_t term_before;

    bool operator==(const fingerprint&) const = default;
  };

  struct committed {
    entry_id id;
    uint32_t checksum = 0;
    /// The entry was committed in this term or an earlier one.
    term_t known_in;
    /// `nullopt` until a state machine has answered.
    std::optional<bytes> answer{};
    server_id answered_by{};
    /// `nullopt` until a state machine was told.
    std::optional<wall_time> time{};
    /// A state machine has got a command from inside this entry.
    bool is_operation = false;
    /// As in `on_outbox`, of the first member that has told.
    uint32_t sent = 0;
    server_id sent_by{};
  };

  /// The name and the labels of a metric.
  using series = std::pair<std::string_view,
                           std::vector<std::pair<std::string, std::string>>>;

  struct member_view {
    hard_state stored;
    index_t applied;
    /// The last index of the newest snapshot that the state machine has loaded.
    index_t loaded;
    /// The last command in the state that the machine has begun with; zero once
    /// a snapshot has replaced that.
    index_t kept;

    index_t last_in_state() const {
      return std::max(applied, kept);
    }

    bool asked_clock = false;
    /// The state at the last query, and the number of commands in it.
    std::optional<bytes> state;
    size_t commands_in_state = 0;
    /// The time of the last command.
    wall_time time{};
    /// The newest term in a status, before restarts, too.
    term_t reported;
    /// The counters in the last status.
    std::map<series, double> counters;
    /// Applied before the last restart, with the same directory.
    index_t applied_before;
    index_t commit;
    term_t term;
    /// The votes of the member, by term and incarnation.
    std::map<std::pair<term_t, incarnation_t>, server_id> votes;
    /// Its candidacies.
    std::set<tenure_id> campaigns;
    /// The candidates that have asked for its vote since it started.
    std::set<server_id> asked_by;
    /// The index of the newest configuration sent to it in which it is a voter.
    index_t votes_as_of;
  };

  /// Counts commands with the same content.
  struct command_count {
    size_t submitted = 0;
    size_t not_done = 0;
    size_t committed = 0;
  };

  /// The messages of a member on one connection.
  struct connection_view {
    /// Its last heartbeat lets the receiver sleep.
    bool sleeps = false;
    /// The term of its last answer to a heartbeat, if that says `drains`.
    term_t drains_in;
  };

  /// The newest entry that a follower has acknowledged, by the term of the message.
  struct acknowledgement {
    entry_id newest;
    /// It said `drains` before each such message, and nothing else since.
    bool drains = false;
  };

  struct group_view {
    bool is_removed = false;
    std::map<uint64_t, connection_view> connections;
    std::map<server_id, acknowledgement> acknowledged_by;
    std::map<term_t, server_id> leaders;
    std::map<entry_id, fingerprint> entries;
    std::map<index_t, committed> log;
    /// The entries whose commands a state machine has got, also from inside an
    /// operation, with the checksums of these commands.
    std::map<index_t, uint32_t> applied;
    std::map<server_id, member_view> members;
    /// All configurations that were ever appended.
    std::set<entry_id> configurations;
    /// By the hash of the command.
    std::unordered_map<size_t, command_count> commands;
    /// Terms in which a member has sent a shutdown notice.
    std::set<std::pair<term_t, server_id>> left;
    /// Terms that have an entry in some log.
    std::set<term_t> begun;
    term_t newest_term;
    index_t acknowledged;
    /// Whose work has begun last, and in which term.
    std::pair<term_t, server_id> working;
    /// A state machine has begun with commands from a disk of its own.
    bool has_kept = false;
    machine_input input;
    command_watcher watcher;
  };

  void see_term(group_view& group, term_t term);
  void see_leader(group_view& group, term_t term, server_id leader,
                  group_id id);
  void see_entries(group_view& group, term_t before, const entries& xs);
  void see_committed(group_view& group, const entry& x,
                     const std::string& member);
  void check_base(group_view& group, const sim_disk& disk,
                  const log_write& write);
  void check_truncation(group_view& group, const sim_disk& disk,
                        const log_write& write);
  void check_new_terms(group_view& group, const sim_disk& disk,
                       const log_write& write);
  void check_state(group_view& group, const sim_disk& disk,
                   const hard_state& next);
  void check_promise(group_view& group, server_id to, const vote_result& msg,
                     const sim_disk& disk, group_id id);
  void check_promise(const append_result& msg, const sim_disk& disk,
                     group_id id);
  void check_own_vote(server_id leader, term_t term, const sim_disk& disk,
                      group_id id);

  // -- invariants_members.cpp -------------------------------------------------

  void see_command(group_view& group, bytes_view command);
  void check_count(const command_count& count);
  void see_members(group_view& group, server_id to, const message& msg,
                   group_id id);
  void check_campaign(group_view& group, const request_vote& msg,
                      const sim_disk& disk, group_id id);
  void check_shutdown_notice(group_view& group, const shutdown_notice& msg,
                             const sim_disk& disk, group_id id);

  bool any_wiped() const;
  bool is_stored_by(server_id id, group_id group, const configuration& conf,
                    entry_id entry) const;
  void check_members(group_view& group, const sim_disk& disk,
                     const log_write& write);
  void check_electorate(const group_view& group, term_t term, server_id leader,
                        group_id id);

  // -- invariants_applications.cpp --------------------------------------------

  static bytes_view command_in(const entry& x);
  void see_applied(group_view& group, const entry& x, server_id member,
                   index_t before);
  bool explains_gap(group_id id, server_id member, index_t before,
                    index_t last);

  bytes command_at(group_id id, server_id member, index_t index);
  std::string reason_to_differ(group_id id, server_id x, server_id y);

  std::map<group_id, group_view> groups_;
  std::map<server_id, const sim_disk*> disks_;
  std::map<server_id, incarnation_t> incarnations_;
  /// Whether a member has restarted with an empty directory.
  bool any_wiped_ = false;
  std::optional<std::string> violation_;
  machine_text text_;
  std::function<std::unique_ptr<state_machine>()> make_machine_;
  machine_probe probe_;
};

} // namespace caf::raft::testing
