// A distributed lock that frees itself when its holder is gone. Each holder gets a
// higher fencing token, by which others refuse one that only seemed to be gone.

#include "../three_nodes.hpp"

using namespace std::chrono_literals;
using namespace caf::raft::as_client;
namespace raft = caf::raft;

struct acquire {};
struct release {
  raft::index_t token;
};

struct fenced_lock {
  using commands = raft::list<acquire, release>;
  using queries = raft::list<>;
  static constexpr bool snapshots = true;

  /// @returns The fencing token; none if the lock is held.
  raft::index_t apply(const raft::entry_info& entry, const acquire&) {
    if (token || !entry.client)
      return {};
    watch = timers.when_gone(entry.client, release{entry.index});
    return token = entry.index;
  }

  bool apply(raft::index_t, const release& x) {
    if (!token || x.token != token)
      return false;
    timers.cancel(watch);
    token = {};
    return true;
  }

  raft::index_t token;
  raft::in_machine::timer_key watch;
  raft::in_machine::timers<fenced_lock> timers;
};

CAF_RAFT_REGISTER(fenced_lock)

/// Stands for what the lock protects, such as a file server.
struct resource {
  bool write(raft::index_t token) {
    newest = std::max(newest, token);
    return token == newest;
  }

  raft::index_t newest;
};

int main() {
  three_nodes nodes;
  auto groups = nodes.spawn_group<fenced_lock>();
  resource file;
  auto alice = std::make_optional<caf::scoped_actor>(nodes.system());
  auto hers = *raft::ask(groups[0], open_session{10s, alice->address()});
  auto his = *raft::ask(groups[1], open_session{});
  auto first = *raft::ask(groups[0], once{{hers}}, acquire{});
  check(first && file.write(first), "Alice has the lock, and writes");
  auto second = *raft::ask(groups[1], once{{his}}, acquire{});
  check(!second, "Bob does not get it while she lives");
  alice.reset(); // Had her process died, it would take the 10 s.
  while (!second)
    second = *raft::ask(groups[1], once{{his}}, acquire{});
  fmt::print("Alice had token {}, Bob has {}\n", first.value, second.value);
  check(file.write(second), "Bob writes");
  check(!file.write(first), "a late write of Alice is refused");
  check(!*raft::ask(groups[2], release{first}), "so is her late release");
  check(*raft::ask(groups[2], release{second}), "Bob releases the lock");
}
