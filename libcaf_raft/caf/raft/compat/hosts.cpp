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

#if CAF_MAJOR_VERSION >= 1
using enqueue_result = bool;
using enqueue_context = scheduler*;
#else
using enqueue_result = void;
using enqueue_context = execution_unit*;
#endif

/// Returns whether CAF has sent an exit message along a link. An actor that sends one itself
/// has not ended yet.
bool is_from_link(const exit_msg& x) {
  auto source = actor_cast<strong_actor_ptr>(x.source);
  return source ? source->get()->getf(abstract_actor::is_terminated_flag)
                : static_cast<bool>(x.source);
}

/// Can make the links to an actor work one way.
template <class Base>
class linkable_host final : public state_host<Base> {
public:
  linkable_host(actor_config& cfg, const char* name, state_factory make,
                bool is_shared)
    : state_host<Base>(cfg, name, std::move(make)),
      is_shared_(is_shared) {
    // nop
  }

  using state_host<Base>::enqueue;

  /// An exit handler would not be enough: it never sees `exit_reason::kill`. The message must
  /// still arrive, without its reason, since CAF removes the link only then.
  enqueue_result enqueue(mailbox_element_ptr msg,
                         enqueue_context context) override {
    if (any_message content{msg->content()}; is_shared_ && content.size() == 1)
      if (const auto* x = content.get_if<exit_msg>(0); x && is_from_link(*x))
        msg = parcel_from(nullptr, msg->mid, exit_msg{x->source, {}});
    return Base::enqueue(std::move(msg), context);
  }

private:
  const bool is_shared_;
};

template <class Host>
actor spawn_in_loop(actor_system& sys, io::network::multiplexer& loop,
                    const char* name, state_factory make, bool is_shared) {
#if CAF_RAFT_CAF_NEXT
  actor_config cfg{no_spawn_options, &loop};
  return sys.spawn_class<Host>(cfg, name, std::move(make), is_shared);
#else
  actor_config cfg{&loop};
  return sys.spawn_class<Host, no_spawn_options>(cfg, name, std::move(make),
                                                 is_shared);
#endif
}

} // namespace

actor spawn_host(actor_system& sys, const site& where, const char* name,
                 state_factory make, bool is_shared) {
  using scheduled = linkable_host<event_based_actor>;
  if (where.place == placement::scheduled)
    return sys.spawn<scheduled>(name, std::move(make), is_shared);
  if (where.place == placement::detached)
    return sys.spawn<scheduled, caf::detached>(name, std::move(make),
                                               is_shared);
  auto& loop = where.loop ? *where.loop : sys.middleman().backend();
  auto result = spawn_in_loop<linkable_host<io_actor>>(
    sys, loop, name, std::move(make), is_shared);
  // The loop runs until the actor has ended.
  if (where.loop)
    result->attach_functor([kept = where.loop] {});
  return result;
}

} // namespace caf::raft::detail
