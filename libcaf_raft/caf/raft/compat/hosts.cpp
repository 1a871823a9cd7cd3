// The classes of CAF that host the states of all actors (actor.hpp).

#include "caf/raft/actor.hpp"

#include <caf/io/broker.hpp>

#if CAF_MAJOR_VERSION < 1
#  include "caf/raft/compat/io_actor.hpp"
#endif

namespace caf::raft::detail {

namespace {

#if CAF_MAJOR_VERSION >= 1
using io_actor = io::broker;
#endif

template <class Host>
actor spawn_in_loop(actor_system& sys, io::network::multiplexer& loop,
                    const char* name, state_factory make) {
#if CAF_RAFT_CAF_NEXT
  actor_config cfg{no_spawn_options, &loop};
  return sys.spawn_class<Host>(cfg, name, std::move(make));
#else
  actor_config cfg{&loop};
  return sys.spawn_class<Host, no_spawn_options>(cfg, name, std::move(make));
#endif
}

} // namespace

actor spawn_host(actor_system& sys, const site& where, const char* name,
                 state_factory make) {
  using scheduled = state_host<event_based_actor>;
  if (where.place == placement::scheduled)
    return sys.spawn<scheduled>(name, std::move(make));
  if (where.place == placement::detached)
    return sys.spawn<scheduled, caf::detached>(name, std::move(make));
  auto& loop = where.loop ? *where.loop : sys.middleman().backend();
  auto result = spawn_in_loop<state_host<io_actor>>(sys, loop, name,
                                                    std::move(make));
  // The loop runs until the actor has ended.
  if (where.loop)
    result->attach_functor([kept = where.loop] {});
  return result;
}

} // namespace caf::raft::detail
