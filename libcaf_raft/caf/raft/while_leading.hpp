#pragma once

#include "caf/raft/actor.hpp"
#include "caf/raft/client.hpp"
#include "caf/raft/data/deadline.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <caf/actor.hpp>

#include <algorithm>
#include <chrono>
#include <functional>
#include <type_traits>
#include <utility>

namespace caf::raft {

/// What `while_leading` needs of a group. A `group_of<Machine>` and a
/// `group_actor` convert to it.
using leadership_source = receiver_of<subscribe, confirm_leadership>;

/// Spawns the actor that works while this member leads. The term is that of the
/// leadership. Called on the I/O thread, so it must not block, and must not
/// throw: `ask` is `rejected` here. Lives until the group ends.
using leader_work = std::function<actor(term_t)>;

/// The default lease of `while_leading`. Shorter than the default
/// `settings::election_timeout`, in which no other member can be elected.
inline constexpr timespan usual_work_lease = std::chrono::milliseconds(750);

/// Runs an actor where a group leads: one member at a time.
///
/// A leader's work begins four thirds of the lease after its election, and goes
/// on as long as a quorum confirms the leadership. When that ends, or when no
/// quorum has confirmed it for the time of the lease, the actor gets an exit
/// message (`exit_reason::user_shutdown`). That is
///
/// - always a third of the lease before the work begins at another member;
/// - before another member can be elected, if `settings::election_timeout` is
///   longer than the lease, unless leadership is transferred or members are
///   restarted in that time.
///
/// This holds as long as the rates of the members' clocks differ by less than a
/// third. It does not stop an actor whose process is suspended, or that is busy
/// when the exit message arrives. So give the term to everything that the actor
/// changes, and refuse changes of an older term than the newest one seen.
///
/// The work of the next leadership begins after the actor has ended. If the
/// actor ends by itself, it is not started again in the same term.
///
/// @param group Must be valid. When this member stops or leaves the group, the
///              work is stopped like after any other leadership.
/// @param lease The same at all members. Needs a few round trips.
/// @returns An actor that ends together with the group. Send it an exit message
///          to stop the work earlier. It can be ignored.
actor while_leading(const leadership_source& group, leader_work work,
                    timespan lease = usual_work_lease);

/// As above, for a function that CAF can spawn:
///
///     caf::behavior send_reminders(caf::event_based_actor* self,
///                                  const group_of<counter>& group,
///                                  term_t term);
///     while_leading(group, send_reminders);
template <class Group, class F>
requires std::is_invocable_v<F&, event_based_actor*, const Group&, term_t>
  actor while_leading(const Group& group, F work,
                      timespan lease = usual_work_lease) {
  leader_work spawn = [group, work = std::move(work)](term_t term) {
    return actor_cast<actor>(group.home_system().spawn(work, group, term));
  };
  return while_leading(group, std::move(spawn), lease);
}

/// Sends a command again and again where a group leads, for example to end
/// leases in time:
///
///     repeat_while_leading(group, 1s, [](term_t x) { return expire{x}; });
///
/// The answers are ignored.
/// @param command Returns the next command. Called on CAF's scheduler.
template <class Group, class F>
actor repeat_while_leading(const Group& group, timespan interval, F command) {
  interval = std::min(interval, longest_wait);
  auto work = [interval, command](event_based_actor* self, const Group& to,
                                  term_t term) -> behavior {
    tick_after(self, timespan{});
    return {
      [=](tick_atom) {
        post(self, to, command(term));
        tick_after(self, interval);
      },
    };
  };
  return while_leading(group, work);
}

} // namespace caf::raft
