#include "caf/raft/cluster/founding.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/core/membership.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caf::raft {

namespace {

/// The time that a member leaves to each lower one, and to the first ballot.
constexpr timespan ballot_time{1'000'000'000};

/// Each further ballot gets twice the time, so many times. Otherwise members with slow
/// disks would keep outbidding each other.
constexpr uint64_t most_ballot_doublings = 5;

bool is_majority(size_t count, size_t of) {
  return 2 * count > of;
}

} // namespace

founding::founding(founder cfg, founding_record stored)
  : cfg_(std::move(cfg)),
    stored_(std::move(stored)) {
  CAF_RAFT_ASSERT(cfg_.self.id && cfg_.self.id.value <= cfg_.list.size());
}

founding_report founding::report() const {
  founding_report result{state(), stored_.promised, {}, cfg_.first};
  if (const auto* x = accepted())
    result.accepted = *x;
  return result;
}

void founding::hear(const member_identity& from,
                    std::optional<founding_report> report) {
  if (report && report->accepted && !fits(*report->accepted))
    report->accepted.reset();
  has_met_ally_ = has_met_ally_ || (report && report->state == state());
  restored_strangers_.erase(from.id);
  others_[from.id] = {from.incarnation, std::move(report)};
}

void founding::hear_stranger(server_id id,
                             const std::optional<founding_report>& report) {
  others_.erase(id);
  restored_strangers_.erase(id);
  if (report && report->state)
    restored_strangers_.insert(id);
  has_met_ally_ = has_met_ally_ || (report && report->state == state());
}

void founding::forget(server_id id) {
  // A restored member may only be restarting. Its state must not yield to an empty one.
  auto found = others_.find(id);
  auto was_restored = restored_strangers_.contains(id)
                      || (found != others_.end() && found->second.report
                          && found->second.report->state);
  if (was_restored && !state())
    return;
  others_.erase(id);
  restored_strangers_.erase(id);
}

founding::step founding::next(time_point now, std::optional<time_point> free_at,
                              uint64_t random) {
  auto pause = pause_before_ballot();
  auto since = idle_since_.value_or(now);
  idle_since_ = pause ? std::optional{since} : std::nullopt;
  if (storing_ || !free_at || !other_state().empty())
    return {};
  if (now < *free_at)
    return {.ask_at = free_at};
  if (const auto* x = accepted(); x != nullptr && is_chosen(*x))
    return {.chosen = *x};
  storing_ = follow_others();
  if (!storing_)
    storing_ = propose(random);
  if (!storing_ && pause) {
    if (now < since + *pause)
      return {.ask_at = since + *pause};
    storing_ = begin_ballot();
  }
  return {.to_store = storing_};
}

void founding::on_stored() {
  if (storing_)
    stored_ = std::move(*storing_);
  storing_.reset();
  idle_since_.reset();
}

bool founding::has_quorum() const {
  return begins_alone() || allies().size() + 1 >= quorum();
}

std::string founding::lack_of_restored() const {
  if (!state() || has_quorum())
    return {};
  return fmt::format("the cluster needs a majority of {} members that were "
                     "restored from the same backup, and has {}; ",
                     quorum(), allies().size() + 1);
}

/// Members with a restored state go on without empty ones, which join them later.
std::string founding::other_state() const {
  for (const auto& [id, x] : others_) {
    if (!x.report || !x.report->state || x.report->state == state())
      continue;
    auto name = fmt::format("member {} at {}", id.value,
                            cfg_.list[id.value - 1]);
    if (!state())
      return name
             + " was restored from a backup, so this member helps to begin no "
               "empty cluster: it joins when the restored members have begun. "
               "Restore the same backup for a majority of the members. To "
               "begin empty, stop that member and start this one again";
    return name
           + " was restored from another backup than this member. Stop the "
             "members with the unwanted one, move their data directories "
             "aside, and restore the same backup for all, with the same "
             "release";
  }
  if (!restored_strangers_.empty()
      && (!state() || cfg_.may_begin_alone || quorum() == 1))
    return fmt::format("member {} was restored from a backup, and has another "
                       "--cluster list. Give all members the same list",
                       restored_strangers_.begin()->value);
  return {};
}

// -- what we know -------------------------------------------------------------

first_state_id founding::state() const {
  return cfg_.restored ? state_of_cluster(cfg_.restored) : first_state_id{};
}

bool founding::fits(const proposed_cluster& x) const {
  return x.state() == state()
         && std::ranges::equal(x.initial.members, cfg_.list, {},
                               &member::address);
}

const proposed_cluster* founding::accepted() const {
  for (const auto& x : stored_.accepted)
    if (fits(x))
      return &x;
  return nullptr;
}

founding::others founding::allies() const {
  others result;
  for (const auto& [id, x] : others_)
    if ((x.report ? x.report->state : first_state_id{}) == state())
      result.emplace(id, x);
  return result;
}

size_t founding::quorum() const {
  auto all = cfg_.list.size();
  return cfg_.by_majority || cfg_.restored ? all / 2 + 1 : all;
}

bool founding::begins_alone() const {
  return cfg_.may_begin_alone && !has_met_ally_ && stored_.promised.round == 0;
}

/// Only the directories that the proposal names count. So each majority that can elect a
/// leader includes one that has the first state.
bool founding::is_chosen(const proposed_cluster& x) const {
  auto counts = [&](const member_identity& who) {
    return core::names(x.initial, who) && core::is_voter(x.initial, who.id);
  };
  if (!counts(cfg_.self))
    return false;
  size_t count = 1;
  for (const auto& [id, y] : allies()) {
    auto agrees = y.report ? y.report->accepted
                               && y.report->accepted->number == x.number
                           : x.number.owner == cfg_.self.incarnation;
    count += agrees && counts({id, y.incarnation}) ? 1 : 0;
  }
  return is_majority(count, x.initial.voters.size());
}

/// False if so many of the directories that it names are lost that its cluster could never
/// have a leader. Such a proposal binds nobody.
bool founding::can_elect(const proposed_cluster& x) const {
  auto may_vote = [&](server_id id) {
    if (id == cfg_.self.id)
      return core::names(x.initial, cfg_.self);
    auto found = others_.find(id);
    return found != others_.end()
             ? core::names(x.initial, {id, found->second.incarnation})
             : !core::names(x.initial, {id, absent_incarnation});
  };
  auto& voters = x.initial.voters;
  auto count = std::ranges::count_if(voters, may_vote);
  return is_majority(static_cast<size_t>(count), voters.size());
}

// -- the steps of a ballot ----------------------------------------------------

std::optional<founding_record> founding::follow_others() const {
  auto result = stored_;
  auto newest = accepted() != nullptr ? accepted()->number : founding_ballot{};
  auto highest = stored_.promised;
  for (const auto& [id, x] : allies()) {
    if (!x.report)
      continue;
    highest = std::max(highest, x.report->promised);
    if (const auto& theirs = x.report->accepted;
        theirs && theirs->number >= stored_.promised
        && theirs->number > newest) {
      newest = theirs->number;
      result = accepting(*theirs);
    }
  }
  result.promised = std::max(result.promised, highest);
  return result != stored_ ? std::optional{std::move(result)} : std::nullopt;
}

std::optional<founding_record> founding::propose(uint64_t random) const {
  auto own = stored_.promised;
  if (own.owner != cfg_.self.incarnation
      || (accepted() != nullptr && accepted()->number == own))
    return std::nullopt;
  size_t promises = 1;
  std::optional<proposed_cluster> newest;
  auto consider = [&](const std::optional<proposed_cluster>& x) {
    if (x && (!newest || x->number > newest->number) && can_elect(*x))
      newest = x;
  };
  consider(report().accepted);
  for (const auto& [id, x] : allies()) {
    if (x.report && x.report->promised != own)
      continue;
    ++promises;
    if (x.report)
      consider(x.report->accepted);
  }
  if (promises < quorum())
    return std::nullopt;
  auto result = newest ? *newest : new_cluster(random);
  result.number = own;
  return accepting(result);
}

/// Absent members are voters, too: a write needs a majority of the whole list.
proposed_cluster founding::new_cluster(uint64_t random) const {
  std::vector<member> members;
  members.reserve(cfg_.list.size());
  for (const auto& address : cfg_.list)
    members.push_back(
      {server_id{members.size() + 1}, address, absent_incarnation});
  members[cfg_.self.id.value - 1].incarnation = cfg_.self.incarnation;
  // A restore that is older may begin below revisions that have been served since.
  auto first = cfg_.first;
  for (const auto& [id, x] : allies()) {
    members[id.value - 1].incarnation = x.incarnation;
    if (x.report)
      first = {std::max(first.term, x.report->first.term),
               std::max(first.index, x.report->first.index)};
  }
  return {.cluster = new_id(random),
          .initial = core::bootstrap_configuration(std::move(members)),
          .first = first};
}

cluster_id founding::new_id(uint64_t random) const {
  // Empty members may have been told to expect this one.
  if (cfg_.may_begin_alone
      && std::ranges::count(stored_.accepted, cfg_.restored,
                            &proposed_cluster::cluster)
           == 0)
    return cfg_.restored;
  // The id is unique even if two nodes have the same seed: no other directory has our
  // incarnation.
  auto id = random ^ cfg_.self.incarnation.value;
  if (cfg_.restored)
    id = (cfg_.restored.value & state_bits_of_cluster)
         | (id & ~state_bits_of_cluster);
  return cluster_id{id | 1};
}

std::optional<timespan> founding::pause_before_ballot() const {
  const auto* own = accepted();
  auto is_lost = own != nullptr && own->number == stored_.promised
                 && !can_elect(*own);
  // While our ballot is the highest, we only repeat it.
  if (!has_quorum()
      || (stored_.promised.owner == cfg_.self.incarnation && !is_lost))
    return std::nullopt;
  if (begins_alone())
    return timespan{};
  auto present = allies();
  auto lower = std::distance(present.begin(),
                             present.lower_bound(cfg_.self.id));
  // Members with 0.3.0 promise nothing. They leave the cluster to the lowest member.
  if (lower > 0 && std::ranges::any_of(present, [](const auto& x) {
        return !x.second.report;
      }))
    return std::nullopt;
  auto result = lower * ballot_time;
  if (present.size() + 1 < cfg_.list.size())
    result += cfg_.patience;
  if (auto round = stored_.promised.round; round > 0)
    result += ballot_time * (1 << std::min(round - 1, most_ballot_doublings));
  return result;
}

founding_record founding::begin_ballot() const {
  founding_ballot next{stored_.promised.round + 1, cfg_.self.incarnation};
  if (!begins_alone())
    return {next, stored_.accepted};
  // The others are learners, which become voters by themselves.
  configuration initial{.members = {}, .voters = {cfg_.self.id}};
  for (const auto& address : cfg_.list)
    initial.members.push_back(
      {server_id{initial.members.size() + 1}, address, incarnation_t{}, true});
  auto& own = initial.members[cfg_.self.id.value - 1];
  own.incarnation = cfg_.self.incarnation;
  own.promote = false;
  return accepting({next, cfg_.restored, std::move(initial), cfg_.first});
}

founding_record founding::accepting(const proposed_cluster& x) const {
  founding_record result{x.number, stored_.accepted};
  std::erase_if(result.accepted, [this](const auto& y) { return fits(y); });
  result.accepted.push_back(x);
  return result;
}

std::optional<entry_id> promised_first_entry(const founding_record& stored,
                                             cluster_id cluster) {
  for (const auto& x : stored.accepted)
    if (x.cluster == cluster && x.first.index)
      return x.first;
  return std::nullopt;
}

} // namespace caf::raft
