#pragma once

#include "caf/raft/data/message.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <algorithm>
#include <map>

namespace caf::raft {

/// Decides when a member that knows only its address tries another id
/// (`node_settings::on_other_id`). Members of a running cluster say which id they expect at
/// that address, but their configurations may be outdated or uncommitted. So an id is only a
/// guess until a committed configuration names the member's directory under it.
class id_search {
public:
  /// @param patient_until Until then, the cluster has had no time to confirm our id.
  id_search(server_id own, time_point patient_until)
    : own_(own),
      patient_until_(patient_until) {
    // nop
  }

  /// A member of a running cluster has answered our introduction.
  void on_answer(const introduction_answer& msg) {
    verdicts_[msg.from.id] = msg.verdict;
  }

  void on_gone(server_id id) {
    verdicts_.erase(id);
  }

  /// Whether to give up our id for one that a member of a running cluster expects here.
  bool takes(server_id expected, time_point now) const {
    using enum introduction_verdict;
    if (!expected || expected == own_ || expected.value > max_member_id)
      return false;
    // A member that replaces a removed one gets a higher id. Whoever still confirms ours
    // has missed that.
    if (expected > own_ && has_heard(not_a_member))
      return true;
    return now >= patient_until_ && !has_heard(waiting)
           && !has_heard(lost_directory);
  }

private:
  bool has_heard(introduction_verdict verdict) const {
    return std::ranges::any_of(verdicts_, [&](const auto& x) {
      return x.second == verdict;
    });
  }

  server_id own_;
  time_point patient_until_;
  std::map<server_id, introduction_verdict> verdicts_;
};

} // namespace caf::raft
