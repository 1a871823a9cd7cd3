#include "caf/raft/cluster/cluster_bootstrap.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/core/membership.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace caf::raft {

namespace {

std::string named(server_id id, std::string_view address) {
  return fmt::format("member {} at {}", id.value, address);
}

std::string hex(incarnation_t x) {
  return fmt::format("{:016x}", x.value);
}

/// The text for a lost directory: for the member itself, and for those that
/// know it.
std::string lost(const std::string& lost_member, const std::string& known_to,
                 incarnation_t known, incarnation_t present) {
  return fmt::format(
    "the directory of {} was lost: {} knows it as incarnation {}, but it is "
    "now {}; start it with its former data directory, or wait for the leader "
    "to readmit it as a learner",
    lost_member, known_to, hex(known), hex(present));
}

} // namespace

cluster_bootstrap::cluster_bootstrap(member_identity self,
                                     std::vector<std::string> initial_members,
                                     bool joining, bool by_majority)
  : self_(self),
    initial_members_(std::move(initial_members)),
    joining_(joining),
    by_majority_(by_majority) {
  CAF_RAFT_ASSERT(is_initial(self_.id));
}

bool cluster_bootstrap::is_bootstrap_member() const {
  return (by_majority_ || self_.id == bootstrap_member) && !joining_;
}

bool cluster_bootstrap::are_all_present() const {
  return introductions_.size() + 1 == initial_members_.size();
}

bool cluster_bootstrap::is_initial(server_id id) const {
  return id && id.value <= initial_members_.size();
}

std::string cluster_bootstrap::describe(server_id id) const {
  return named(id, initial_members_[id.value - 1]);
}

// -- the bootstrap member -----------------------------------------------------

std::string cluster_bootstrap::objection_to(const introduce& msg) const {
  auto sender = named(msg.from.id, msg.address);
  if (msg.initial_members != initial_members_)
    return fmt::format(
      "{} was started with another --cluster list than {}: "
      "its list is {}, the other is {}; start all members with the same list",
      sender, describe(self_.id), fmt::join(msg.initial_members, ","),
      fmt::join(initial_members_, ","));
  if (!is_initial(msg.from.id))
    return fmt::format("{} is not in its own --cluster list, {}; start it with "
                       "another --id, or with --join",
                       sender, fmt::join(initial_members_, ","));
  if (msg.from.id == self_.id)
    return fmt::format("{} has the id of {}: two members were started with the "
                       "same --id",
                       sender, describe(self_.id));
  auto& address = initial_members_[msg.from.id.value - 1];
  if (msg.address != address)
    return fmt::format(
      "{} does not match the --cluster list, which has member {} at {}", sender,
      msg.from.id.value, address);
  if (!msg.from.incarnation)
    return fmt::format("{} did not send its incarnation", sender);
  if (is_bootstrap_member() && msg.to != self_.incarnation)
    return fmt::format("{} introduced itself to an earlier incarnation of {}; "
                       "it has to introduce itself again",
                       sender, describe(self_.id));
  return {};
}

introduction_answer cluster_bootstrap::on_introduce(const introduce& msg) {
  auto id = msg.from.id;
  auto text = objection_to(msg);
  if (!text.empty()) {
    // Forget the earlier introduction if this is from the same directory, or
    // from another one in its place. A stranger with a wrong id changes
    // nothing.
    auto i = introductions_.find(id);
    if (i != introductions_.end()
        && (i->second.from == msg.from || i->second.address == msg.address))
      introductions_.erase(i);
    if (is_initial(id))
      objections_[id] = text;
    return {self_, introduction_verdict::differs, std::move(text)};
  }
  objections_.erase(id);
  if (is_bootstrap_member())
    introductions_[id] = msg;
  return {self_, introduction_verdict::waiting, waiting_for()};
}

void cluster_bootstrap::on_gone(server_id id) {
  introductions_.erase(id);
  objections_.erase(id);
  if (answers_[id].verdict != introduction_verdict::lost_directory)
    answers_.erase(id);
}

std::optional<configuration>
cluster_bootstrap::complete(const std::set<server_id>& reached) const {
  auto has_majority = 2 * (introductions_.size() + 1) > initial_members_.size();
  if (!is_bootstrap_member()
      || !(by_majority_ ? has_majority : are_all_present()))
    return std::nullopt;
  std::vector<member> members;
  for (auto& address : initial_members_) {
    server_id id{members.size() + 1};
    if (id < self_.id && (reached.contains(id) || introductions_.contains(id)))
      return std::nullopt;
    members.push_back(
      {id, address, id == self_.id ? self_.incarnation : absent_incarnation});
  }
  for (auto& [id, msg] : introductions_)
    members[id.value - 1].incarnation = msg.from.incarnation;
  return core::bootstrap_configuration(std::move(members));
}

timespan cluster_bootstrap::patience(timespan wait) const {
  return wait * static_cast<int>(are_all_present() ? 0 : self_.id.value);
}

// -- the other members --------------------------------------------------------

std::optional<introduce>
cluster_bootstrap::introduction_to(member_identity other) {
  if (other.id == bootstrap_member && !joining_) {
    if (left_.count(other.incarnation) > 0)
      return std::nullopt;
    if (introduced_to_ && *introduced_to_ != other)
      left_.insert(introduced_to_->incarnation);
    introduced_to_ = other;
  }
  introduce result{self_, initial_members_[self_.id.value - 1],
                   other.incarnation, initial_members_};
  // A joining member may have a longer list, which nobody compares.
  if (result.initial_members.size() > max_members)
    result.initial_members.resize(max_members);
  return result;
}

void cluster_bootstrap::on_answer(const introduction_answer& msg) {
  if (is_initial(msg.from.id))
    answers_[msg.from.id] = msg;
}

result_of<done> cluster_bootstrap::check(const bootstrapped& msg) const {
  auto from
    = fmt::format("the initial configuration of cluster {}, from member {},",
                  to_string(msg.cluster), msg.from.id.value);
  auto reject = [&](const std::string& problem) {
    return failure{errc::rejected, from + " " + problem};
  };
  if (!msg.cluster)
    return reject("has no cluster id");
  if (auto valid = core::validate(msg.initial); !valid)
    return reject("is invalid: " + valid.error().text);
  auto& members = msg.members ? *msg.members : msg.initial;
  if (auto valid = core::validate(members); !valid)
    return reject("comes with an invalid later configuration: "
                  + valid.error().text);
  auto* own = core::find_member(members, self_.id);
  if (own == nullptr)
    return reject(
      fmt::format("does not name {}: the sender may belong to another "
                  "cluster that used this address before",
                  describe(self_.id)));
  if (own->incarnation != self_.incarnation)
    return failure{errc::rejected, lost(describe(self_.id), from,
                                        own->incarnation, self_.incarnation)};
  auto& address = initial_members_[self_.id.value - 1];
  if (own->address != address)
    return reject(
      fmt::format("has member {} at {}, but it was started with {}; "
                  "start it with its former --cluster list",
                  self_.id.value, own->address, address));
  // Reject an old disk of the bootstrap member that replaced the one to which
  // we introduced ourselves last.
  auto* named_there = core::find_member(msg.initial, bootstrap_member);
  auto is_from_bootstrap_member = msg.from.id == bootstrap_member
                                  && !msg.members;
  if (is_from_bootstrap_member && introduced_to_
      && (msg.from != *introduced_to_ || named_there == nullptr
          || named_there->incarnation != introduced_to_->incarnation))
    return reject(fmt::format("is from incarnation {} of {}, but member {} has "
                              "introduced itself to incarnation {} since",
                              hex(msg.from.incarnation),
                              describe(bootstrap_member), self_.id.value,
                              hex(introduced_to_->incarnation)));
  return done{};
}

// -- all members --------------------------------------------------------------

std::string cluster_bootstrap::waiting_for() const {
  for (auto& [id, answer] : answers_)
    if (answer.verdict == introduction_verdict::lost_directory)
      return answer.text;
  if (joining_) {
    auto result = "waiting for a leader that has " + describe(self_.id)
                  + " in its configuration";
    return answers_.empty() ? result
                            : result + "; " + answers_.begin()->second.text;
  }
  std::vector<std::string> missing;
  std::string details;
  for (uint64_t i = 1; i <= initial_members_.size(); ++i) {
    server_id id{i};
    if (id == self_.id)
      continue;
    if (is_bootstrap_member() ? introductions_.count(id) == 0
                              : id == bootstrap_member)
      missing.push_back(describe(id));
    if (auto j = objections_.find(id); j != objections_.end())
      details += "; " + j->second;
    auto j = answers_.find(id);
    if (j != answers_.end() && !j->second.text.empty()
        && (id == bootstrap_member
            || j->second.verdict != introduction_verdict::waiting))
      details += "; " + j->second.text;
  }
  if (missing.empty())
    return "all members are present";
  auto step = is_bootstrap_member() ? "come up" : "bootstrap the cluster";
  return fmt::format("waiting for {} to {}{}", fmt::join(missing, ", "), step,
                     details);
}

std::optional<introduction_answer>
answer_unformed(member_identity self, const configuration& initial,
                const configuration& members, const introduce& msg) {
  auto sender = named(msg.from.id, msg.address);
  auto* own = core::find_member(members, self.id);
  auto here = named(self.id, own ? own->address : "an unknown address");
  auto* known = core::find_member(members, msg.from.id);
  if (core::is_removed(members, msg.from.id))
    return introduction_answer{
      self, introduction_verdict::not_a_member,
      fmt::format("member {} was removed from the cluster of {}, and ids are "
                  "never reused: start the new member with another --id",
                  msg.from.id.value, here)};
  if (known == nullptr)
    return introduction_answer{
      self, introduction_verdict::not_a_member,
      fmt::format("{} belongs to a running cluster that does not know {}: add "
                  "it there and start it with --join, or check --cluster",
                  here, sender)};
  if (core::names(members, msg.from)
      && (known->address == msg.address || core::names(initial, msg.from)))
    return std::nullopt;
  if (known->address != msg.address)
    return introduction_answer{
      self, introduction_verdict::differs,
      fmt::format("{} does not match the cluster of {}, which has member {} at "
                  "{}: two members may have been started with the same id, or "
                  "its address must be changed in the cluster first",
                  sender, here, msg.from.id.value, known->address)};
  if (known->incarnation && known->incarnation != absent_incarnation)
    return introduction_answer{self, introduction_verdict::lost_directory,
                               lost(sender, here, known->incarnation,
                                    msg.from.incarnation)};
  return introduction_answer{
    self, introduction_verdict::waiting,
    fmt::format("{} belongs to a running cluster, of which {} is a member: its "
                "leader will admit it",
                here, sender)};
}

std::string list_problem(const std::vector<std::string>& list,
                         const configuration& members) {
  auto last = core::highest_id(members);
  std::vector<std::string> unknown;
  for (auto id = last.value + 1; id <= list.size(); ++id)
    unknown.push_back(named(server_id{id}, list[id - 1]));
  if (unknown.empty())
    return {};
  auto count = members.members.size();
  return fmt::format(
    "the cluster in this data directory has {} member{} and runs without {}, "
    "which the list of members (--cluster) names: that list counts only at the "
    "first start. To keep the data, add the missing members, and start each "
    "with --join and an empty data directory. To begin anew, stop all members "
    "and empty their data directories",
    count, count == 1 ? "" : "s", fmt::join(unknown, ", "));
}

std::optional<refusal> check_hello(const hello& self,
                                   const placed_configuration& committed,
                                   const hello& msg) {
  auto here = named(self.id, self.address);
  auto sender = named(msg.id, msg.address);
  if (msg.version != self.version)
    return refusal{refusal_reason::version,
                   fmt::format("{} speaks version {} of the protocol, and {} "
                               "version {}: run the same release on both",
                               sender, msg.version, here, self.version)};
  auto too_old = release_problem(msg.release);
  if (!too_old.empty())
    return refusal{refusal_reason::version, sender + " " + too_old};
  if (msg.to != self.id)
    return refusal{refusal_reason::wrong_id,
                   fmt::format("{} expected member {} at this address, but "
                               "found {}: check the addresses",
                               sender, msg.to.value, here)};
  if (msg.id == self.id)
    return refusal{refusal_reason::wrong_id,
                   fmt::format("{} has the id of {}: two members were started "
                               "with the same --id",
                               sender, here)};
  if (!msg.cluster)
    return std::nullopt;
  if (self.cluster && msg.cluster != self.cluster)
    return refusal{
      refusal_reason::wrong_cluster,
      fmt::format(
        "{} belongs to cluster {}, but {} belongs to cluster {}: the directory "
        "of one of them was used before in another cluster; check the "
        "addresses, or start that member with an empty data directory",
        sender, to_string(msg.cluster), here, to_string(self.cluster))};
  if (committed.value == nullptr || !msg.newest_configuration)
    return std::nullopt;
  auto* known = core::find_member(*committed.value, msg.id);
  if (known != nullptr && known->incarnation
      && known->incarnation != msg.incarnation
      && committed.index > *msg.newest_configuration)
    return refusal{
      refusal_reason::wrong_incarnation,
      fmt::format(
        "the directory of {} was lost, or an old copy was restored: the "
        "configuration at index {} names it as incarnation {}, but it is now "
        "{}, and the newest configuration that it has stored is at {}; start "
        "it with its former data directory, or with an empty one",
        sender, committed.index.value, hex(known->incarnation),
        hex(msg.incarnation), msg.newest_configuration->value)};
  return std::nullopt;
}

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

void bootstrap_guard::on_member(const hello& msg) {
  objections_[msg.id] = fmt::format(
    "member {} at {} belongs to the running cluster {} and expects "
    "member {} here, so this one bootstraps no other cluster: wait until it is "
    "readmitted there, or stop that member",
    msg.id.value, msg.address, to_string(msg.cluster), msg.to.value);
}

void bootstrap_guard::on_gone(server_id id, time_point now) {
  if (objections_.erase(id) > 0 && quiet_since_)
    quiet_since_ = now;
}

void bootstrap_guard::on_misunderstood(time_point now) {
  misunderstands_ = true;
  if (quiet_since_)
    quiet_since_ = now;
}

void bootstrap_guard::on_answer(const introduction_answer& msg) {
  if (msg.verdict != introduction_verdict::not_a_member)
    objections_[server_id{}] = msg.text;
}

std::optional<time_point> bootstrap_guard::may_bootstrap_at() const {
  if (!quiet_since_ || !objections_.empty())
    return std::nullopt;
  return *quiet_since_ + wait_;
}

std::string bootstrap_guard::waiting_for() const {
  if (!objections_.empty())
    return objections_.begin()->second;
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
