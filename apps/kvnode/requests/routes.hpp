#pragma once

// The routes of kvnode's HTTP interface. Maps a request to a plan, without side
// effects.

#include "kvnode/requests/access.hpp"
#include "kvnode/requests/call.hpp"
#include "kvnode/requests/http_message.hpp"
#include "kvnode/store/change_source.hpp"

#include <caf/raft/requests.hpp>

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>

namespace kvnode {

class backup_service;
class capacity_watch;
class comparison_table;
struct plan;
struct reply_plan;

struct route_options {
  /// Whether to accept CKite's GETs that change state.
  bool ckite = false;
  /// Null: everyone may do everything.
  std::shared_ptr<const token_file> tokens{};
  origin_rules origins{};
  /// Plans the requests of etcd's JSON gateway, and checks their tokens itself.
  /// Returns `nullopt` for all others.
  std::function<std::optional<plan>(const http_request&)> gateway{};
  /// Tells if the store runs version 2; null: it never does.
  std::shared_ptr<const change_source> history{};
  /// Returns the body of the answer to `POST /support`; null: there is none.
  std::function<std::string()> support{};
  /// Null: there are no backups.
  backup_service* backups = nullptr;
  /// Null: answers do not say how full the member is.
  std::shared_ptr<const capacity_watch> capacity{};
  /// Null: this member compares no states.
  std::shared_ptr<const comparison_table> comparisons{};
};

/// Send a command or a query to the state machine.
struct ask_store {
  raft::request_kind kind = raft::request_kind::command;
  raft::bytes payload;
  raft::read_as::mode mode{};
  /// See `call_channel::undo_next`.
  undo_function undo{};
};

/// Look up a key in the state machine.
struct ask_key {
  raft::request_kind kind = raft::request_kind::query;
  std::string key;
  raft::read_as::mode mode{};
};

struct ask_status {
  /// Whether to include the connections to the other members.
  bool connections = false;
};

struct ask_log {
  raft::index_t from;
  uint64_t limit = 100;
};

struct ask_leadership {
  /// The new leader; none: the best of the others.
  raft::server_id to;
};

/// Take a snapshot of this member's state machine.
struct ask_snapshot {};

struct ask_change {
  raft::change change;
  bool wait_for_voters = false;
};

/// The kind of a request, which decides how its result is answered.
enum class answer_kind : uint8_t {
  write,
  /// A write that may also read.
  transaction,
  read,
  list,
  status,
  members,
  metrics,
  health,
  live,
  explanation,
  log,
  leadership,
  snapshot,
  /// A membership change.
  change,
  /// A membership change as raftexample answers it: without content.
  plain_change,
};

/// Makes the answer to a request of kv_requests.hpp. Its body may point into the
/// result.
using result_view
  = std::function<http_answer(const reply_plan&, const store_result&)>;

/// The part of a request that is needed to make its answer.
struct reply_plan {
  answer_kind kind = answer_kind::write;
  /// For the counters.
  http_method method = http_method::other;
  /// Reads: the versions that the client already has (If-None-Match).
  entity_tags known{};
  /// Reads: the versions that the client accepts (If-Match).
  std::optional<entity_tags> only{};
  /// For a read that is only the first step: makes the plan of the second step
  /// from the version of the key; zero: the key does not exist.
  std::function<plan(version_t current)> next{};
  /// The size of the value that `next` keeps.
  size_t kept_bytes = 0;
  /// The same for a first step that reads the status.
  std::function<plan(const raft::status& current)> next_by_status{};
  /// Set for the requests of kv_requests.hpp.
  result_view show{};
  /// The status: where the revisions come from. Points into the `route_options`.
  const change_source* history = nullptr;
  /// The status, health and explanations: as in `route_options`.
  const backup_service* backups = nullptr;
  /// The same for the comparisons.
  const comparison_table* comparisons = nullptr;
  /// Transfers of leadership: the new leader.
  raft::server_id to;
  /// Membership changes: the index of the configuration that the client has
  /// seen (If-Match).
  std::optional<raft::index_t> only_at{};
  /// Changes of a member that has to exist: which one. Null for the routes of
  /// raftexample, which have no answer for a missing member.
  std::shared_ptr<const raft::wanted_member> member{};
  /// Explanations: whether to answer with text instead of JSON.
  bool as_text = false;
  /// The status: the cluster that a page of another origin has named.
  std::string cluster{};
  /// Whether the answer has a Server-Timing header.
  bool timed = false;
  /// Reads: the answer says how recent it is.
  bool stamped = false;
  /// Reads: `consistency=local`.
  bool is_local = false;
  /// Health: whether to add details.
  bool verbose = false;
  /// Health: whether the member is about to shut down.
  bool is_stopping = false;
  /// Health: whether the member has not caught up since its start.
  bool is_catching_up = false;
  /// Whether the client has shown a valid token. Some requests need none.
  bool has_token = false;
  /// The route has compared its keys with the prefix of the token.
  bool has_checked_keys = false;
  /// Header lines for the page of another origin that has asked. Points into
  /// the `route_options`.
  std::string_view cors{};
  /// When its last bytes arrived, or later ones if more were received before it
  /// was parsed.
  raft::time_point arrived{};
  /// When the request was parsed.
  raft::time_point taken{};
  /// Null unless the request belongs in the audit log.
  std::shared_ptr<audit_entry> audit{};
  /// Points into the `route_options`.
  const capacity_watch* capacity = nullptr;
};

/// How to handle a request: the first step and the data for its reply. If the
/// answer is known at once, it is the step.
struct plan {
  using step
    = std::variant<http_answer, ask_store, ask_key, ask_status, ask_log,
                   ask_leadership, ask_snapshot, ask_change, open_call>;

  template <class Step>
  plan(Step first, answer_kind kind = answer_kind::write)
    : first(std::move(first)) {
    then.kind = kind;
  }

  step first;
  reply_plan then;
};

plan route(const http_request& request, const route_options& options);

/// Whether the page or the token of a request may not send it. A request that is
/// forbidden without its body is so with any body.
bool is_forbidden(const plan& x);

} // namespace kvnode
