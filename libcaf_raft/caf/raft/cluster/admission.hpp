#pragma once

#include "caf/raft/configuration.hpp"
#include "caf/raft/data/message.hpp"
#include "caf/raft/types.hpp"

#include <map>
#include <optional>

// Which members a node accepts. Its groups may have different members, and one
// may know more about a member than another, so no group decides alone.

namespace caf::raft {

/// The configurations that a group of this node knows.
struct known_members {
  placed_configuration newest;
  placed_configuration committed;
};

using members_by_group = std::map<group_id, known_members>;

/// Returns the index of the newest configuration that we have stored, for our
/// hello.
/// @returns Empty if others must not judge our incarnation by it: while it does
///          not name that, since we were only just admitted; and with several
///          groups, whose indexes cannot be compared.
std::optional<index_t> newest_stored(member_identity self,
                                     const configuration& initial,
                                     const members_by_group& groups);

/// Returns the committed configuration by which `check_hello` judges the
/// incarnation of a sender.
/// @returns None if there are several groups: each checks by itself whose
///          answers count.
placed_configuration judge_of_incarnations(const members_by_group& groups);

/// Like `answer_unformed` for one configuration: returns the most helpful
/// answer of all groups. Empty if there is a configuration to send.
std::optional<introduction_answer>
answer_unformed(member_identity self, const configuration& initial,
                const members_by_group& groups, const introduce& msg);

/// Returns the configurations to send to an unformed member that a group has
/// admitted.
/// @returns Empty if neither the initial configuration nor a committed one of
///          any group names its incarnation.
std::optional<bootstrapped>
bootstrapped_for(member_identity self, cluster_id cluster,
                 const configuration& initial, const members_by_group& groups,
                 const member_identity& to);

/// Whether the other members can readmit one that gives up its data: they need a
/// majority without it. Otherwise its data may be the only copy of a committed
/// entry. A voter that is being readmitted itself counts, since it may have its
/// vote back by now.
/// @param newest The newest configuration that the member knows.
bool can_be_readmitted(const configuration& newest, server_id id);

} // namespace caf::raft
