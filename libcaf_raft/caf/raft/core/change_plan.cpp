#include "caf/raft/core/change_plan.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/quorum.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

namespace caf::raft::core {

namespace {

template <class... Ts>
failure rejected(fmt::format_string<Ts...> text, Ts&&... xs) {
  return {errc::rejected, fmt::format(text, std::forward<Ts>(xs)...)};
}

template <class... Ts>
failure invalid(fmt::format_string<Ts...> text, Ts&&... xs) {
  return {errc::invalid_argument, fmt::format(text, std::forward<Ts>(xs)...)};
}

const member* find_address(const configuration& conf,
                           const std::string& address) {
  auto i = std::ranges::find(conf.members, address, &member::address);
  return i == conf.members.end() ? nullptr : &*i;
}

void erase(configuration& conf, server_id id) {
  std::erase_if(conf.members, [id](auto& x) { return x.id == id; });
  std::erase(conf.voters, id);
}

/// Returns an id above all that were ever used. If the largest one is taken,
/// returns the smallest that was never used, or none.
server_id next_free_id(const configuration& conf) {
  if (auto last = highest_id(conf); last.value < max_member_id)
    return last + 1;
  for (server_id id{1}; id.value <= max_member_id; ++id)
    if (find_member(conf, id) == nullptr && !is_removed(conf, id))
      return id;
  return server_id{};
}

/// Returns the id of the member that is meant, found by its address if the
/// request has no id.
server_id id_of(const configuration& conf, const wanted_member& x) {
  if (x.id)
    return x.id;
  auto* known = find_address(conf, x.address);
  return known == nullptr ? server_id{} : known->id;
}

result_of<done> check_address(const configuration& conf, server_id id,
                              const std::string& address) {
  if (address.empty())
    return invalid("the address is missing");
  auto* other = find_address(conf, address);
  if (other != nullptr && other->id != id)
    return rejected("member {} already has the address {}", other->id.value,
                    address);
  return done{};
}

bool is_new_voter(const member& x) {
  return x.promote && !x.returns;
}

/// Keeps a member that was to leave. Only voters are marked so: a learner has
/// lost its directory since, and gets its vote back.
void keep(const configuration& conf, member& x) {
  if (std::exchange(x.leave, false) && !is_voter(conf, x.id))
    x.promote = x.returns = true;
}

void make_voter(configuration& conf, member& x) {
  if (!is_voter(conf, x.id))
    conf.voters.insert(std::ranges::lower_bound(conf.voters, x.id), x.id);
  x.promote = false;
  x.returns = false;
}

// -- one function for each kind of change -------------------------------------

/// Adds a member, or changes an existing one to what is wanted.
result_of<done> put(configuration& conf, wanted_member x) {
  x.id = id_of(conf, x);
  if (!x.id)
    x.id = next_free_id(conf);
  if (!x.id)
    return rejected("all ids up to {} have been used, and ids are never reused",
                    max_member_id);
  if (is_removed(conf, x.id))
    return rejected("member {} was removed, and ids are never "
                    "reused: give the new member another id",
                    x.id.value);
  auto* known = find_member(conf, x.id);
  if (known != nullptr && !x.address.empty() && known->address != x.address)
    return rejected(
      "member {} is at {}: change its address with a separate request",
      x.id.value, known->address);
  if (known == nullptr) {
    if (x.id.value > max_member_id)
      return invalid("the id {} is too large: ids go up to {}", x.id.value,
                     max_member_id);
    if (auto ok = check_address(conf, x.id, x.address); !ok)
      return ok;
    auto place = std::ranges::lower_bound(conf.members, x.id, {}, &member::id);
    conf.members.insert(place, member{x.id, x.address, {}, x.voter});
    return done{};
  }
  keep(conf, *known);
  if (x.voter && !is_voter(conf, x.id))
    known->promote = true;
  return done{};
}

/// Never takes a vote away: a request that was repeated may be older than a promotion.
result_of<done> add(configuration& conf, const wanted_member& x) {
  if (auto ok = put(conf, x); !ok || x.voter)
    return ok;
  auto id = id_of(conf, x);
  if (is_voter(conf, id) || find_member(conf, id)->promote)
    return rejected("member {} was added as a voter: demote it instead",
                    id.value);
  return done{};
}

void make_learner(configuration& conf, member& x) {
  std::erase(conf.voters, x.id);
  x.promote = false;
  x.leave = false;
  x.returns = false;
}

/// Removes, promotes, demotes or moves a member.
result_of<done> alter(configuration& conf, change_kind kind,
                      const wanted_member& x) {
  // The client repeats a request whose answer was lost.
  if (kind == change_kind::remove && is_removed(conf, x.id))
    return done{};
  if (kind >= change_kind::address && !x.id)
    return invalid("the id of the member to change is missing");
  auto id = id_of(conf, x);
  if (!id)
    return rejected("there is no member at {}", x.address);
  auto* known = find_member(conf, id);
  if (known == nullptr)
    return rejected("there is no member {}", id.value);
  if (kind == change_kind::remove) {
    erase(conf, id);
  } else if (kind == change_kind::demote) {
    make_learner(conf, *known);
  } else if (kind >= change_kind::address) {
    if (auto ok = check_address(conf, id, x.address); !ok)
      return ok;
    known->address = x.address;
  } else if (!is_voter(conf, id)) {
    keep(conf, *known);
    known->promote = true;
  }
  return done{};
}

result_of<done> replace(configuration& conf,
                        const std::vector<wanted_member>& xs) {
  std::set<server_id> listed;
  for (auto& x : xs) {
    if (auto ok = put(conf, x); !ok)
      return ok;
    auto id = x.id ? x.id : find_address(conf, x.address)->id;
    if (!listed.insert(id).second)
      return invalid("member {} is named twice", id.value);
    if (!x.voter)
      make_learner(conf, *find_member(conf, id));
  }
  auto is_listed = [&](server_id id) { return listed.contains(id); };
  auto has_unlisted_voter = !std::ranges::all_of(conf.voters, is_listed);
  // Without new members, those that return take their part.
  if (std::none_of(conf.members.begin(), conf.members.end(),
                   [&](auto& x) { return is_new_voter(x) && is_listed(x.id); }))
    for (auto& x : conf.members)
      x.returns = x.returns && !has_unlisted_voter;
  // Voters stay until the members that replace them have caught up.
  auto comes = [&](auto& x) { return x.promote && is_listed(x.id); };
  auto waits = std::ranges::any_of(conf.members, comes);
  auto before = conf.members;
  for (auto& x : before) {
    if (is_listed(x.id))
      continue;
    if (waits && is_voter(conf, x.id))
      find_member(conf, x.id)->leave = true;
    else
      erase(conf, x.id);
  }
  return done{};
}

result_of<done> apply(configuration& conf, const change& request) {
  auto& xs = request.members;
  if (request.kind == change_kind::set)
    return replace(conf, xs);
  if (xs.size() != 1)
    return invalid("expected one member, got {}", xs.size());
  return request.kind == change_kind::add
           ? add(conf, xs.front())
           : alter(conf, request.kind, xs.front());
}

} // namespace

result_of<done> check_request(const change& request) {
  if (request.members.size() > max_members)
    return invalid("a group can have at most {} members", max_members);
  for (auto& x : request.members)
    if (x.address.size() > max_address_length)
      return invalid("an address can have at most {} characters",
                     max_address_length);
  return done{};
}

result_of<configuration> target_of(const configuration& from,
                                   const change& request) {
  CAF_RAFT_ASSERT(!is_joint(from));
  auto result = from;
  if (auto ok = apply(result, request); !ok)
    return ok.error();
  if (result.voters.empty())
    return rejected("there would be no voter left");
  if (result.members.size() > max_members)
    return rejected("a group can have at most {} members", max_members);
  // Voters leave only for all of their successors.
  auto is_dropped = [&](const member& x) {
    auto* now = find_member(result, x.id);
    return is_new_voter(x) && (now == nullptr || !now->promote);
  };
  if (std::ranges::none_of(result.members, &is_new_voter)
      || (request.kind != change_kind::set
          && std::ranges::any_of(from.members, is_dropped)))
    for (auto& x : result.members)
      keep(result, x);
  return result;
}

configuration step_towards(const configuration& from, const configuration& to) {
  auto both = joint(from, to);
  return from.voters != to.voters ? both : leave_joint(both);
}

result_of<done> keeps_quorum(const configuration& conf,
                             const std::function<bool(server_id)>& is_alive) {
  if (is_quorum(conf, is_alive))
    return done{};
  std::vector<uint64_t> missing;
  for (auto& x : conf.members)
    if (is_voter(conf, x.id) && !is_alive(x.id))
      missing.push_back(x.id.value);
  return rejected("the voters that are alive would not be a majority: no "
                  "response from member {} for an election timeout",
                  fmt::join(missing, ", "));
}

size_t losses_survived(const configuration& conf) {
  auto of = [](size_t voters) { return voters == 0 ? 0 : (voters - 1) / 2; };
  auto last = promoted(conf, [](server_id) { return true; });
  auto result = std::min(of(conf.voters.size()), of(last.voters.size()));
  return is_joint(conf) ? std::min(result, of(conf.outgoing.size())) : result;
}

configuration promoted(const configuration& conf,
                       const std::function<bool(server_id)>& ready) {
  auto leaves = [](const member& x) { return x.leave; };
  auto waits = [&](const member& x) { return x.promote && !ready(x.id); };
  // Members leave in one joint change with all other promotions.
  auto is_early = std::ranges::any_of(conf.members, leaves)
                  && std::ranges::any_of(conf.members, waits);
  auto result = conf;
  auto anybody_comes = false;
  for (auto& x : result.members)
    if ((x.returns || (x.promote && !is_early)) && ready(x.id)) {
      anybody_comes = anybody_comes || !x.returns;
      make_voter(result, x);
    }
  for (auto& x : conf.members)
    if (x.leave && anybody_comes)
      erase(result, x.id);
  return result;
}

configuration demoted_for_loss(configuration conf, server_id id) {
  auto* x = find_member(conf, id);
  CAF_RAFT_ASSERT(x != nullptr);
  std::erase(conf.voters, id);
  x->promote = !x->leave;
  x->returns = !x->leave;
  return conf;
}

} // namespace caf::raft::core
