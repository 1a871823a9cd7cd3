#include "caf/raft/cluster/bootstrap_guard.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caf::raft {

namespace {

/// A refused caller is taken to run for so many times the usual wait. Its next attempt may
/// be late on a busy machine.
constexpr int waits_for_a_caller = 4;

/// A busy machine often keeps a process waiting for less than this.
constexpr timespan shortest_pause = std::chrono::milliseconds(300);

constexpr std::string_view of_misunderstanding
  = "somebody connects but cannot say who it is, perhaps a member of a "
    "running cluster that knows this one. Check that all members use "
    "TLS in the same way and run the same version. If there is no "
    "cluster yet, start this member once with a bootstrap wait of zero";

} // namespace

timespan bootstrap_guard::listening_time(std::string_view address,
                                         timespan pause, timespan one_attempt) {
  if (pause == timespan::zero() || address.ends_with(":0"))
    return timespan::zero();
  auto is_local = address.starts_with("127.") || address.starts_with("[::1]:")
                  || address.starts_with("localhost:");
  return is_local ? pause : pause + one_attempt;
}

void bootstrap_guard::on_listening(time_point now) {
  quiet_since_ = quiet_since_.value_or(now);
}

void bootstrap_guard::on_member(const hello& msg, bool may_join) {
  auto& x = callers_[msg.address];
  x.is_connected = true;
  x.lasts = may_join;
  if (!may_join)
    x.objection = fmt::format(
      "member {} at {} belongs to the running cluster {}, which did not begin "
      "with the restored state of this member. To go on with the restored "
      "state, stop all members of that cluster. To join it instead, start this "
      "member with an empty data directory",
      msg.id.value, msg.address, to_string(msg.cluster));
  else if (!x.has_answered)
    x.objection = fmt::format(
      "member {} at {} belongs to the running cluster {} and expects "
      "member {} here, so this one bootstraps no other cluster: wait until it "
      "is "
      "readmitted there, or stop that member",
      msg.id.value, msg.address, to_string(msg.cluster), msg.to.value);
}

void bootstrap_guard::on_unformed(const std::string& address, time_point now) {
  auto found = callers_.find(address);
  if (found == callers_.end())
    return;
  found->second.lasts = false;
  if (!found->second.is_connected)
    on_gone(address, now);
}

void bootstrap_guard::on_all_unformed(time_point now) {
  if (!std::exchange(doubt_, {}).empty())
    start_anew(now);
}

void bootstrap_guard::on_gone(const std::string& address, time_point now) {
  auto found = callers_.find(address);
  if (found == callers_.end())
    return;
  found->second.is_connected = false;
  if (!found->second.lasts)
    callers_.erase(found);
  start_anew(now);
}

void bootstrap_guard::on_wrong_id(const hello& msg, time_point now,
                                  bool lasts) {
  auto text
    = msg.cluster
        ? fmt::format("member {} at {} belongs to the running cluster {} and "
                      "expects member {} here, so this one bootstraps no other "
                      "cluster: start it as that member, with --join and an "
                      "empty data directory, or stop that cluster",
                      msg.id.value, msg.address, to_string(msg.cluster),
                      msg.to.value)
        : fmt::format("member {} at {} is about to begin a cluster, perhaps "
                      "with restored data, and expects member {} here, so this "
                      "one bootstraps no other cluster: start both with the "
                      "same --cluster list",
                      msg.id.value, msg.address, msg.to.value);
  if (!lasts)
    return on_former(std::move(text), now);
  auto& x = callers_[msg.address];
  x = {std::move(text), x.is_connected};
}

void bootstrap_guard::on_etcd(bool is_restored, time_point now,
                              bool is_certain) {
  std::string who = is_certain ? "a member of etcd"
                               : "somebody with a self-signed certificate, as "
                                 "etcd has with --peer-auto-tls,";
  who += " expects a member at this address. ";
  if (is_restored)
    return on_former(
      who + "The restored cluster begins when all members of etcd are stopped",
      now);
  (is_certain ? of_etcd_ : doubt_)
    = who
      + "This one cannot join etcd, and begins no empty cluster in its "
        "place. Save a snapshot of etcd, stop all members, and restore "
        "it for each. To begin empty, stop the caller and start this "
        "member again"
      + (is_certain
           ? ""
           : ", or give the caller a certificate that this member trusts");
}

void bootstrap_guard::on_reached(server_id id, std::string objection,
                                 time_point now) {
  if (!objection.empty())
    reached_[id] = std::move(objection);
  else if (reached_.erase(id) > 0)
    start_anew(now);
}

void bootstrap_guard::on_misunderstood(time_point now, bool is_alone) {
  if (std::exchange(misunderstands_, true) && is_alone && doubt_.empty())
    doubt_ = of_misunderstanding;
  start_anew(now);
}

void bootstrap_guard::on_answer(const std::string& address, std::string text) {
  auto& x = callers_[address];
  x.objection = std::move(text);
  x.has_answered = true;
}

void bootstrap_guard::on_former(std::string objection, time_point now) {
  of_former_ = std::move(objection);
  former_until_ = now + waits_for_a_caller * wait_;
}

void bootstrap_guard::start_anew(time_point now) {
  if (quiet_since_)
    quiet_since_ = now;
}

time_point bootstrap_guard::on_tick(time_point now) {
  if (wait_ == timespan::zero())
    return time_point::max();
  auto before = std::exchange(last_tick_, now);
  if (auto pause = now - before;
      quiet_since_ && pause > std::max(wait_ / 4, shortest_pause)) {
    // After a long pause, callers may have given up their attempts.
    auto is_short = pause < wait_;
    if (before < *quiet_since_ + wait_)
      quiet_since_ = is_short ? std::min(now, *quiet_since_ + pause) : now;
    if (before < former_until_)
      former_until_ = is_short ? former_until_ + pause
                               : now + waits_for_a_caller * wait_;
  }
  return now + shortest_pause / 3;
}

std::optional<time_point> bootstrap_guard::may_bootstrap_at() const {
  if (!quiet_since_ || !of_etcd_.empty() || !doubt_.empty() || !callers_.empty()
      || !reached_.empty())
    return std::nullopt;
  return std::max(*quiet_since_ + wait_, former_until_);
}

std::string bootstrap_guard::objection(time_point now) const {
  if (!of_etcd_.empty())
    return of_etcd_;
  const caller* best = nullptr;
  auto is_connected = false;
  for (const auto& [address, x] : callers_) {
    is_connected = is_connected || x.is_connected;
    if (best == nullptr || (x.has_answered && !best->has_answered))
      best = &x;
  }
  if (best != nullptr)
    return best->objection
           + (is_connected ? ""
                           : ". If that cluster was stopped for good, start "
                             "this member again");
  if (!doubt_.empty())
    return doubt_;
  if (now < former_until_)
    return of_former_;
  return reached_.empty() ? std::string{} : reached_.begin()->second;
}

std::string bootstrap_guard::waiting_for() const {
  if (!quiet_since_)
    return "waiting for an address at which other members can connect";
  if (misunderstands_)
    return std::string{of_misunderstanding};
  return "listening for members of a running cluster that know this one, "
         "before it bootstraps a new cluster";
}

} // namespace caf::raft
