#include "caf/raft/core/membership.hpp"

#include "caf/raft/assert.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <string>
#include <utility>

namespace caf::raft::core {

namespace {

using id_list = std::vector<server_id>;

bool contains(const id_list& xs, server_id id) {
  return std::binary_search(xs.begin(), xs.end(), id);
}

id_list union_of(const id_list& xs, const id_list& ys) {
  id_list result;
  std::ranges::set_union(xs, ys, std::back_inserter(result));
  return result;
}

/// Whether the ids ascend, without zero and duplicates.
bool in_order(const id_list& xs) {
  return (xs.empty() || xs.front())
         && std::ranges::adjacent_find(xs, std::greater_equal{}) == xs.end();
}

id_list ids_of(const std::vector<member>& xs) {
  id_list result;
  result.reserve(xs.size());
  for (auto& x : xs)
    result.push_back(x.id);
  return result;
}

failure bad(std::string text) {
  return {errc::invalid_argument, std::move(text)};
}

result_of<done> check_voters(const configuration& conf, const id_list& voters,
                             const char* list_name) {
  if (!in_order(voters))
    return bad(fmt::format("the {} are not in order", list_name));
  for (auto id : voters)
    if (auto* x = find_member(conf, id); x == nullptr || !x->incarnation)
      return bad(fmt::format(
        "member {} is among the {}, but {}", id.value, list_name,
        x == nullptr ? "not among the members" : "was never started"));
  return done{};
}

} // namespace

const member* find_member(const configuration& conf, server_id id) {
  auto i = std::ranges::lower_bound(conf.members, id, {}, &member::id);
  return i != conf.members.end() && i->id == id ? &*i : nullptr;
}

member* find_member(configuration& conf, server_id id) {
  return const_cast<member*>(find_member(std::as_const(conf), id));
}

bool is_voter(const configuration& conf, server_id id) {
  return contains(conf.voters, id) || contains(conf.outgoing, id);
}

bool is_learner(const configuration& conf, server_id id) {
  return find_member(conf, id) != nullptr && !is_voter(conf, id);
}

bool is_removed(const configuration& conf, server_id id) {
  return contains(conf.removed, id) && find_member(conf, id) == nullptr;
}

bool is_joint(const configuration& conf) {
  return !conf.outgoing.empty();
}

server_id highest_id(const configuration& conf) {
  auto all = union_of(ids_of(conf.members), conf.removed);
  return all.empty() ? server_id{} : std::ranges::max(all);
}

bool names(const configuration& conf, const member_identity& identity) {
  auto* ptr = find_member(conf, identity.id);
  return ptr != nullptr && ptr->incarnation
         && ptr->incarnation == identity.incarnation;
}

std::vector<server_id> others(const configuration& conf, server_id self) {
  auto result = ids_of(conf.members);
  std::erase(result, self);
  return result;
}

configuration bootstrap_configuration(std::vector<member> members) {
  std::ranges::sort(members, {}, &member::id);
  return {.members = members, .voters = ids_of(members)};
}

configuration joint(const configuration& from, const configuration& to) {
  CAF_RAFT_ASSERT(!is_joint(from));
  CAF_RAFT_ASSERT(!is_joint(to));
  auto result = to;
  result.outgoing = from.voters;
  result.removed = union_of(from.removed, to.removed);
  for (auto& x : from.members) {
    auto i = std::ranges::lower_bound(result.members, x.id, {}, &member::id);
    if (find_member(to, x.id) == nullptr) {
      result.members.insert(i, x);
      result.removed = union_of(result.removed, {x.id});
    } else if (contains(from.voters, x.id)) {
      i->incarnation = x.incarnation;
    }
  }
  return result;
}

configuration leave_joint(const configuration& conf) {
  CAF_RAFT_ASSERT(is_joint(conf));
  auto result = conf;
  std::erase_if(result.members,
                [&](auto& x) { return contains(conf.removed, x.id); });
  result.outgoing.clear();
  return result;
}

result_of<done> validate(const configuration& conf) {
  if (!in_order(ids_of(conf.members)))
    return bad("the members are not in the order of their ids");
  if (!in_order(conf.removed))
    return bad("the removed members are not in order");
  if (conf.voters.empty())
    return bad("there is no voter");
  if (auto ok = check_voters(conf, conf.voters, "voters"); !ok)
    return ok;
  if (auto ok = check_voters(conf, conf.outgoing, "outgoing voters"); !ok)
    return ok;
  for (auto id : conf.removed) {
    auto leaving = is_joint(conf) && !contains(conf.voters, id);
    if (find_member(conf, id) != nullptr && !leaving)
      return bad(fmt::format("member {} was removed, and ids are never reused: "
                             "give the new member another id",
                             id.value));
  }
  return done{};
}

} // namespace caf::raft::core
