#include "caf/raft/cluster/cluster_bootstrap.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/core/membership.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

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

std::string advice_on_wrong_id(const hello& self, const hello& msg) {
  if (!msg.cluster)
    return "check the addresses in --cluster at both";
  // A member that stops right after its removal may never learn of it.
  if (msg.cluster == self.cluster && msg.to > self.id)
    return fmt::format("check the addresses. If member {} replaces member {}, "
                       "it needs an empty data directory",
                       msg.to.value, self.id.value);
  return "check the addresses";
}

} // namespace

cluster_bootstrap::cluster_bootstrap(member_identity self,
                                     std::vector<std::string> initial_members,
                                     bool joining)
  : self_(self),
    initial_members_(std::move(initial_members)),
    joining_(joining) {
  CAF_RAFT_ASSERT(is_initial(self_.id));
}

bool cluster_bootstrap::is_initial(server_id id) const {
  return id && id.value <= initial_members_.size();
}

std::string cluster_bootstrap::describe(server_id id) const {
  return named(id, initial_members_[id.value - 1]);
}

// -- the introductions of others ----------------------------------------------

std::string cluster_bootstrap::objection_to(const introduce& msg) const {
  auto sender = named(msg.from.id, msg.address);
  if (msg.initial_members != initial_members_)
    return fmt::format("{} was started with another --cluster list than {}: "
                       "its list is {}, the other is {}; start all members "
                       "with the same list, and without --join",
                       sender, describe(self_.id),
                       fmt::join(msg.initial_members, ","),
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
  if (msg.to != self_.incarnation)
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
        && (i->second == msg.from.incarnation
            || initial_members_[id.value - 1] == msg.address))
      introductions_.erase(i);
    if (is_initial(id))
      objections_[id] = text;
    return {self_, introduction_verdict::differs, std::move(text)};
  }
  objections_.erase(id);
  // Its former cluster has no say any more.
  if (auto i = answers_.find(id);
      i != answers_.end()
      && i->second.verdict == introduction_verdict::lost_directory)
    answers_.erase(i);
  introductions_[id] = msg.from.incarnation;
  return {self_, introduction_verdict::waiting, waiting_for()};
}

void cluster_bootstrap::on_gone(server_id id) {
  introductions_.erase(id);
  objections_.erase(id);
  if (answers_[id].verdict != introduction_verdict::lost_directory)
    answers_.erase(id);
}

// -- our own introduction -----------------------------------------------------

void cluster_bootstrap::on_link(server_id id, std::string problem) {
  if (is_initial(id))
    links_[id] = std::move(problem);
}

bool cluster_bootstrap::has_tried_all() const {
  for (server_id id{1}; is_initial(id); ++id)
    if (id != self_.id && !links_.contains(id) && !is_present(id))
      return false;
  return true;
}

introduce cluster_bootstrap::introduction_to(member_identity other) const {
  introduce result{self_, initial_members_[self_.id.value - 1],
                   other.incarnation, initial_members_};
  // A joining member may have a longer list, which nobody compares.
  if (result.initial_members.size() > max_members)
    result.initial_members.resize(max_members);
  return result;
}

void cluster_bootstrap::on_answer(const introduction_answer& msg) {
  if (joining_ || is_initial(msg.from.id))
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
  return done{};
}

std::string cluster_bootstrap::waiting_for(const std::string& obstacle) const {
  for (auto& [id, answer] : answers_)
    if (answer.verdict == introduction_verdict::lost_directory)
      return answer.text;
  if (joining_)
    return "waiting for a leader that has " + describe(self_.id)
           + " in its configuration" + problems();
  std::vector<std::string> missing;
  for (server_id id{1}; is_initial(id); ++id)
    if (id != self_.id && !is_present(id))
      missing.push_back(describe(id));
  if (missing.empty())
    return (obstacle.empty() ? "all members are present" : obstacle)
           + problems();
  return fmt::format("waiting for {} to come up{}", fmt::join(missing, ", "),
                     problems());
}

std::string cluster_bootstrap::problems() const {
  std::string details;
  for (auto& [id, text] : objections_)
    details += "; " + text;
  for (auto& [id, answer] : answers_)
    if (!objections_.contains(id)
        && (joining_ ? id == answers_.begin()->first
                     : answer.verdict != introduction_verdict::waiting))
      details += "; " + answer.text;
  for (auto& [id, problem] : links_)
    if (!problem.empty() && (!joining_ || answers_.empty()))
      details += fmt::format("; member {}: {}", id.value, problem);
  if (!refused_caller_.empty())
    details += "; " + refused_caller_;
  return details;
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
                  "never reused: add a new member, and start that with an "
                  "empty data directory",
                  msg.from.id.value, here)};
  if (known == nullptr)
    return introduction_answer{
      self, introduction_verdict::not_a_member,
      fmt::format("{} belongs to a running cluster that does not know {}: add "
                  "it there and start it with an empty data directory and "
                  "--join, or check --cluster",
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
    "with --join and an empty data directory. If they are a cluster already, "
    "empty only this directory. To begin anew, stop all members and empty "
    "their data directories",
    count, count == 1 ? "" : "s", fmt::join(unknown, ", "));
}

result_of<done> check_same_members(const std::vector<std::string>& list,
                                   const bootstrapped& msg) {
  auto strangers_to = [&](const configuration& known) {
    auto result = list;
    for (auto& x : known.members)
      std::erase(result, x.address);
    return result;
  };
  auto strangers = strangers_to(msg.initial);
  // Founders that have left count only if this is the list of the founders.
  if (!strangers.empty() && msg.members)
    strangers = strangers_to(*msg.members);
  if (2 * strangers.size() <= list.size())
    return done{};
  return failure{
    errc::wrong_cluster,
    fmt::format("the running cluster {} expects a member at this address, but "
                "does not know {}, which --cluster names. To begin another "
                "cluster, remove this member from the running one, and start "
                "it again. To return to the running one, start it with --join",
                to_string(msg.cluster), fmt::join(strangers, ", "))};
}

result_of<done> check_joined_members(const std::set<std::string>& others,
                                     const bootstrapped& msg) {
  auto is_listed = [&](const member& x) { return others.contains(x.address); };
  const auto& present = (msg.members ? *msg.members : msg.initial).members;
  if (others.empty() || std::ranges::any_of(msg.initial.members, is_listed)
      || std::ranges::any_of(present, is_listed))
    return done{};
  std::string theirs;
  for (auto& x : present)
    theirs += (theirs.empty() ? "" : ", ") + x.address;
  return failure{
    errc::wrong_cluster,
    fmt::format(
      "the running cluster {0} expects a member at this address, but "
      "knows none of the others in --cluster ({1}). Its members are at {2}. To "
      "join it, set --cluster-id to {0}. Otherwise remove this member from it",
      to_string(msg.cluster), fmt::join(others, ", "), theirs)};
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
                               "found {}: {}",
                               sender, msg.to.value, here,
                               advice_on_wrong_id(self, msg))};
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
        "it with its former data directory, or with an empty one. Keep the "
        "present directory aside, since it may have the last copy of a group",
        sender, committed.index.value, hex(known->incarnation),
        hex(msg.incarnation), msg.newest_configuration->value)};
  return std::nullopt;
}

std::string changed_list(const std::vector<std::string>& list, server_id self,
                         const configuration& initial) {
  std::vector<std::string> changes;
  for (auto& x : initial.members)
    // A member that has joined may list its own address in place of any other.
    if (auto at = x.id.value - 1; at < list.size() && list[at] != x.address
                                  && list[at] != list[self.value - 1])
      changes.push_back(
        fmt::format("{}, not at {}", named(x.id, x.address), list[at]));
  if (changes.empty())
    return {};
  return fmt::format("the cluster in this data directory began with {}. The "
                     "list of members (--cluster) cannot change who belongs to "
                     "it; its addresses are only tried, too",
                     fmt::join(changes, "; "));
}

std::string with_option_names(std::string text,
                              const std::map<std::string, std::string>& names) {
  constexpr std::string_view letters = "-abcdefghijklmnopqrstuvwxyz";
  for (auto at = text.find("--"); at != std::string::npos;) {
    auto end = std::min(text.find_first_not_of(letters, at), text.size());
    if (auto found = names.find(text.substr(at, end - at));
        found != names.end()) {
      text.replace(at, end - at, found->second);
      end = at + found->second.size();
    }
    at = text.find("--", end);
  }
  return text;
}

} // namespace caf::raft
