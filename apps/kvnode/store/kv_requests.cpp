#include "kvnode/store/kv_requests.hpp"

#include <algorithm>
#include <utility>

namespace kvnode {

namespace {

using branch_parts = std::vector<transaction_part>;

store_error check_put(const put_key& x) {
  auto has_own_lease = x.own_lease_seconds != 0;
  if (x.key.empty())
    return store_error::key_missing;
  if (x.key.size() > max_key_size)
    return store_error::key_too_long;
  if (x.keeps_value && !x.value.empty())
    return store_error::value_provided;
  if (int{x.keeps_lease} + int{x.lease != 0} + int{has_own_lease} > 1)
    return store_error::lease_provided;
  return x.own_lease_seconds > max_lease_seconds ? store_error::lease_too_long
                                                 : store_error::none;
}

/// Returns the range of a read or delete; null for other parts.
const key_range* range_of_part(const transaction_part& x) {
  if (auto* read = std::get_if<read_keys>(&x))
    return &read->keys;
  auto* erase = std::get_if<delete_keys>(&x);
  return erase != nullptr ? &erase->keys : nullptr;
}

store_error check_parts(const transaction& x, size_t allowed, size_t depth) {
  auto most
    = std::max({x.comparisons.size(), x.success.size(), x.failure.size()});
  if (most > allowed || (most > 0 && depth >= max_transaction_parts))
    return store_error::too_many_parts;
  for (auto& comparison : x.comparisons)
    if (comparison.keys.key.empty())
      return store_error::key_missing;
  for (auto* branch : {&x.success, &x.failure})
    for (auto& part : *branch) {
      auto error = store_error::none;
      if (auto* put = std::get_if<put_key>(&part))
        error = check_put(*put);
      else if (auto* nested = std::get_if<transaction>(&part))
        error = check_parts(*nested, allowed - most, depth + 1);
      else if (range_of_part(part)->key.empty())
        error = store_error::key_missing;
      if (error != store_error::none)
        return error;
    }
  return store_error::none;
}

/// Calls `f` for a part, or for all reads, puts and deletes inside of it.
template <class F>
void for_each_leaf(const transaction_part& x, const F& f) {
  auto* nested = std::get_if<transaction>(&x);
  if (nested == nullptr)
    return f(x);
  for (auto* branch : {&nested->success, &nested->failure})
    for (auto& part : *branch)
      for_each_leaf(part, f);
}

/// Returns whether one part may put a key that another one may put or delete.
bool parts_collide(const branch_parts& parts) {
  // Each with the number of its part.
  std::vector<std::pair<std::string_view, size_t>> puts;
  std::vector<std::pair<key_range, size_t>> deletes;
  for (size_t i = 0; i < parts.size(); ++i)
    for_each_leaf(parts[i], [&](const transaction_part& leaf) {
      if (auto* put = std::get_if<put_key>(&leaf))
        puts.emplace_back(put->key, i);
      else if (auto* erase = std::get_if<delete_keys>(&leaf))
        deletes.emplace_back(erase->keys, i);
    });
  std::sort(puts.begin(), puts.end());
  // The places in `puts` at which another part follows.
  std::vector<size_t> turns;
  for (size_t i = 1; i < puts.size(); ++i) {
    if (puts[i].second == puts[i - 1].second)
      continue;
    if (puts[i].first == puts[i - 1].first)
      return true;
    turns.push_back(i);
  }
  for (auto& [range, part] : deletes) {
    auto first = std::lower_bound(puts.begin(), puts.end(),
                                  std::pair{range.key, size_t{0}});
    if (first == puts.end() || !range.contains(first->first))
      continue;
    auto turn = std::upper_bound(turns.begin(), turns.end(),
                                 static_cast<size_t>(first - puts.begin()));
    if (first->second != part
        || (turn != turns.end() && range.contains(puts[*turn].first)))
      return true;
  }
  return false;
}

bool has_duplicate_key(const transaction& x) {
  for (auto* branch : {&x.success, &x.failure}) {
    if (branch->size() > 1 && parts_collide(*branch))
      return true;
    for (auto& part : *branch)
      if (auto* nested = std::get_if<transaction>(&part);
          nested != nullptr && has_duplicate_key(*nested))
        return true;
  }
  return false;
}

bool may_write(const transaction& x) {
  auto result = false;
  for (auto* branch : {&x.success, &x.failure})
    for (auto& part : *branch)
      for_each_leaf(part, [&](const transaction_part& leaf) {
        result = result || !std::holds_alternative<read_keys>(leaf);
      });
  return result;
}

} // namespace

std::string end_of_prefix(std::string_view prefix) {
  auto last = prefix.find_last_not_of('\xff');
  if (last == std::string_view::npos)
    return {'\0'};
  std::string result{prefix.substr(0, last + 1)};
  result.back() = static_cast<char>(static_cast<uint8_t>(result.back()) + 1);
  return result;
}

std::string_view to_string(store_error x) {
  switch (x) {
    case store_error::none:
      return "no error";
    case store_error::not_switched:
      return "try again if the cluster or this member is starting. Otherwise "
             "this request needs a newer kvnode at all members: update and "
             "start those that machine_version.held_up_by in the leader's "
             "/status names";
    case store_error::key_missing:
      return "the key is empty";
    case store_error::key_too_long:
      return "the key is longer than 4096 bytes";
    case store_error::too_many_parts:
      return "the transaction has more comparisons, or parts in a branch, "
             "than --max-txn-ops allows";
    case store_error::duplicate_key:
      return "the transaction writes a key twice";
    case store_error::value_provided:
      return "a put that keeps the value must not have one";
    case store_error::lease_provided:
      return "a put can name a lease, keep it or get a new one, but only one "
             "of these";
    case store_error::key_not_found:
      return "there is no key whose value or lease could be kept";
    case store_error::lease_not_found:
      return "there is no such lease";
    case store_error::lease_exists:
      return "there is already a lease with this id";
    case store_error::lease_too_long:
      return "a lease lasts at most 9000000000 seconds";
    case store_error::compacted:
      return "this revision has been compacted";
    case store_error::future_revision:
      return "this revision is in the future";
    case store_error::too_much:
      return "the request reads or deletes too much: use a smaller limit or "
             "range, and get a very large value by its key alone";
    case store_error::denied:
      return "the token may not use this lease or these keys";
    case store_error::no_space:
      return "the store is full, or this member's disk; nothing was done. Try "
             "another member, delete keys, or raise the "
             "limit that /explain names: --max-data, the memory or the disk";
    case store_error::busy:
      return "the answers to other requests take too much memory; nothing was "
             "done";
    case store_error::result_dropped:
      return "the transaction has run, but its result is lost: the answers to "
             "other requests take too much memory, or a value is damaged";
    case store_error::value_too_large:
      return "the value is too large";
    case store_error::user_needed:
      return "this needs a token: Authorization: Bearer TOKEN";
    case store_error::session_ended:
      return "the session has ended";
    case store_error::name_missing:
      return "the name is empty";
    // Clients of etcd recognize these texts.
    case store_error::user_exists:
      return "user name already exists";
    case store_error::user_not_found:
      return "user name not found";
    case store_error::role_exists:
      return "role name already exists";
    case store_error::role_not_found:
      return "role name not found";
    case store_error::role_not_granted:
      return "role is not granted to the user";
    case store_error::range_not_granted:
      return "permission is not granted to the role";
    case store_error::root_missing:
      return "root user does not exist";
    case store_error::root_lacks_role:
      return "root user does not have root role";
    case store_error::root_needed:
      return "invalid auth management";
    case store_error::too_many_users:
      return "a name may have 256 bytes, and all users and roles 4 MiB";
    case store_error::value_damaged:
      return "a value is damaged on the disk of this member; ask another one";
  }
  return "unknown error";
}

bool has_put(const transaction& x,
             const std::function<bool(const put_key&)>& fits) {
  auto has = [&](const transaction_part& part) {
    if (auto* nested = std::get_if<transaction>(&part))
      return has_put(*nested, fits);
    auto* put = std::get_if<put_key>(&part);
    return put != nullptr && fits(*put);
  };
  return std::ranges::any_of(x.success, has)
         || std::ranges::any_of(x.failure, has);
}

store_error check(const transaction& x, size_t max_parts) {
  if (auto error = check_parts(x, max_parts, 0); error != store_error::none)
    return error;
  return has_duplicate_key(x) ? store_error::duplicate_key : store_error::none;
}

void for_each_range(const transaction& x,
                    const std::function<void(key_range, bool writes)>& f) {
  auto write = [&](key_range keys, bool wants_previous) {
    f(keys, true);
    if (wants_previous)
      f(keys, false);
  };
  for (auto& comparison : x.comparisons)
    f(comparison.keys, false);
  for (auto* branch : {&x.success, &x.failure})
    for (auto& part : *branch) {
      if (auto* read = std::get_if<read_keys>(&part))
        f(read->keys, false);
      else if (auto* put = std::get_if<put_key>(&part))
        write({.key = put->key}, put->wants_previous);
      else if (auto* erase = std::get_if<delete_keys>(&part))
        write(erase->keys, erase->wants_previous);
      else
        for_each_range(std::get<transaction>(part), f);
    }
}

raft::request_kind kind_of(const store_request& x) {
  auto* parts = std::get_if<transaction>(&x);
  auto is_query = parts != nullptr
                    ? !may_write(*parts)
                    : std::holds_alternative<describe_lease>(x)
                        || std::holds_alternative<list_leases>(x)
                        || std::holds_alternative<describe_store>(x)
                        || is_any_of<hash_piece, upkeep_piece>(x)
                        || std::holds_alternative<hash_store>(x)
                        || std::holds_alternative<due_leases>(x);
  return is_query ? raft::request_kind::query : raft::request_kind::command;
}

} // namespace kvnode
