#include "caf/raft/cluster/bootstrap_guard.hpp"

#include <fmt/format.h>

namespace caf::raft {

timespan bootstrap_guard::listening_time(std::string_view address,
                                         timespan pause, timespan one_attempt) {
  if (pause == timespan::zero() || address.ends_with(":0"))
    return timespan::zero();
  auto is_local = address.starts_with("127.") || address.starts_with("[::1]:")
                  || address.starts_with("localhost:");
  return is_local ? pause : pause + one_attempt;
}

void bootstrap_guard::on_listening(time_point now) {
  if (!quiet_since_)
    quiet_since_ = now;
}

void bootstrap_guard::on_member(const hello& msg) {
  members_[msg.id] = fmt::format(
    "member {} at {} belongs to the running cluster {} and expects "
    "member {} here, so this one bootstraps no other cluster: wait until it is "
    "readmitted there, or stop that member",
    msg.id.value, msg.address, to_string(msg.cluster), msg.to.value);
}

void bootstrap_guard::on_gone(server_id id, time_point now) {
  if (members_.erase(id) > 0 && quiet_since_)
    quiet_since_ = now;
}

void bootstrap_guard::on_misunderstood(time_point now) {
  misunderstands_ = true;
  if (quiet_since_)
    quiet_since_ = now;
}

void bootstrap_guard::on_answer(const introduction_answer& msg) {
  if (msg.verdict != introduction_verdict::not_a_member)
    known_ = msg.text;
}

std::optional<time_point> bootstrap_guard::may_bootstrap_at() const {
  if (!quiet_since_ || !members_.empty() || !known_.empty())
    return std::nullopt;
  return *quiet_since_ + wait_;
}

std::string bootstrap_guard::waiting_for() const {
  if (!known_.empty())
    return known_;
  if (!members_.empty())
    return members_.begin()->second;
  if (!quiet_since_)
    return "waiting for an address at which other members can connect";
  if (misunderstands_)
    return "somebody connects but cannot say who it is, perhaps a member of a "
           "running cluster that knows this one. Check that all members use "
           "TLS in the same way and run the same version. If there is no "
           "cluster yet, start this member once with a bootstrap wait of zero";
  return "listening for members of a running cluster that know this one, "
         "before it bootstraps a new cluster";
}

} // namespace caf::raft
