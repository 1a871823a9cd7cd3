#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/core/read_lease.hpp"
#include "caf/raft/core/requests/command_window.hpp"
#include "caf/raft/core/requests/stages.hpp"
#include "caf/raft/data/message.hpp"
#include "caf/raft/data/state_machine_work.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/read_mode.hpp"
#include "caf/raft/settings.hpp"

#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace caf::raft::core {

/// The leader of a term.
struct leader_of_term {
  server_id leader;
  term_t term;

  auto operator<=>(const leader_of_term&) const = default;
};

/// The first four are those of `request_kind`. The others are rare: they are
/// called *control requests*, and the limits for open requests do not apply to them.
enum class open_kind : uint8_t {
  command,
  query,
  local_query,
  barrier,
  change,
  transfer,
  /// `ask_is_leader`
  who_leads,
  /// `confirm_leadership`; only while this member leads.
  still_leads,
};

constexpr bool is_control_request(open_kind x) {
  return x >= open_kind::change;
}

/// The content of a change of the members, or of a transfer.
struct control_request {
  change what{};
  bool wait_for_voters = false;
  /// The next leader; none until the leader has chosen one.
  server_id successor{};
};

struct new_request {
  open_kind kind = open_kind::command;
  /// Identifies the client in the result.
  size_t client = 0;
  time_point deadline{};
  bytes payload{};
  /// Commands from one source are sent in their order.
  uint64_t source = 0;
  /// Only for a change or a transfer.
  std::unique_ptr<control_request> details{};
  /// A command whose payload is an operation.
  bool is_operation = false;
  /// Only for a query or a barrier. Its kind becomes that by which it is served.
  read_as::mode mode{};
};

/// A request that has ended, and its result.
struct ended_request {
  open_kind kind = open_kind::command;
  /// A query or barrier whose time was up while it waited for this member.
  bool is_late_read = false;
  /// A long query kept the state machine from it until its time was up.
  bool found_machine_busy = false;
  bool is_ended_by_stop = false;
  errc code = errc::none;
  size_t client = 0;
  /// The entry of a command that was appended. For `still_leads`, only the term.
  entry_id entry{};
  bytes answer{};
  /// Why the leader or the state machine has refused it, if they said so.
  std::string text{};
  /// Set if the request was answered.
  stage_times times{};
  /// Only for a change, if the leader's answer has ended it.
  placed_configuration members{};
  /// Only for a query or a barrier that was answered.
  read_as::stamp stamp{};
};

/// All requests of a member's clients that need a leader or the state machine.
/// They outlive tenures: no role keeps a promise to a client. Each request ends
/// exactly once, and then is in `take_ended`.
///
/// A command is
/// - *waiting* for a leader: certainly not appended. If its time is up, it ends
///   as `no_leader`: it was not executed, and never will be. If it waits for
///   room (`command_window`), it ends as `overloaded` after half of its time;
/// - *sent* to the leader, here or at another member, which has not answered:
///   it may have been appended. (Our own role usually answers only when the
///   entry is applied.) It is sent again only if the leader refuses it, so it is
///   never appended twice. It ends as `outcome_unknown` if its time is up, if
///   the connection breaks on which it was sent, or if the leader's next message
///   arrives on a newer connection. But if our own leadership ends, or if the
///   other member sends a shutdown notice in that term or a later one, commands
///   without an answer were not appended, and wait again;
/// - *accepted*, as an entry with a known id. When the state machine here has
///   applied that index, the command is done if the entry there has that term.
///   If it has another term, or an earlier entry has a later term, the command will
///   never be executed, and ends as `no_leader` (log matching, §3.5). If its time is
///   up before, or if a snapshot skips the entry, it ends as `outcome_unknown`.
///
/// Changes and transfers have the same stages, and only end differently. A
/// change is *confirmed* when its entry is committed, and done when no joint
/// configuration is in force; if its entry is replaced, it waits again. A
/// transfer is done when it is accepted and the successor leads; it waits again only
/// if it names one.
///
/// A query is *waiting* for a leader, *asked* until the leader has confirmed a
/// read index (§6.4), *confirmed* until that index is applied here, and
/// *running* while the state machine works on it. A barrier ends before that,
/// `still_leads` as soon as it is confirmed, or with the tenure. None of them
/// changes anything, so the leader is asked again when in doubt. If their time is
/// up, they end as `no_leader` until they are confirmed, and as `overloaded` when
/// they only wait for this member. A read whose `read_as::mode` this member can meet
/// by itself begins as *confirmed*. If its proof has run out when the answer is
/// made, it waits for the leader after all.
///
/// Each attempt to send something has its own number, and numbers start at
/// random in each run of the process. So an answer to an earlier run matches
/// nothing, and an answer to an earlier attempt matches only reads
/// (`read_confirmed` says which).
class open_requests {
public:
  /// @param cfg   Must outlive this object.
  /// @param first A random number.
  open_requests(server_id me, const settings& cfg, uint64_t first);

  open_requests(const open_requests&) = delete;
  open_requests& operator=(const open_requests&) = delete;

  /// Sets the time of the events that follow. It may go back: our own role
  /// reports later what it has appended.
  void time_is(time_point now) {
    now_ = now;
  }

  /// Sets the lease of this member at that time.
  void lease_is(read_lease x) {
    lease_ = x;
  }

  // -- from and to clients ----------------------------------------------------

  /// The request may end at once, for example as `overloaded` or `too_large`.
  void add(new_request&& x);

  /// Ends a request instead of adding it.
  void refuse(const new_request& x, errc code) {
    ended_.push_back({.kind = x.kind, .code = code, .client = x.client});
  }

  std::vector<ended_request> take_ended() {
    return std::exchange(ended_, {});
  }

  /// The number of open requests, without control requests.
  size_t size() const {
    return deadlines_.size() - control_requests_;
  }

  /// The size of the payloads that are kept.
  size_t size_in_bytes() const {
    return bytes_;
  }

  /// When the oldest of these requests arrived; empty if there is none.
  std::optional<time_point> oldest() const;

  /// For how long the state machine has had queries without answering one, even
  /// if their time is up. Zero if it has none.
  timespan busy_for(time_point now) const {
    return now - busy_since_.value_or(now);
  }

  /// Returns whether a member that stops has requests to answer first. It waits
  /// for a transfer only during the election, and for no question about leaders.
  bool delays_stop() const;

  // -- to the leader ----------------------------------------------------------

  bool has_waiting_commands() const {
    return !small_.empty() || !large_.empty() || !returned_.empty();
  }

  /// Returns whether to ask for a read index, for the first time or again.
  bool has_waiting_queries() const {
    return !waiting_queries_.empty() || wants_commit_
           || (must_ask_again_ && !asked_queries_.empty());
  }

  bool has_waiting() const {
    return has_waiting_commands() || has_waiting_queries()
           || !waiting_control_requests_.empty();
  }

  /// Takes the waiting commands for which there is room, in order of arrival,
  /// except that small ones overtake large ones of other sources. Call it until
  /// it returns none.
  /// @param max_bytes The limit for the size of the payloads. The first command
  ///                  may exceed it.
  std::vector<proposal> take_commands(leader_of_term to, size_t max_count,
                                      size_t max_bytes);

  /// Takes the waiting changes and transfers, with their numbers. The pointers
  /// are valid until the next event.
  std::vector<std::pair<request_id, const new_request*>>
  take_control_requests(leader_of_term to);

  /// Ends the waiting commands and changes instead of sending them.
  /// @param has_reserve Whether commands that free space may still be sent.
  void refuse_writes(errc code, bool has_reserve);

  /// Starts one attempt to get a read index for all queries that have none.
  /// @returns The number of this attempt; none if the leader need not be asked,
  ///          or not yet.
  request_id request_read_index();

  /// Returns whether all queries of that attempt accept a read index that rests on
  /// the leader's lease.
  bool accepts_lease() const {
    return asked_queries_.empty() || asked_queries_.front().id > newest_strict_;
  }

  // -- from the leader --------------------------------------------------------

  /// The leader appended a command (`none`), or did not and never will. If it
  /// refused with `no_leader`, the command waits again. An answer that comes
  /// after the tenure counts, too, as long as the command is open.
  void appended(request_id id, errc code, entry_id entry);

  /// The same for a change and for a transfer.
  void decided(const change_result& msg);
  void decided(const transfer_result& msg);

  /// The leader answered an attempt: with a read index, or with an error.
  ///
  /// A leader confirms a read index only after it was asked for it, so an
  /// answer is valid for every query that arrived before that attempt, however
  /// many attempts follow: if the leader is far away, the answer to the first
  /// may come after the second was sent. Queries that arrived later never use
  /// it.
  void read_confirmed(request_id attempt, errc code, index_t index,
                      bool by_lease = false);

  // -- changes of leadership --------------------------------------------------

  /// A leader is known, or none. It has not refused anything yet.
  void leader_is(leader_of_term x);

  /// Our own role has ended, and has named all that it has appended.
  void role_ended();

  /// A member will not accept any request that was sent to it up to a term and
  /// that it has not answered. These wait for the next leader, before newer
  /// ones.
  void refused_up_to(leader_of_term last);

  /// The connection to a member broke. Requests that were sent to it, or its
  /// answers, may be lost.
  void connection_lost(server_id member);

  /// Returns whether that leader has yet to answer a command or a control request.
  bool awaits_answer(leader_of_term from) const {
    auto i = sent_.find(from);
    return i != sent_.end() && !i->second.empty();
  }

  // -- from the log and the state machine -------------------------------------

  /// Configurations were committed. They are reported before they are applied.
  /// @param reached The entries of all of them since the last call.
  void committed(placed_configuration newest,
                 const std::vector<entry_id>& reached);

  /// This member was removed by a committed configuration, which it may never get.
  /// @param at The index of that configuration, or of a later one.
  void removed(index_t at);

  /// These entries may be applied. Some may be ours although the leader has not
  /// answered yet.
  void released(const release& entries) {
    releases_.add(entries);
  }

  /// The state machine has applied everything up to `last`.
  /// @param answers Its answers in order of the entries: to every entry since
  ///                the last report, whatever its kind. An entry that is
  ///                missing was skipped by a snapshot.
  void applied(index_t last, std::vector<applied_answer> answers);

  /// Takes the queries that the state machine can answer now.
  std::vector<query_request> take_ready_queries() {
    return std::exchange(ready_, {});
  }

  /// The state machine answered a query, or refused it with a reason.
  /// @param index The last entry in the state that has answered.
  void answered(request_id id, errc code, bytes answer, std::string text = {},
                index_t index = {});

  // -- deadlines --------------------------------------------------------------

  /// When to call `expire`, and then to send what waits; `time_point::max()` if
  /// there is no need.
  time_point next_deadline() const;

  /// @param gets_entries False if this member has no leader or cannot store its
  ///                     entries. Then a confirmed query lacks a leader, too.
  void expire(bool gets_entries);

  /// Ends all requests, because the member stops.
  void close();

private:
  /// How far a request has come, as described above.
  enum class request_stage : uint8_t {
    waiting,
    sent,
    accepted,
    asked,
    confirmed,
    running,
  };

  struct request;

  /// Moving a request to another list allocates nothing.
  using request_list = std::list<request>;
  using iterator = request_list::iterator;
  using deadline_table = std::multimap<time_point, iterator>;

  struct request : new_request {
    request_stage stage = request_stage::waiting;
    /// The list that contains it.
    request_list* list = nullptr;
    deadline_table::iterator deadline_place{};
    /// The number with which it was sent last. While a query is asked or waits for
    /// the index that it names, the first attempt that was made for it.
    request_id id{};
    /// The entry of a command or a change that was appended.
    entry_id entry{};
    /// The index that must be applied before a command ends, or a query runs.
    index_t awaited{};
    /// A running query sees every command that was acknowledged before this time.
    time_point current_at{};
    /// A read that rests on this member's lease or on the age of its state.
    bool has_timed_proof = false;
    /// When it reached these stages.
    stamps at{};
  };

  // -- commands ---------------------------------------------------------------

  request_list& queue_for(const new_request& x);
  void place_returned();
  void finish_applied(std::vector<applied_answer>& answers);
  void finish_overtaken(term_t applied);
  time_point refuse_at(const request_list& queue) const;

  // -- all that is sent once --------------------------------------------------

  void send(iterator i, request_list& sent);
  std::optional<iterator> take_answer(open_kind kind, request_id id, errc code);
  void take_back(iterator i);
  void abandon(leader_of_term last, errc fate);

  // -- queries (open_reads.cpp) -----------------------------------------------

  void begin_read(iterator i);
  time_point next_attempt_at() const;
  void confirm(request_id attempt, index_t index, bool by_lease);
  void ask_again();
  void run_reads();
  void run(iterator i);
  std::optional<timespan> age_of(time_point current_at) const;
  bool is_proven(const read_as::mode& mode, time_point current_at) const;
  void end_read(iterator i, index_t index, bytes answer);

  // -- control requests (open_control_requests.cpp) ---------------------------

  std::vector<iterator> all_control_requests() const;
  void settle_control_requests();
  void settle(iterator i);
  void settle_change(iterator i);
  bool is_complete(const request& x) const;

  // -- all requests -----------------------------------------------------------

  static std::optional<iterator> find(request_list& xs, request_id id);
  static void move(iterator i, request_stage stage, request_list& to);
  void await_index(iterator i, index_t index);
  bytes take_payload(request& x);
  ended_request& finish(iterator i, errc code);
  ended_request& give_up(iterator i);

  server_id me_;
  const settings& cfg_;
  time_point now_{};
  request_id last_id_;
  /// All requests. Those that arrive are nearly always the last.
  deadline_table deadlines_;
  size_t bytes_ = 0;
  std::vector<ended_request> ended_;
  leader_of_term leader_;
  /// Commands and control requests without an answer, in order of their numbers.
  std::map<leader_of_term, request_list> sent_;
  /// The last entry that the state machine has applied, and the last one that a
  /// snapshot has skipped.
  index_t applied_;
  index_t skipped_;
  /// That of the last entry that the state machine has answered.
  term_t applied_term_;

  // -- commands ---------------------------------------------------------------

  /// Waiting commands. Small ones after a large one from the same source are
  /// in `large_`, too. Those that a leader has not appended come before both.
  request_list small_;
  request_list large_;
  request_list returned_;
  /// For the leader that commands were sent to last.
  command_window window_;
  leader_of_term window_to_;
  time_point window_since_{};
  bool lacks_room_ = false;
  /// Accepted commands, in order of their index.
  request_list appended_;
  /// The releases of entries that are not applied yet.
  releases releases_;

  // -- queries ----------------------------------------------------------------

  request_list waiting_queries_;
  request_list asked_queries_;
  /// In order of their read index.
  request_list confirmed_queries_;
  request_list running_queries_;
  std::vector<query_request> ready_;
  std::optional<time_point> busy_since_;
  request_id newest_attempt_;
  /// The attempts that another member has not answered, and when they were made.
  std::deque<std::pair<request_id, time_point>> open_attempts_;
  /// The answers to all attempts may be lost.
  bool must_ask_again_ = false;
  /// The first attempt for the newest query that does not accept a lease.
  request_id newest_strict_;
  /// A read waits for an index. The answer to an attempt carries the commit index,
  /// which an idle leader sends only some milliseconds later.
  bool wants_commit_ = false;
  read_lease lease_;
  /// The state here has every command that was acknowledged before this time. Zero
  /// if no such time is known.
  time_point current_at_{};

  // -- control requests -------------------------------------------------------

  size_t control_requests_ = 0;
  request_list waiting_control_requests_;
  /// These need not be sent.
  request_list pending_control_requests_;
  placed_configuration committed_;
  /// The configurations that were committed while control requests are open. The answer of
  /// the leader may arrive after the commit.
  std::set<entry_id> reached_;

  // -- pauses -----------------------------------------------------------------

  /// The leader has refused commands: it is transferring leadership, or does
  /// not lead any more. Do not send commands before this time. The same for
  /// control requests and reads.
  time_point retry_commands_at_{};
  time_point retry_control_requests_at_{};
  time_point retry_reads_at_{};
  /// When to ask for a read index again, since the answer may be lost.
  std::optional<time_point> ask_again_at_;
};

} // namespace caf::raft::core
