#include "kvnode/service/rights.hpp"

#include "kvnode/store/user_table.hpp"

#include <algorithm>
#include <array>
#include <random>
#include <variant>

namespace kvnode {

namespace {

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

/// Calls `f` with the `key_rights` of a token.
template <class F>
bool by_token(const store_rights& client, F f) {
  auto end = end_of_prefix(client.prefix);
  std::array only{key_range{client.prefix, end}};
  granted_keys own{only, {}};
  if (client.role >= token_role::write)
    own.writable = only;
  return client.role >= token_role::read && f(key_rights{&own, 1});
}

} // namespace

store_rights rights_of(const token_entry* token) {
  if (token == nullptr)
    return {.is_anonymous = true};
  if (token->user == 0)
    return {token->role, token->prefix};
  return {.role = token->role,
          .user = token->name,
          .since = raft::index_t{token->user}};
}

bool may_use(const store_rights& client, key_range keys, bool writes,
             const change_source* store) {
  if (!client.user.empty())
    return store->users()->may_use({.user = client.user, .since = client.since},
                                   keys, writes);
  if (client.is_anonymous && store != nullptr && store->needs_users())
    return false;
  return by_token(client,
                  [&](key_rights x) { return covers(x, keys, writes); });
}

bool keeps_role(const token_entry* token, const change_source* store) {
  if (token == nullptr)
    return store == nullptr || !store->needs_users();
  if (token->user == 0)
    return true;
  auto found = store->users()->find_user(token->name);
  return found && found->since.value == token->user
         && (found->is_root || token->role < token_role::admin);
}

bool is_withdrawn(const token_entry* token, const token_file* file) {
  return token != nullptr && token->user == 0 && file != nullptr
         && !file->has(*token);
}

std::optional<store_rights>
rights_to_empty_leases(const store_request& request) {
  constexpr std::string_view of_no_key = "\xff\xfe(no key begins with this)";
  if (is_any_of<grant_lease>(request))
    return store_rights{.role = token_role::write};
  if (is_any_of<renew_lease, revoke_lease>(request))
    return store_rights{.role = token_role::write, .prefix = of_no_key};
  return std::nullopt;
}

bool may_send(const store_rights& client, const store_request& request) {
  return !client.user.empty()
         || (client.role == token_role::admin && client.prefix.empty())
         || by_token(client, [&](key_rights x) { return allows(x, request); });
}

raft::bytes encode_for(const store_rights& client, const store_request& request,
                       const change_source& store, uint32_t max_parts) {
  request_sender by{.user = client.user,
                    .since = client.since,
                    .is_trusted = client.user.empty() && !client.is_anonymous
                                  && store.needs_users(),
                    .max_parts = max_parts};
  if (auto* x = std::get_if<revoke_lease>(&request))
    return encode_request(revoke_lease{x->id, client.prefix}, by);
  // Without a sender, the store would take these two for those of a job.
  auto needs_salt = makes_leases(request)
                    || (client.is_anonymous
                        && is_any_of<compact_history, compare_states>(request));
  auto needs_prefix = !client.prefix.empty() && names_leases(request);
  if (is_any_of<describe_lease>(request)
      || ((needs_salt || needs_prefix) && store.present().takes_senders)) {
    by.prefix = client.prefix;
    by.salt = needs_salt ? draw_salt() : 0;
  }
  return encode_request(request, by);
}

} // namespace kvnode
