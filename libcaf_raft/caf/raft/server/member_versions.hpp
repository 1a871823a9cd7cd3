#pragma once

#include "caf/raft/core/ledger/versions.hpp"
#include "caf/raft/server/role_host.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace caf::raft {

/// What a member knows of its own program and of those of the others: which members
/// it must ignore, which commands have to wait for an update, and when a leader
/// switches the version of the state machine.
///
/// The argument `members` is the newest configuration.
class member_versions {
public:
  /// @param env Like `roles`, must outlive this object.
  member_versions(const server_setup& env, const role_host& roles)
    : env_(env),
      roles_(roles) {
    // nop
  }

  // -- this member ------------------------------------------------------------

  void changed(version_changed& msg);

  /// The last applied entry has this term.
  void applied(term_t term) {
    applied_term_ = term;
  }

  /// A leader has become known.
  void elected(time_point now) {
    elected_at_ = now;
  }

  /// The version that the state machine runs.
  uint64_t running() const {
    return version_.running;
  }

  /// Why this member cannot follow the group; empty if it can.
  const std::string& problem() const {
    return version_.problem;
  }

  bool is_halted() const {
    return version_.is_halted;
  }

  /// Whether this program lacks the running version, and another member keeps the group from
  /// beginning with a later one. No entry shows that as long as the group has no command.
  bool cannot_begin(const configuration_ptr& members) const;

  machine_version_status describe(const configuration_ptr& members) const;

  // -- other members ----------------------------------------------------------

  /// Takes the `announcement` of a member. One that would compute something else
  /// from the same log, or misread our data, is ignored until it announces another.
  void compare_programs(const member_identity& from, const std::string& text);

  /// Notes the release of a member. It counts until that member shows another one.
  void changed(const peer_changed& msg);

  /// Forgets the versions of a member: it may come back with another program.
  void forget(server_id id);

  bool ignores(const member_identity& x) const {
    return conflicts_.contains(x);
  }

  /// Returns the members whose programs are older than the running version, or may be.
  std::vector<member_identity> left_behind() const;

  /// Returns why a member is ignored, for people; empty if it is not.
  std::string conflict_with(server_id id) const;

  // -- commands ---------------------------------------------------------------

  /// Removes the commands that need an update, and returns their results.
  std::vector<proposal_result> refuse_too_new(std::vector<proposal>& xs,
                                              const configuration_ptr& members,
                                              time_point now) const;

  // -- for a leader -----------------------------------------------------------

  /// Returns the switch to propose; empty if there is none.
  std::optional<op::switch_version>
  next_switch(const configuration& members) const;

  /// Returns the other voters that may be able to follow the group if this member
  /// cannot.
  std::vector<server_id> successors(const configuration& members) const;

private:
  std::vector<member_identity> older_than(uint64_t version) const;
  errc check_update(const proposal& x, const configuration_ptr& members,
                    time_point now) const;

  const server_setup& env_;
  const role_host& roles_;
  /// As the applier has reported them.
  machine_version_status version_;
  uint64_t missing_version_ = 0;
  core::announced_versions announced_{{env_.me, env_.versions}};
  std::map<member_identity, std::string> conflicts_;
  /// The members that were last seen with an earlier release of the library.
  std::set<server_id> outdated_;
  term_t applied_term_;
  time_point elected_at_{};
};

} // namespace caf::raft
