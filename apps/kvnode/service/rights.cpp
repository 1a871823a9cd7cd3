#include "kvnode/service/rights.hpp"

#include <algorithm>
#include <random>
#include <variant>

namespace kvnode {

namespace {

template <class... Ts>
bool is_any_of(const store_request& x) {
  return (std::holds_alternative<Ts>(x) || ...);
}

bool has_put(const transaction& x, bool (*fits)(const put_key&)) {
  auto has = [&](const transaction_part& part) {
    if (auto* nested = std::get_if<transaction>(&part))
      return has_put(*nested, fits);
    auto* put = std::get_if<put_key>(&part);
    return put != nullptr && fits(*put);
  };
  return std::ranges::any_of(x.success, has)
         || std::ranges::any_of(x.failure, has);
}

bool makes_leases(const store_request& request) {
  auto* x = std::get_if<transaction>(&request);
  return x != nullptr
           ? has_put(*x, [](auto& y) { return y.own_lease_seconds != 0; })
           : is_any_of<grant_lease>(request);
}

bool names_leases(const store_request& request) {
  auto* x = std::get_if<transaction>(&request);
  return x != nullptr ? has_put(*x, [](auto& y) { return y.lease != 0; })
                      : is_any_of<renew_lease>(request);
}

uint64_t draw_salt() {
  thread_local std::random_device device;
  return uint64_t{device()} << 32 | device();
}

} // namespace

bool may_use(const store_rights& client, key_range keys, bool writes) {
  if (client.role < (writes ? token_role::write : token_role::read)
      || !keys.key.starts_with(client.prefix))
    return false;
  auto end = end_of_prefix(client.prefix);
  return keys.end.empty() || key_range{client.prefix, end}.is_open()
         || (!keys.is_open() && keys.end <= end);
}

bool may_send(const store_rights& client, const store_request& request) {
  if (client.role >= token_role::write && client.prefix.empty())
    return true;
  if (auto* x = std::get_if<transaction>(&request)) {
    auto result = true;
    for_each_range(*x, [&](key_range keys, bool writes) {
      result = result && may_use(client, keys, writes);
    });
    return result;
  }
  if (is_any_of<grant_lease, renew_lease, revoke_lease>(request))
    return client.role >= token_role::write;
  // All others concern the whole store.
  return client.role >= token_role::read
         && kind_of(request) == raft::request_kind::query
         && (client.prefix.empty() || is_any_of<describe_lease>(request));
}

raft::bytes encode_for(const store_rights& client, const store_request& request,
                       const change_source& store) {
  if (auto* x = std::get_if<revoke_lease>(&request))
    return encode_request(revoke_lease{x->id, client.prefix});
  if (is_any_of<describe_lease>(request))
    return encode_request(request, {client.prefix});
  auto needs_salt = makes_leases(request);
  auto needs_prefix = !client.prefix.empty() && names_leases(request);
  if ((!needs_salt && !needs_prefix) || !store.present().takes_senders)
    return encode_request(request);
  return encode_request(request, {client.prefix, needs_salt ? draw_salt() : 0});
}

} // namespace kvnode
