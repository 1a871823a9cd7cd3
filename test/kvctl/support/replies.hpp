#pragma once

// Replies as members give them.

#include "kvctl/http/outcome.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace kvctl::testing {

inline reply success(std::string body = {},
                     std::optional<uint64_t> version = {}) {
  return {.kind = reply::kind_t::answered,
          .status = body.empty() ? 204u : 200u,
          .version = version,
          .body = std::move(body)};
}

/// An error of kvnode.
inline reply refusal(unsigned status, std::optional<uint64_t> version = {}) {
  return {.kind = reply::kind_t::answered,
          .status = status,
          .version = version,
          .body = R"({"error":"code","message":"the reason"})"};
}

/// An error of a proxy.
inline reply foreign_error(unsigned status) {
  return {.kind = reply::kind_t::answered, .status = status, .body = "<html>"};
}

inline reply not_sent() {
  return {.kind = reply::kind_t::not_sent, .problem = "refused"};
}

inline reply lost() {
  return {.kind = reply::kind_t::lost, .problem = "lost"};
}

inline std::string_view name_of(outcome x) {
  switch (x) {
    case outcome::done:
      return "done";
    case outcome::refused:
      return "refused";
    case outcome::invalid:
      return "invalid";
    case outcome::not_done:
      return "not done";
    case outcome::unknown:
      return "unknown";
  }
  return "";
}

/// What a member says about itself.
inline reply status_reply(int id, const std::string& role,
                          const std::string& leader) {
  return success(R"({"id":)" + std::to_string(id) + R"(,"role":")" + role
                 + R"(","term":1,"leader":)" + leader
                 + R"(,"members":[{"id":2,"address":"h:12","voter":true}],)"
                   R"("peers":[]})");
}

/// What a member of a group of another application than kvnode says. Member 2 leads.
inline reply group_status_reply(int id, int group) {
  return success(R"({"application":"counter","id":)" + std::to_string(id)
                 + R"(,"group":)" + std::to_string(group)
                 + R"(,"group_name":"a","role":"follower","term":1,"leader":2,)"
                   R"("commit_index":9,"applied_index":8,"version":"0.3.0",)"
                   R"("members":[],"waiting_for":null,"trouble":null})");
}

} // namespace kvctl::testing
