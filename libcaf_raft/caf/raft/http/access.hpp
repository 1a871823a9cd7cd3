#pragma once

// Who may send which request: tokens and origins (docs/operate/security.md). Pure
// functions; the table of routes has the role that each route needs.

#include "caf/raft/http/http_message.hpp"
#include "caf/raft/http/tokens.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace caf::raft::admin {

// -- tokens -------------------------------------------------------------------

/// What the sender of a request may do, or the answer that refuses it.
struct permission {
  std::optional<http_answer> refusal{};
  /// Its token, if that is valid. Points into the list.
  const token_entry* token = nullptr;
  /// The reason of a refusal, for the audit log.
  std::string_view reason{};
  /// Keeps the token alive. Only set by `check_client`, as is the next field.
  std::shared_ptr<const void> owner{};
  /// As in `user_source::search_result`.
  bool is_too_early = false;
};

/// Returns the token of `Authorization: Bearer TOKEN`; empty if there is none.
std::string_view bearer_in(const http_request& from);

/// Checks the token of a request.
/// @param tokens Null: everyone may do everything.
permission check_token(const http_request& from, token_role needed,
                       const token_list* tokens);

/// The same for a token that came in another way; empty if there is none.
permission check_token(std::string_view token, token_role needed,
                       const token_list* tokens);

/// Checks a client against the tokens and the users, each of which may be null.
permission check_client(std::string_view token, std::string_view certified_name,
                        token_role needed, const token_file* tokens,
                        const user_source* users);

permission check_client(const http_request& from, token_role needed,
                        const token_file* tokens, const user_source* users);

/// The answer to a request without a valid token.
http_answer unauthorized(std::string_view message);

/// The answer to a large request whose sender is unknown: 503 if that may change, otherwise 401.
http_answer refuse_large_request(const http_request& from,
                                 const token_file* tokens,
                                 const user_source* users);

/// The answer to a request with a token of a lower role.
http_answer refuse_role(const token_entry& token, token_role needed);

/// The answer to a request with a token for other keys.
/// @param prefix Empty for a user.
http_answer refuse_keys(std::string_view prefix);

// -- pages of browsers --------------------------------------------------------

/// Pages of other origins that may use this member.
struct allowed_origin {
  /// `https://app.example.com`, or `*` for all.
  std::string origin;
  /// The header lines of answers for them.
  std::string header;
};

allowed_origin allow_origin(const std::string& origin);

/// Returns an origin as browsers write it: in lower case, and without the
/// default port of its scheme.
/// @returns `nullopt` if it is not `http[s]://HOST[:PORT]`.
std::optional<std::string> normalized_origin(std::string_view origin);

struct origin_rules {
  std::vector<allowed_origin> allowed{};
  /// Names of the members, in lower case. IP addresses and names without a dot
  /// need not be listed.
  std::vector<std::string> hosts{};
  /// Whether browsers reach this member only with TLS. They check its name then,
  /// so no other site can have its address.
  bool is_encrypted = false;
};

/// Returns the value for `origin_rules::hosts`.
/// @param members Each as `HOST:PORT`.
std::vector<std::string> known_hosts(const std::string& own_host,
                                     const std::vector<std::string>& members);

/// Returns the entry for the page that sends a request; null if there is none.
const allowed_origin* find_origin(const http_request& from,
                                  const origin_rules& rules);

/// Returns the header lines of answers that are not for an allowed origin.
/// Caches must not give these to one that is.
inline std::string_view header_for_others(const origin_rules& rules) {
  return rules.allowed.empty() ? "" : "Vary: Origin\r\n";
}

/// Whether a request comes from a page that this member has not served. Only
/// browsers say which page it is.
/// @param needs_token Whether the page also needs a token. Otherwise a site
///                    could give its own name the address of this member, so
///                    the member must know its name.
bool is_foreign(const http_request& from, const origin_rules& rules,
                bool needs_token);

} // namespace caf::raft::admin
