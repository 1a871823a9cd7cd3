#include "caf/raft/core/leader_membership.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/core/change_plan.hpp"
#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/quorum.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caf::raft::core {

namespace {

failure under_way(index_t index, const char* state) {
  return {errc::rejected, fmt::format("{}: the configuration at index {} is {}",
                                      change_under_way, index.value, state)};
}

/// Whether a configuration may be appended now: the newest one must be committed, and
/// so must an entry of the leader's own term (§4.1 and its correction).
/// @returns `no_leader` if clients should wait.
result_of<done> may_change(const leader& self) {
  if (self.transfer_in_progress)
    return failure{errc::no_leader, "leadership is being transferred"};
  if (!has_committed(self))
    return failure{errc::no_leader,
                   "the leader is new and has not committed an entry of its "
                   "own term yet"};
  auto newest = self.state.log.newest_configuration().index;
  if (newest > self.state.commit_index)
    return under_way(newest, "not committed yet");
  return done{};
}

constexpr std::string_view lost_its_directory = "has lost its directory";

/// Says why a member may store no entry, although it has answered a moment ago; empty if
/// nothing is known against it.
std::string_view why_unable(const leader& self, server_id id) {
  auto peer = self.peers.find(id);
  if (peer == self.peers.end())
    return {};
  if (peer->second.unformed)
    return lost_its_directory;
  if (peer->second.is_full)
    return "has a full disk";
  return peer->second.snapshot ? "needs a snapshot first" : "";
}

/// Checks that the members that are alive can commit the change and the entries
/// after it.
result_of<done> check_quorum(const leader& self, const configuration& next,
                             time_point now, const settings& cfg) {
  if (next.voters == self.state.members().voters && !is_joint(next))
    return done{};
  auto answers = [&](server_id id) { return is_alive(self, id, now, cfg); };
  if (auto ok = keeps_quorum(next, answers); !ok)
    return ok;
  auto works = [&](server_id id) {
    return answers(id) && why_unable(self, id).empty();
  };
  auto has_data = [&](server_id id) {
    return answers(id) && why_unable(self, id) != lost_its_directory;
  };
  // If the present voters are no better off, the change may be the way out.
  if (is_quorum(next, works)
      || (is_quorum(next, has_data) && !is_quorum(self.state.members(), works)))
    return done{};
  std::string text = "the voters that can store would not be a majority";
  for (auto& x : next.members)
    if (auto why = why_unable(self, x.id); !why.empty())
      text += fmt::format("; member {} {}", x.id.value, why);
  return failure{errc::rejected, std::move(text)};
}

/// Returns the newest configuration, in which the ids that return do not count as removed.
configuration with_returns(const leader& self, const change& request) {
  auto result = self.state.members();
  if (self.recorded
      && (request.kind == change_kind::add || request.kind == change_kind::set))
    for (auto& x : request.members)
      std::erase(result.removed, x.id);
  return result;
}

} // namespace

result_of<change_begun> begin_change(const leader& self, const change& request,
                                     time_point now, const settings& cfg) {
  if (auto ok = may_change(self); !ok)
    return ok.error();
  auto& newest = self.state.log.newest_configuration();
  if (is_joint(*newest.value))
    return under_way(newest.index, "a joint one");
  if (request.only_at && *request.only_at != newest.index)
    return failure{errc::rejected,
                   fmt::format("the members have changed: their newest "
                               "configuration is at index {}, not {}",
                               newest.index.value, request.only_at->value)};
  auto from = with_returns(self, request);
  if (from != *newest.value && self.recorded < newest.index)
    return failure{errc::no_leader,
                   "the catalog does not know the members yet"};
  auto target = target_of(from, request);
  if (!target)
    return target.error();
  auto next = step_towards(from, *target);
  if (auto ok = validate(next); !ok)
    return ok.error();
  if (auto ok = check_quorum(self, next, now, cfg); !ok)
    return ok.error();
  auto result = is_joint(next) ? leave_joint(next) : next;
  if (request.dry_run || result == *newest.value)
    return change_begun{std::nullopt, std::move(result)};
  return change_begun{std::move(next), std::move(result)};
}

// -- changes that the leader makes by itself ----------------------------------

namespace {

bool is_left_behind(const leader& self, server_id id) {
  return std::ranges::any_of(self.left_behind, [&](const member_identity& x) {
    return x.id == id && names(self.state.members(), x);
  });
}

/// Records the new incarnation of an unformed learner. An unformed voter has
/// lost its directory, and becomes a learner first. Waits while the former
/// incarnation is heard from: another process may be using its id.
std::optional<configuration> take_in(const leader& self, time_point now,
                                     const settings& cfg) {
  auto conf = self.state.members();
  for (auto& [id, peer] : self.peers) {
    auto* known = find_member(conf, id);
    if (!peer.unformed || known == nullptr)
      continue;
    // A new leader may not have heard from the former incarnation yet.
    auto is_early = known->incarnation
                    && now - self.since < cfg.election_timeout;
    if (is_early || is_alive(self, id, now, cfg))
      continue;
    if (is_voter(conf, id))
      return demoted_for_loss(conf, id);
    known->incarnation = peer.unformed;
    return conf;
  }
  return std::nullopt;
}

/// @returns Empty if two members would have the same address.
std::optional<configuration>
with_addresses(configuration conf,
               const std::map<server_id, std::string>& addresses) {
  for (auto& [id, address] : addresses)
    find_member(conf, id)->address = address;
  for (auto& [id, address] : addresses)
    if (std::ranges::count(conf.members, address, &member::address) > 1)
      return std::nullopt;
  return conf;
}

/// Records new addresses one after the other, or all together if members have
/// taken each other's addresses. Those that cannot be recorded yet are tried
/// again.
std::optional<configuration> note_addresses(leader& self) {
  auto& conf = self.state.members();
  std::erase_if(self.announced, [&](auto& x) {
    auto* known = find_member(conf, x.first);
    return known == nullptr || known->address == x.second;
  });
  if (self.announced.empty())
    return std::nullopt;
  for (auto& [id, address] : self.announced)
    if (auto one = with_addresses(conf, {{id, address}}))
      return one;
  return with_addresses(conf, self.announced);
}

/// Tracks how the learners that are to be promoted catch up.
void follow_learners(leader& self, time_point now, const settings& cfg) {
  auto last = self.state.log.last_index();
  for (auto& x : self.state.members().members) {
    auto* peer = find_peer(self, x.id);
    if (!x.promote || peer == nullptr || !is_alive(self, x.id, now, cfg))
      continue;
    if (!peer->learns)
      peer->learns.emplace(last, now);
    peer->learns->progressed(peer->progress.match_index(), last, now,
                             cfg.election_timeout);
  }
}

} // namespace

bool is_settled(const leader& self) {
  auto is_unformed = [](auto& x) { return bool{x.second.unformed}; };
  auto changes = [](const member& x) { return x.promote || x.leave; };
  auto& conf = self.state.members();
  return !is_joint(conf) && is_voter(conf, self.state.me.id)
         && self.announced.empty()
         && std::ranges::none_of(self.peers, is_unformed)
         && std::ranges::none_of(conf.members, changes);
}

std::optional<configuration> next_configuration(leader& self, time_point now,
                                                const settings& cfg) {
  if (is_settled(self))
    return std::nullopt;
  auto& conf = self.state.members();
  if (!is_joint(conf))
    follow_learners(self, now, cfg);
  if (!may_change(self))
    return std::nullopt;
  if (is_joint(conf))
    return leave_joint(conf);
  auto target = take_in(self, now, cfg);
  if (!target)
    target = note_addresses(self);
  if (!target)
    target = promoted(conf, [&](server_id id) {
      auto* peer = find_peer(self, id);
      if (is_left_behind(self, id))
        return false;
      // A catalog deletes the copy that a new voter replaces.
      return peer != nullptr && peer->learns && peer->learns->ready()
             && (peer->has_state || !self.recorded)
             && is_alive(self, id, now, cfg);
    });
  auto next = step_towards(conf, *target);
  if (next == conf || !check_quorum(self, next, now, cfg))
    return std::nullopt;
  return next;
}

void pace_move(const leader& self, peer_record& to, index_t first, size_t size,
               size_t rate, time_point now) {
  auto& newest = self.state.log.newest_configuration();
  auto* known = find_member(*newest.value, to.id);
  if (rate > 0 && first < newest.index && known != nullptr && known->promote)
    to.paused_until
      = now + timespan{static_cast<timespan::rep>(size * 1'000'000'000 / rate)};
}

// -- the log ------------------------------------------------------------------

entry_id append_configuration(leader& self, configuration_ptr conf,
                              bytes_view encoded, time_point now) {
  CAF_RAFT_ASSERT(validate(*conf));
  auto before = self.state.log.newest_configuration().value;
  CAF_RAFT_ASSERT(self.state.log.newest_configuration().index
                  <= self.state.commit_index);
  auto next = entry::make(self.state.log.last_index() + 1, self.state.term,
                          std::move(conf), encoded);
  auto id = next.id();
  append(self, std::move(next));
  // Add and remove followers.
  auto& newest = self.state.log.newest_configuration();
  for (auto& x : newest.value->members) {
    if (x.id == self.state.me.id)
      continue;
    auto* was = find_member(*before, x.id);
    // Acknowledgements of another incarnation do not count.
    if (was == nullptr || was->incarnation != x.incarnation)
      self.peers.insert_or_assign(
        x.id, peer_record{x.id, progress{newest.index, now}});
  }
  for (auto& [id, peer] : self.peers) {
    auto* known = find_member(*newest.value, id);
    // A member that becomes a learner again has to catch up again.
    if (known == nullptr || !known->promote)
      peer.learns.reset();
    if (known == nullptr && !peer.leaves)
      peer.leaves = {find_member(*before, id)->incarnation, newest.index, now};
  }
  return id;
}

// -- messages from members ----------------------------------------------------

void on_unformed_member(leader& self, const member_identity& from,
                        const std::string& address) {
  auto* known = find_member(self.state.members(), from.id);
  auto* peer = find_peer(self, from.id);
  if (known != nullptr && peer != nullptr && known->address == address
      && known->incarnation != from.incarnation)
    peer->unformed = from.incarnation;
}

void on_address(leader& self, const member_identity& from,
                const std::string& address) {
  auto& conf = self.state.members();
  if (!names(conf, from))
    return;
  if (find_member(conf, from.id)->address != address)
    self.announced[from.id] = address;
  else
    self.announced.erase(from.id);
}

void forget_removed(leader& self, time_point now, const settings& cfg) {
  std::erase_if(self.peers, [&](auto& x) {
    auto& peer = x.second;
    if (!peer.leaves)
      return false;
    // Without the entries before it, the member does not know that entry.
    auto knows = std::min(peer.told, peer.progress.match_index())
                 >= peer.leaves->removed_at;
    auto is_gone = !is_alive(self, peer.id, now, cfg)
                   && now - peer.leaves->since >= cfg.election_timeout;
    return knows || is_gone;
  });
}

bool must_step_down(const leader& self) {
  auto& newest = self.state.log.newest_configuration();
  return newest.index <= self.state.commit_index && has_committed(self)
         && !is_joint(*newest.value)
         && !is_voter(*newest.value, self.state.me.id);
}

} // namespace caf::raft::core
