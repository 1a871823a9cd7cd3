#include "kvnode/api/etcd/shared_paths.hpp"

#include "kvnode/api/http/key_routes.hpp"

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
             const key_read& of_key, const http_answer& otherwise) {
  auto local = of_key.request;
  local.kind = raft::request_kind::local_query;
  local.mode = raft::read_as::local{};
  ask_store(to, local,
            [&to, &facts, of_key, otherwise](const store_reply& own) {
              if (is_missing(own) && !facts.has_leader)
                return to.answer(otherwise);
              ask_store(to, of_key.request,
                        [&to, of_key, otherwise,
                         is_known = has_key(own)](const store_reply& x) {
                          auto exists = x.code == raft::errc::none ? has_key(x)
                                                                   : is_known;
                          to.answer(exists ? of_key.make_answer(x) : otherwise);
                        });
            });
}

} // namespace

plan key_or(http_answer otherwise, const http_request& request,
            const server_facts& facts) {
  auto target = request.target.substr(1);
  auto key = target.substr(0, target.find('?'));
  auto parameters = query_string::parse(
    target.substr(std::min(key.size() + 1, target.size())));
  auto tokens = facts.tokens ? facts.tokens->current() : nullptr;
  auto allowed = check_token(request, token_role::read, tokens.get());
  if (!parameters || allowed.refusal)
    return otherwise;
  const route_options no_options;
  kv_request as_key{{request, key, *parameters, no_options, allowed.token},
                    facts};
  if (!may_use(rights_of(allowed.token), {key}, false))
    return otherwise;
  auto of_key = plain_read(as_key);
  if (!of_key)
    return read(as_key);
  auto result = plan_read(
    [&facts, of_key, otherwise = std::move(otherwise)](call_channel& to) {
      read_or(to, facts, *of_key, otherwise);
    });
  result.may_be_large = true;
  result.has_token = tokens != nullptr;
  return result;
}

} // namespace kvnode::etcd
