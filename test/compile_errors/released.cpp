// Must compile: a program for the second release that has built sessions, timers,
// versions and feeds by hand. A name that the library adds to `caf::raft` makes one
// of these ambiguous.

// Its tests have this macro of CAF's caf/test/dsl.hpp.
#define expect(types, fields) // NOLINT(readability-identifier-naming)

#include "caf/raft/all.hpp"
#include "caf/raft/remote_group.hpp"
#include "caf/raft/testing/sim_cluster.hpp"
#include "caf/raft/testing/sim_remote.hpp"

using namespace caf::raft;

template <class... Names>
struct unambiguous {};

#define OWN(name)                                                              \
  struct name {};                                                              \
  template struct unambiguous<name>;

// clang-format off
OWN(once) OWN(fate) OWN(fate_of) OWN(operation) OWN(operation_id) OWN(op)
OWN(session) OWN(sessions) OWN(session_id) OWN(session_tag) OWN(session_payload)
OWN(open_session) OWN(renew_session) OWN(close_session) OWN(ledger)
OWN(read_mode) OWN(read_kind) OWN(read_stamp) OWN(read_id) OWN(stamped_answer)
OWN(get) OWN(get_seen_index) OWN(lease) OWN(stamp) OWN(mode)
OWN(timer) OWN(timers) OWN(timer_key) OWN(timer_table) OWN(replicated_timers)
OWN(version) OWN(versions) OWN(machine_version) OWN(machine_versions)
OWN(feed) OWN(feed_source) OWN(feed_ended) OWN(follow_state) OWN(follow_members)
OWN(applied_state) OWN(members_committed) OWN(observed_state)
OWN(group_port) OWN(release) OWN(release_t)
OWN(tls_context) OWN(restored_state) OWN(outbox_counts) OWN(stalled_messages)
  // clang-format on

  /// Its timers are its own business.
  class alarm_clock {
public:
  using commands = list<once>;
  using queries = list<>;
  static constexpr bool snapshots = false;

  std::optional<failure> apply(const entry_info& entry, const once&) {
    auto& [index, term, time] = entry;
    timers.push_back(time);
    return failure{errc::rejected, to_string(entry_id{term, index})};
  }

  std::vector<wall_time> timers;
};

CAF_RAFT_REGISTER(alarm_clock)

std::string use(node& here, outcome x) {
  auto [code, text] = ask(*here.spawn_group<alarm_clock>(), once{}).error();
  auto&& [id, same_code, answer, entry, same_text, times] = std::move(x);
  return code == same_code ? text : same_text;
}
