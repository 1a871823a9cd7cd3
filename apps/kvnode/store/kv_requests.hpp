#pragma once

// The requests to the store, and their results: ranges, transactions,
// leases and history (docs/store/model.md). They mean what they mean in
// etcd. All views point into the encoded bytes, or into the data to encode.

#include "kvnode/store/data_limit.hpp"
#include "kvnode/store/kv_codec.hpp"

#include <caf/raft/requests.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace kvnode {

/// Zero: no lease.
using lease_id = int64_t;

constexpr size_t max_key_size = 4096;

/// The most comparisons, and the most parts in a branch. A nested transaction
/// may have what the largest of its parent's three lists leaves.
constexpr size_t max_transaction_parts = 128;

constexpr int64_t min_lease_seconds = 2;
constexpr int64_t max_lease_seconds = 9'000'000'000;

/// The keys from `key` up to `end`, without it. If `end` is empty, only `key`; if
/// it is one zero byte, all from `key` on.
struct key_range {
  std::string_view key{};
  std::string_view end{};

  bool contains(std::string_view x) const {
    if (end.empty())
      return x == key;
    return x >= key && (is_open() || x < end);
  }

  bool is_open() const {
    return end.size() == 1 && end.front() == '\0';
  }
};

/// Returns the `key_range::end` for all keys with this prefix.
std::string end_of_prefix(std::string_view prefix);

/// A key at one revision.
struct key_record {
  std::string_view key{};
  std::string_view value{};
  version_t created{};
  version_t modified{};
  /// How often it was written since it was created; etcd's `version`.
  uint64_t writes = 0;
  lease_id lease = 0;
};

// -- transactions -------------------------------------------------------------

enum class key_field : uint8_t { key, writes, created, modified, value, lease };

struct read_keys {
  key_range keys{};
  /// Zero: the newest.
  version_t revision{};
  /// Zero: none. With one, a query in the order of keys whose result would be too large
  /// gets fewer records, and `more`.
  uint64_t limit = 0;
  key_field sort_by = key_field::key;
  bool descending = false;
  bool keys_only = false;
  bool count_only = false;
  /// Filters; zero: none.
  version_t min_modified{};
  version_t max_modified{};
  version_t min_created{};
  version_t max_created{};
  /// If not zero, this is a page of a list in the order of keys: `count` and
  /// `more` mean nothing, and it ends with the first record after the first one
  /// with which keys and values have more bytes than this.
  uint64_t page_bytes = 0;
};

struct put_key {
  std::string_view key{};
  std::string_view value{};
  lease_id lease = 0;
  /// If not zero, the key gets a new lease of its own, which ends with the key's
  /// next write.
  int64_t own_lease_seconds = 0;
  bool wants_previous = false;
  bool keeps_value = false;
  bool keeps_lease = false;
};

struct delete_keys {
  key_range keys{};
  bool wants_previous = false;
};

/// Holds if it holds for each key of the range.
struct key_comparison {
  enum class relation_t : uint8_t { equal, greater, less, not_equal };

  key_range keys{};
  /// Not `key`.
  key_field field = key_field::writes;
  relation_t relation = relation_t::equal;
  int64_t number = 0;
  std::string_view value{};
};

struct transaction;

using transaction_part
  = std::variant<read_keys, put_key, delete_keys, transaction>;

/// A single read, put or delete is a transaction with one part.
struct transaction {
  std::vector<key_comparison> comparisons{};
  std::vector<transaction_part> success{};
  std::vector<transaction_part> failure{};
};

// -- other commands -----------------------------------------------------------

struct grant_lease {
  /// Zero: the store chooses a positive one.
  lease_id id = 0;
  /// The store raises it to its minimum.
  int64_t seconds = 0;
};

struct renew_lease {
  lease_id id = 0;
};

struct revoke_lease {
  lease_id id = 0;
  /// As `request_sender::prefix`, also in version 2.
  std::string_view only_prefix{};
};

/// Revokes a lease, unless it was renewed after the entry `renewed` or this
/// command is in an entry of another term than the clock that has timed it: then
/// it is `denied`.
struct expire_lease {
  lease_id id = 0;
  raft::index_t renewed{};
  raft::term_t term{};
};

/// Forgets the history before a revision.
struct compact_history {
  version_t revision{};
};

/// The leases that were last renewed at this entry or before have run at least so long.
struct lease_age {
  raft::index_t renewed{};
  uint64_t milliseconds = 0;
};

/// Tells where a member serves clients, and how much it can hold. One without a name
/// and URLs removes the member record.
struct member_record {
  raft::server_id id{};
  std::string_view name{};
  /// URLs, separated by commas.
  std::string_view client_urls{};
  member_limits limits{};
  /// The member has not seen when its leases were renewed, and asks the leader.
  bool wants_lease_ages = false;
  /// The leader's answer, by ascending entry, and the term in which it has timed them.
  std::vector<lease_age> lease_ages{};
  raft::term_t timed_in{};
};

// -- comparisons (docs/operate/comparing.md) ----------------------------------

/// Has each member hash its state as it is at this entry.
struct compare_states {};

struct report_hash {
  /// That of the `compare_states`.
  raft::index_t entry{};
  raft::server_id member{};
  raft::incarnation_t incarnation{};
  /// Not zero.
  uint64_t hash = 0;
  /// The state comes from another member's snapshot, and no verdict has confirmed it.
  bool is_copy = false;

  bool operator==(const report_hash&) const = default;
};

/// The leader's decision.
struct comparison_verdict {
  struct member_hash {
    raft::server_id member{};
    uint64_t hash = 0;
  };

  /// That of the `compare_states`.
  raft::index_t entry{};
  /// The reports that count.
  std::vector<member_hash> hashes{};
  /// That of the majority; zero if there is none.
  uint64_t right_hash = 0;
  /// The member that has to be rebuilt, or that has not come back from that yet.
  raft::server_id rebuilt{};
  /// `right_hash` has its majority only with copies, and a missing voter may know better.
  bool needs_copies = false;
};

/// A query that has this member hash the next piece of its state.
struct hash_piece {};

// -- values on the disk (docs/internals/values.md) ----------------------------

/// A query that has this member do the next piece of its upkeep (`upkeep_table`).
struct upkeep_piece {};

/// Asks the other members for a value that is damaged at the sender, or gives it to the member
/// that has asked. Changes no replicated state. Needs version 4.
struct value_repair {
  std::string_view key{};
  /// The entry that has written the value.
  version_t revision{};
  /// Empty in the question. An empty value is on no disk.
  std::string_view value{};
};

// -- users (docs/store/users.md) ----------------------------------------------

/// A change of the users, their roles or their sessions. Needs version 3.
struct user_change {
  enum class op_t : uint8_t {
    enable,
    disable,
    // `name` is a user, and `text` the hash of a password; empty: none.
    add_user,
    set_password,
    delete_user,
    // `name` is a user, and `text` a role.
    grant_role,
    revoke_role,
    // `name` is a role.
    add_role,
    delete_role,
    // The same, and `text` and `end` are a `key_range`.
    grant_range,
    revoke_range,
    /// `name` is a user, and `text` the hash of the session's token.
    log_in,
    /// `text` is that hash. Does nothing if the session is gone.
    renew_session,
  };

  op_t op = op_t::enable;
  std::string_view name{};
  std::string_view text{};
  std::string_view end{};
  /// The `key_access` of a range, or the end of a session in seconds since 1970.
  uint64_t number = 0;
  /// For `log_in`: the sender's time, by which ended sessions are forgotten.
  uint64_t now = 0;

  bool is_about_session() const {
    return op == op_t::log_in || op == op_t::renew_session;
  }
};

// -- other queries ------------------------------------------------------------

struct describe_lease {
  lease_id id = 0;
  bool wants_keys = false;
};

/// Lists them by their end, the soonest first.
struct list_leases {};

/// Asks for the size of the store and the records of the members.
struct describe_store {};

/// Asks for a checksum of the keys at a revision; zero: the newest.
struct hash_store {
  version_t revision{};
  /// Hashes the checksums of the values instead of reading them. Members of 0.3.0 cannot.
  bool by_checksums = false;
};

/// Asks for the leases whose time is over by this member's clock, the earliest
/// first. No lease's time begins before the member has seen the first such query,
/// or the first command, of `term`. There are none if it has seen a later term.
struct due_leases {
  raft::term_t term{};
  size_t limit = 1000;
};

using store_request
  = std::variant<transaction, grant_lease, renew_lease, revoke_lease,
                 expire_lease, compact_history, member_record, describe_lease,
                 list_leases, describe_store, hash_store, due_leases,
                 compare_states, report_hash, comparison_verdict, hash_piece,
                 user_change, upkeep_piece, value_repair>;

template <class... Ts>
bool is_any_of(const store_request& x) {
  return (std::holds_alternative<Ts>(x) || ...);
}

/// Describes the client of a request. A command with one needs version 3.
struct request_sender {
  /// The client may use only the keys that begin with this. It owns the leases that
  /// it makes (`may_attach` in lease_table.hpp).
  std::string_view prefix{};
  /// A random number, from which the store makes the ids of new leases.
  uint64_t salt = 0;
  /// The store checks the rights that this user has when the request is served.
  std::string_view user{};
  /// As in `user_identity`.
  raft::index_t since{};
  /// The member has checked the client's token, or speaks for itself.
  bool is_trusted = false;
  /// If not zero, it replaces `max_transaction_parts`.
  uint32_t max_parts = 0;

  bool operator==(const request_sender&) const = default;
};

// -- results ------------------------------------------------------------------

/// Why a request has changed nothing.
enum class store_error : uint8_t {
  none,
  /// A member still runs a release without these requests.
  not_switched,
  key_missing,
  key_too_long,
  too_many_parts,
  duplicate_key,
  /// `keeps_value` with a value.
  value_provided,
  /// `keeps_lease` with a lease.
  lease_provided,
  /// `keeps_value` or `keeps_lease` without a key to keep them from.
  key_not_found,
  lease_not_found,
  lease_exists,
  lease_too_long,
  compacted,
  future_revision,
  /// The request would read or delete more than one request may.
  too_much,
  denied,
  /// The request would add data beyond the limit of the cluster.
  no_space,
  /// Other answers take too much memory at this member.
  busy,
  /// The same for a command. This is the only error after which it has taken effect.
  result_dropped,
  /// A value is larger than this member accepts. The store itself never says this.
  value_too_large,
  /// Users are enabled, and the sender is none.
  user_needed,
  /// The sender was deleted, or has another password, or users are disabled.
  session_ended,
  name_missing,
  user_exists,
  user_not_found,
  role_exists,
  role_not_found,
  role_not_granted,
  range_not_granted,
  root_missing,
  root_lacks_role,
  /// While users are enabled, root has to stay, and keep its role.
  root_needed,
  too_many_users,
  /// A query needs a value that is damaged at this member.
  value_damaged,
};

/// Returns a sentence for people.
std::string_view to_string(store_error x);

/// The result of a transaction or of one of its parts.
struct part_result {
  /// The newest revision after this part.
  version_t revision{};
  /// The keys that were read, or the previous ones of a put or delete.
  std::vector<key_record> records{};
  /// The keys in the range, or those that were deleted.
  uint64_t count = 0;
  bool more = false;
  /// For a transaction: its comparisons held.
  bool succeeded = false;
  /// For a transaction: one for each part of the branch that has run.
  std::vector<part_result> parts{};
};

struct lease_record {
  lease_id id = 0;
  int64_t granted_seconds = 0;
  /// By this member's clock. Only in the results of queries.
  int64_t seconds_left = 0;
  std::vector<std::string_view> keys{};
};

struct store_result {
  store_error error = store_error::none;
  /// The newest entry that has changed a key, and at least 1. Always set.
  version_t revision{};
  /// Always set.
  version_t compacted{};
  /// Of a transaction.
  part_result transaction{};
  /// Of the requests for leases. For a transaction: those that it has made for
  /// `own_lease_seconds`, in the order of its parts.
  std::vector<lease_record> leases{};
  /// Of `due_leases`.
  std::vector<expire_lease> due{};
  /// Of `due_leases`: all leases, due or not.
  uint64_t lease_count = 0;
  /// Of `describe_store`.
  std::vector<member_record> members{};
  uint64_t keys = 0;
  uint64_t live_bytes = 0;
  uint64_t history_bytes = 0;
  /// Of `hash_store`.
  uint32_t hash = 0;
  /// Of `due_leases`: not empty if a member waits for them.
  std::vector<lease_age> lease_ages{};
  /// Of `due_leases`: the last entry that has brought the ages of leases.
  raft::index_t aged_at{};
  /// Of `due_leases`: since the last one, a snapshot has given all their full time.
  bool has_loaded_leases = false;
};

// -- rules and encoding -------------------------------------------------------

/// Makes the checks that need no state. The store repeats them.
store_error check(const transaction& x,
                  size_t max_parts = max_transaction_parts);

/// Returns whether a put in any branch, at any depth, fits.
bool has_put(const transaction& x,
             const std::function<bool(const put_key&)>& fits);

/// Calls `f` for each range that a transaction may touch, in both branches and at
/// any depth. A put or delete that returns previous keys also reads.
void for_each_range(const transaction& x,
                    const std::function<void(key_range, bool writes)>& f);

/// Returns `command` or `query`. A transaction without puts and deletes is a
/// query.
raft::request_kind kind_of(const store_request& x);

/// Returns the payload for a request of `kind_of(x)`.
raft::bytes encode_request(const store_request& x,
                           const request_sender& by = {});

/// Decodes the answer to such a request.
raft::result_of<store_result> decode_result(raft::bytes_view from);

// For the store itself.

/// Decodes a command of any version.
raft::result_of<std::variant<command, store_request>>
decode_any_command(raft::bytes_view from);

raft::result_of<std::variant<query, store_request>>
decode_any_query(raft::bytes_view from);

/// Returns the sender in the payload of a `store_request`; empty if it has none.
request_sender sender_of(raft::bytes_view payload, raft::request_kind kind);

/// As `raft::in_machine::versions::of_command`.
uint64_t version_of_command(raft::bytes_view payload);

raft::bytes encode_result(const store_result& x);

} // namespace kvnode
