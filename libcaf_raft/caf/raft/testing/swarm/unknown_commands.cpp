#include "caf/raft/testing/swarm/unknown_commands.hpp"

#include "caf/raft/group.hpp"
#include "caf/raft/interfaces/actors.hpp"

#include <fmt/format.h>

#include <chrono>
#include <utility>

namespace caf::raft::testing {

namespace {

/// A release that knows no commands yet.
struct early_release {
  using commands = list<>;
  using queries = list<>;
  static constexpr bool snapshots = false;
};

class later_client {
public:
  using handle = raft::receiver_of<outcome, wake>;
  static constexpr const char* name = "sim.later_client";

  later_client(scheduled_actor* self, group_of<early_release> group,
               invariants* rules)
    : self_(self),
      group_(std::move(group)),
      rules_(rules) {
    wake_at(self_, now(self_), wake{});
  }

  void on(const outcome& x) {
    if (x.code != errc::invalid_argument)
      rules_->complain(fmt::format("a command that no member can decode is "
                                   "answered with {}",
                                   to_string(x.code)));
  }

  void on(wake) {
    post(self_, group_,
         submit{++last_,
                request_kind::command,
                to_bytes("a later command"),
                {},
                actor_cast<handle>(self_)});
    wake_at(self_, now(self_) + std::chrono::milliseconds(200), wake{});
  }

private:
  scheduled_actor* self_;
  group_of<early_release> group_;
  invariants* rules_;
  request_id last_;
};

} // namespace

void send_unknown_commands(const group_actor& member, invariants& rules) {
  spawn_at<later_client>(member.home_system(), placement::scheduled,
                         typed_group<early_release>(member), &rules);
}

} // namespace caf::raft::testing
