#include "kvnode/service/server_facts.hpp"

#include "kvnode/service/passwords.hpp"
#include "kvnode/store/comparison_rule.hpp"
#include "kvnode/store/comparison_table.hpp"
#include "kvnode/store/kv_content.hpp"
#include "kvnode/store/user_table.hpp"

#include <algorithm>

namespace kvnode {

user_source::search_result
server_facts::find_user(std::string_view token,
                        std::string_view certified_name) const {
  auto session = parse_session_token(token);
  // Such a client is right if the users were disabled meanwhile.
  if (!session
      && (!token.empty() || certified_name.empty() || !logins.by_certificate))
    return {.is_too_early = !tokens && has_users() && doubts_users()};
  auto users = changes ? changes->users() : nullptr;
  if (!users)
    return {.is_too_early = doubts_users()};
  auto is_too_early
    = doubts_users()
      || (session
          && session->entry > users->revision()
          // A restore loses sessions, and jumps beyond their entries.
          && session->entry > changes->present().compacted);
  auto found = session ? users->find_session(session->hash, seconds(), logins)
                       : users->find_user(certified_name);
  if (!found)
    return {.is_too_early = is_too_early};
  // By this, a request that has waited can look for its session again.
  raft::admin::token_hash hash{};
  if (session)
    std::ranges::copy(std::string_view{session->hash}.substr(0, hash.size()),
                      hash.begin());
  return {std::make_shared<token_entry>(
    token_entry{.name = std::move(found->name),
                .role = found->is_root ? token_role::admin : token_role::write,
                .hash = hash,
                .user = found->since.value})};
}

bool server_facts::use_session(const token_entry* token) const {
  if (token == nullptr || token->user == 0
      || token->hash == raft::admin::token_hash{})
    return true;
  std::string hash{token->hash.begin(), token->hash.end()};
  return changes->users()->find_session(hash, seconds(), logins).has_value();
}

bool server_facts::has_diverged() const {
  return comparisons != nullptr && comparisons->is_wrong();
}

bool server_facts::are_states_split() const {
  return comparisons != nullptr
         && conclusion_of(comparisons->news().verdict)
              == comparison_result::split;
}

std::string_view server_facts::corruption() const {
  if (has_diverged())
    return diverged_text;
  auto state = content ? content->shared_state() : nullptr;
  return state
             && (content->upkeep().extent_of(state->damage)
                   == damage_extent::many
                 || state->damage.blocks_log)
           ? "values on this member's disk are damaged, and cannot be repaired "
             "one by one"
           : "";
}

void server_facts::check_health(std::optional<ailment>& verdict) const {
  // As the findings have it.
  if (comparisons != nullptr && comparisons->news().is_wrong)
    verdict = {"diverged", std::string{diverged_text}};
  else if (!verdict && !has_caught_up)
    verdict = {"catching_up",
               "this member has not caught up with the leader since its start"};
}

} // namespace kvnode
