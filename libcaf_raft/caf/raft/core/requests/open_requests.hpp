#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/core/requests/deadlines.hpp"
#include "caf/raft/core/requests/forwarding_window.hpp"
#include "caf/raft/core/requests/large_command_pacing.hpp"
#include "caf/raft/core/requests/stages.hpp"
#include "caf/raft/data/message.hpp"
#include "caf/raft/data/state_machine_work.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/settings.hpp"
#include "caf/raft/stage_times.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <unordered_map>
#include <vector>

namespace caf::raft::core {

/// The leader of a term.
struct leader_of_term {
  server_id leader;
  term_t term;

  bool operator==(const leader_of_term&) const = default;
};

/// A request that has ended, and its result.
struct ended_request {
  /// The client that waits for the result, as it was given to `add_command` or
  /// `add_query`.
  size_t client = 0;
  errc code = errc::none;
  /// The entry of a command that was appended.
  entry_id entry{};
  bytes answer{};
  /// Set if the request was answered.
  stage_times times{};
  /// A query or barrier whose time was up while it waited for this member.
  bool is_late_read = false;
};

/// The open requests of a member's clients. They outlive tenures: no role keeps
/// a promise to a client. Each request ends exactly once.
///
/// A command is
/// - *waiting* for a leader: certainly not appended. If its time is up, it ends
///   as `no_leader`: it was not executed, and never will be. If it waits for
///   others on their way to the leader, it ends as `overloaded` after half of
///   its time;
/// - *sent* to the leader, here or at another member, which has not answered:
///   it may have been appended. (Our own role usually answers only when the
///   entry is applied.) It is sent again only if the leader refuses it, so it is
///   never appended twice. It ends as `outcome_unknown` if its time is up, if
///   the connection breaks on which it was sent, or if the leader's next message
///   arrives on a newer connection. But if our own leadership ends, or if the
///   other member sends a shutdown notice in that term or a later one, commands
///   without an answer were not appended, and wait again;
/// - *appended*, as an entry with a known id. When the state machine here has
///   applied that index, the command is done if the entry there has that term.
///   If it has another term, the command will never be executed, and ends as
///   `no_leader` (log matching, §3.5). If its time is up before, or if a
///   snapshot skips the entry, it ends as `outcome_unknown`.
///
/// A query is *waiting* for a leader, *asked* until the leader has confirmed a
/// read index (§6.4), *confirmed* until that index is applied here, and
/// *running* while the state machine works on it. A barrier ends before that.
/// Neither changes anything, so the leader is asked again when in doubt. If their
/// time is up, they end as `no_leader` until they are confirmed, and as
/// `overloaded` when they only wait for this member.
///
/// Each attempt to send something has its own number, and numbers start at
/// random in each run of the process. So an answer to an earlier run matches
/// nothing, and an answer to an earlier attempt matches only reads
/// (`read_confirmed` says which).
class open_requests {
public:
  /// @param me    This member. What is sent to it goes to its own role.
  /// @param first A random number.
  open_requests(server_id me, const settings& cfg, uint64_t first);

  open_requests(const open_requests&) = delete;
  open_requests& operator=(const open_requests&) = delete;

  /// Sets the time of the events that follow. It may go back: our own role
  /// reports later what it has appended.
  void time_is(time_point now) {
    now_ = now;
  }

  // -- new requests -----------------------------------------------------------

  /// @param client Identifies the client in the result.
  /// @param source Commands from one source are sent in their order.
  /// @returns `overloaded` or `too_large`; `none` if the command was accepted.
  errc add_command(size_t client, bytes payload, time_point deadline,
                   uint64_t source = 0);

  errc add_query(size_t client, bytes payload, time_point deadline);

  /// Adds a query that ends when the state machine could answer it
  /// (`request_kind::barrier`).
  errc add_barrier(size_t client, time_point deadline);

  /// Adds a query that waits only for the state machine, which already has it.
  /// @returns Its number; none if this member is overloaded.
  request_id add_local_query(size_t client, time_point deadline);

  request_id next_id() {
    return ++last_id_;
  }

  bool empty() const {
    return by_id_.empty();
  }

  size_t size() const {
    return by_id_.size();
  }

  /// When the oldest open request arrived, or one that is hardly younger; empty
  /// if there is none.
  std::optional<time_point> oldest() const;

  /// For how long the state machine has had queries without answering one, even
  /// if their time is up. Zero if it has none.
  timespan busy_for(time_point now) const {
    return now - busy_since_.value_or(now);
  }

  /// The size of the payloads that are kept.
  size_t size_in_bytes() const {
    return bytes_;
  }

  // -- to the leader ----------------------------------------------------------

  bool has_waiting_commands() const {
    return !small_.empty() || !large_.empty();
  }

  /// Whether to ask the leader for a read index, for the first time or again.
  bool has_waiting_queries() const {
    return !waiting_queries_.empty() || attempt_state_ == attempt_state::lost;
  }

  bool has_waiting() const {
    return has_waiting_commands() || has_waiting_queries();
  }

  /// Takes waiting commands to send to the leader, in order of arrival, except
  /// that small ones overtake large ones of other sources. Call it until it
  /// returns none. If the leader is another member, the rest may have to wait
  /// for its answers (`forwarding_window`).
  /// @param max_bytes The limit for the size of the payloads. The first command
  ///                  may exceed it.
  std::vector<proposal> take_commands(leader_of_term to, size_t max_count,
                                      size_t max_bytes);

  /// Ends all waiting commands instead of sending them.
  std::vector<ended_request> refuse_commands(errc code);

  /// Starts one attempt to get a read index for all queries that have none.
  /// @returns The number of this attempt; none if the leader need not be asked,
  ///          or not yet.
  request_id request_read_index();

  // -- from the leader --------------------------------------------------------

  /// A leader is known. It has not refused anything yet.
  void leader_known();

  /// The leader appended a command (`none`), or did not and never will. If it
  /// refused with `no_leader`, the command waits again. An answer that comes
  /// after the tenure counts, too, as long as the command is open.
  /// @returns The end of the request, if this ends it: for example, because
  ///          there is no free space.
  std::optional<ended_request> appended(request_id id, errc code,
                                        entry_id entry);

  /// The leader answered an attempt: with a read index, or with an error.
  ///
  /// A leader confirms a read index only after it was asked for it, so an
  /// answer is valid for every query that arrived before that attempt, however
  /// many attempts follow: if the leader is far away, the answer to the first
  /// may come after the second was sent. Queries that arrived later never use
  /// it.
  void read_confirmed(request_id attempt, errc code, index_t index);

  /// Whether queries wait for the answer to the newest attempt.
  bool has_unconfirmed_reads() const {
    return attempt_state_ == attempt_state::sent;
  }

  // -- changes of leadership --------------------------------------------------

  /// Our own role has ended, and all of its answers have been processed.
  void role_ended();

  /// A member will not append any command that was sent to it up to a term and
  /// that it has not answered. These wait for the next leader, before newer
  /// commands.
  void refused_up_to(leader_of_term last);

  /// The connection to a member broke. Commands that were sent to it, or its
  /// answers, may be lost.
  std::vector<ended_request> connection_lost(server_id member);

  // -- from the state machine -------------------------------------------------

  /// These entries may be applied. Some may be ours although the leader has not
  /// answered yet.
  void released(const release& entries) {
    releases_.add(entries);
  }

  /// The state machine has applied everything up to `last`.
  /// @param answers Its answers in order of the entries: to every entry since
  ///                the last report, whatever its kind. An entry that is
  ///                missing was skipped by a snapshot.
  std::vector<ended_request> applied(index_t last,
                                     std::vector<applied_answer> answers);

  /// Ends the barriers whose read index is applied. There may be some after
  /// `read_confirmed` and after `applied`.
  std::vector<ended_request> take_reached_barriers();

  /// Takes the queries that the state machine can answer now.
  /// @pre `take_reached_barriers` was called after the last event.
  std::vector<query_request> take_ready_queries();

  /// The state machine answered a query.
  std::optional<ended_request> answered(request_id id);

  // -- deadlines --------------------------------------------------------------

  /// When to call `expire`, and then to send what waits.
  std::optional<time_point> next_deadline() const;

  /// @param gets_entries Whether this member has a leader and can store its
  ///                     entries. If not, a confirmed query lacks a leader, too.
  std::vector<ended_request> expire(time_point now, bool gets_entries = true);

  /// Ends all requests, because the member stops.
  std::vector<ended_request> close();

private:
  /// How far a request has come, as described above.
  enum class request_stage : uint8_t {
    waiting,
    sent,
    appended,
    asked,
    confirmed,
    running,
  };

  struct request;

  /// Moving a request to another list allocates nothing.
  using request_list = std::list<request>;

  struct request {
    request_id id;
    size_t client = 0;
    uint64_t source = 0;
    bytes payload;
    bool is_barrier = false;
    /// The size of the payload, even if that is not kept any more.
    size_t size = 0;
    time_point deadline{};
    deadlines::place_t deadline_place = 0;
    request_stage stage = request_stage::waiting;
    /// The list that contains it.
    request_list* list = nullptr;
    /// The leader that a command was sent to last.
    leader_of_term sent_to;
    /// The entry of a command that was appended.
    entry_id entry;
    /// The first attempt that was made for a query.
    request_id attempt;
    /// The index that must be applied before a query.
    index_t read_index;
    /// When it reached these stages.
    stamps at;
  };

  using iterator = request_list::iterator;

  /// The state of the newest attempt to get a read index.
  enum class attempt_state : uint8_t {
    /// No query waits for the answer.
    none,
    sent,
    /// The answer may be lost: ask again.
    lost,
  };

  // -- commands ---------------------------------------------------------------

  request_list& queue_for(size_t size, uint64_t source);
  request_list* next_queue(bool is_first);
  void take_back(iterator i);
  bool delays_others(const request& x) const;
  bool is_forwarded(const request& x) const;
  forwarding_window& window_to(server_id member);
  void finish_applied(request_list& xs, std::vector<applied_answer>& answers,
                      std::vector<ended_request>& result);

  // -- queries ----------------------------------------------------------------

  void confirm(request_id attempt, index_t index);
  void ask_again();

  // -- all requests -----------------------------------------------------------

  errc admit(size_t size) const;
  request& add(request_list& to, size_t client, bytes payload,
               time_point deadline);
  static void move(iterator i, request_stage stage, request_list& to,
                   iterator before);
  bytes take_payload(request& x);
  ended_request finish(iterator i, errc code);
  ended_request give_up(iterator i);
  std::optional<time_point> refuse_at(const request_list& queue) const;

  server_id me_;
  settings cfg_;
  time_point now_{};
  request_id last_id_;
  std::unordered_map<request_id, iterator> by_id_;
  deadlines deadlines_;
  size_t bytes_ = 0;
  /// The last entry that the state machine has applied.
  index_t applied_;
  std::optional<time_point> busy_since_;

  // -- commands ---------------------------------------------------------------

  /// Waiting commands. Small ones after a large one from the same source are
  /// in `large_`, too.
  request_list small_;
  request_list large_;
  large_command_pacing pacing_;
  std::map<server_id, forwarding_window> windows_;
  /// Whether commands wait since the window is full.
  bool is_held_back_ = false;
  /// Sent commands, in the order in which they were sent.
  request_list sent_;
  /// The leader that commands were sent to last.
  leader_of_term leader_;
  /// Appended commands by term, in order of their index.
  std::map<term_t, request_list> appended_;
  /// The releases of entries that are not applied yet.
  releases releases_;

  // -- queries ----------------------------------------------------------------

  request_list waiting_queries_;
  request_list asked_queries_;
  /// In order of their read index.
  request_list confirmed_queries_;
  request_list running_queries_;
  request_id newest_attempt_;
  attempt_state attempt_state_ = attempt_state::none;

  // -- pauses -----------------------------------------------------------------

  /// The leader has refused commands: it is transferring leadership, or does
  /// not lead any more. Do not send commands before this time. The same for
  /// reads.
  std::optional<time_point> retry_commands_at_;
  std::optional<time_point> retry_reads_at_;
  /// When to ask for a read index again, since the answer may be lost.
  std::optional<time_point> ask_again_at_;
};

} // namespace caf::raft::core
