#include "kvnode/store/key_rights.hpp"

#include <algorithm>

namespace kvnode {

namespace {

/// A single key has no end that it could give to the range before it.
bool can_join(key_range first, key_range second) {
  return first.contains(second.key)
         || (!second.end.empty() && first.end == second.key);
}

/// @pre They overlap or touch.
bool reaches_further(key_range x, key_range y) {
  return !y.is_open() && (x.is_open() || x.end > y.end);
}

} // namespace

std::vector<key_range> without_overlaps(std::vector<key_range> xs) {
  std::ranges::sort(xs, {}, &key_range::key);
  std::vector<key_range> result;
  for (auto x : xs) {
    auto has_keys = x.contains(x.key);
    if (result.empty() || (has_keys && !can_join(result.back(), x)))
      result.push_back(x);
    else if (has_keys && reaches_further(x, result.back()))
      result.back().end = x.end;
  }
  return result;
}

const key_range* range_with(key_rights rights, std::string_view key,
                            bool writes) {
  const key_range* result = nullptr;
  for (const auto& x : rights) {
    auto all = writes ? x.writable : x.readable;
    auto later = std::ranges::upper_bound(all, key, {}, &key_range::key);
    if (later != all.begin() && later[-1].contains(key)
        && (result == nullptr || reaches_further(later[-1], *result)))
      result = &later[-1];
  }
  return result;
}

bool covers(key_rights rights, key_range keys, bool writes) {
  // The first key that is not covered yet.
  auto next = std::max(keys.key, every_key.key);
  std::string successor;
  while (const auto* own = range_with(rights, next, writes)) {
    if (keys.end.empty() || own->is_open())
      return true;
    if (own->end.empty())
      successor = std::string{own->key} + '\0';
    next = own->end.empty() ? successor : own->end;
    if (!keys.contains(next))
      return true;
  }
  return false;
}

bool allows(key_rights rights, const store_request& request) {
  if (auto* x = std::get_if<transaction>(&request)) {
    auto result = true;
    for_each_range(*x, [&](key_range keys, bool writes) {
      result = result && covers(rights, keys, writes);
    });
    return result;
  }
  if (is_any_of<grant_lease, renew_lease, revoke_lease>(request))
    return std::ranges::any_of(rights,
                               [](auto& x) { return !x.writable.empty(); });
  if (is_any_of<describe_lease>(request))
    return std::ranges::any_of(rights, [](auto& x) {
      return !x.readable.empty() || !x.writable.empty();
    });
  // All others concern the whole store.
  return !is_any_of<user_change>(request)
         && covers(rights, every_key,
                   kind_of(request) == raft::request_kind::command);
}

} // namespace kvnode
