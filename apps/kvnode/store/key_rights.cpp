#include "kvnode/store/key_rights.hpp"

#include <algorithm>

namespace kvnode {

bool covers(key_rights rights, key_range keys, bool writes) {
  // The first key that is not covered yet.
  auto next = std::max(keys.key, every_key.key);
  std::string successor;
  for (const auto& [own, access] : rights) {
    if (own.key > next)
      break;
    if (access == (writes ? key_access::read : key_access::write)
        || !own.contains(next))
      continue;
    if (keys.end.empty() || own.is_open())
      return true;
    if (own.end.empty())
      successor = std::string{own.key} + '\0';
    next = own.end.empty() ? successor : own.end;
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
    return std::ranges::any_of(rights, [](auto& x) {
      return x.access != key_access::read;
    });
  if (is_any_of<describe_lease>(request))
    return !rights.empty();
  // All others concern the whole store.
  return !is_any_of<user_change>(request)
         && covers(rights, every_key,
                   kind_of(request) == raft::request_kind::command);
}

} // namespace kvnode
