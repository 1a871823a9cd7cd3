#include "caf/raft/remote/client_rights.hpp"

#include "caf/raft/data/feed_protocol.hpp"
#include "caf/raft/data/operation.hpp"
#include "caf/raft/fields.hpp"

#include <fmt/format.h>

namespace caf::raft {

bool asks_for_snapshot(const remote_request& x) {
  feed_request feed;
  return x.kind == remote_kind::feed && from_fields(x.payload, feed)
         && feed.snapshot;
}

needed_rights rights_for_group(const remote_request& x) {
  using admin::token_role;
  if (asks_for_snapshot(x))
    return {};
  return {is_write(x.kind) ? token_role::write : token_role::read, x.name};
}

remote_answer token_refusal(const remote_request& x,
                            const std::string& reason) {
  // The client puts the address of the member before the answer to a probe.
  std::string subject
    = x.kind == remote_kind::probe ? "" : "nothing was done, since the member ";
  return refusal_of(x, errc::rejected,
                    subject + "refuses the token: " + reason);
}

std::optional<remote_answer> refusal_at_port(const remote_request& x,
                                             const admin::token_entry* token,
                                             rights_rule rule) {
  if (x.kind == remote_kind::operation && !is_client_operation(x.payload))
    return refusal_of(x, errc::invalid_argument,
                      "clients cannot send this operation; nothing was done");
  if (token == nullptr)
    return std::nullopt;
  auto needed = rule(x);
  if (token->role < needed.role)
    return token_refusal(x, fmt::format("this request needs the role {}",
                                        admin::to_string(needed.role)));
  if (needed.name && !needed.name->starts_with(token->prefix))
    return token_refusal(
      x, fmt::format("it is only for names that begin with \"{}\"",
                     token->prefix));
  return std::nullopt;
}

} // namespace caf::raft
