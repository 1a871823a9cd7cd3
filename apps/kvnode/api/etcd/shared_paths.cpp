#include "kvnode/api/etcd/shared_paths.hpp"

#include "kvnode/api/http/key_routes.hpp"
#include "kvnode/api/http/unknown_users.hpp"

#include <algorithm>
#include <utility>

namespace kvnode::etcd {

namespace {

/// Also true if the store cannot give the value for lack of memory.
bool has_key(const store_reply& x) {
  return x.code == raft::errc::none && !is_missing(x);
}

/// Looks at this member's own copy first, so that it can answer without a leader.
void read_or(call_channel& to, const server_facts& facts,
             const key_read& of_key, const plan& otherwise, bool is_probe) {
  auto local = of_key.request;
  local.kind = raft::request_kind::local_query;
  local.mode = raft::read_as::local{};
  ask_store(to, local, [=, &to, &facts](const store_reply& own) {
    if (is_probe ? !has_key(own) : is_missing(own) && !facts.has_leader)
      return carry_on(to, otherwise);
    ask_store(to, of_key.request,
              [&to, of_key, otherwise,
               is_known = has_key(own)](const store_reply& x) {
                if (x.code == raft::errc::none ? has_key(x) : is_known)
                  to.answer(of_key.make_answer(x));
                else
                  carry_on(to, otherwise);
              });
  });
}

plan plan_shared_path(plan otherwise, const http_request& request,
                      const server_facts& facts, bool is_probe) {
  if (!facts.has_bare_keys || request.connection.only_monitors)
    return otherwise;
  auto target = request.target.substr(1);
  auto key = target.substr(0, target.find('?'));
  auto parameters = query_string::parse(
    target.substr(std::min(key.size() + 1, target.size())));
  auto allowed = check_client(request, token_role::read, facts.tokens.get(),
                              &facts);
  if (!parameters || allowed.refusal)
    return otherwise;
  const route_options no_options;
  kv_request as_key{{request, key, *parameters, no_options, allowed.token},
                    facts};
  if (!may_use(rights_of(allowed.token), {key}, false, facts.changes.get()))
    return otherwise;
  auto of_key = plain_read(as_key);
  if (!of_key)
    return when_users_are_known(read(as_key), as_key);
  auto result = plan_read([&facts, of_key, is_probe,
                           otherwise = std::move(otherwise)](call_channel& to) {
    read_or(to, facts, *of_key, otherwise, is_probe);
  });
  result.may_be_large = !is_probe;
  result.has_token = allowed.token != nullptr;
  // The store judges the others, and probes must not wait.
  auto is_current = of_key->request.mode.kind == raft::read_as::mode{}.kind;
  if (is_current)
    return result;
  return when_users_are_known(std::move(result), as_key);
}

} // namespace

plan key_or(http_answer otherwise, const http_request& request,
            const server_facts& facts) {
  return plan_shared_path(std::move(otherwise), request, facts, false);
}

plan key_or_probe(plan probe, const http_request& request,
                  const server_facts& facts) {
  // The keys of such a member are not to be trusted.
  if (facts.has_diverged())
    return probe;
  return plan_shared_path(std::move(probe), request, facts, true);
}

} // namespace kvnode::etcd
