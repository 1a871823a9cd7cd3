#include "caf/raft/http/audit.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <utility>
#include <vector>

namespace caf::raft::admin {

namespace {

/// Returns `3`, `3 at HOST:PORT` or `at HOST:PORT`.
std::string audited_member(const wanted_member& x) {
  std::vector<std::string> parts;
  if (x.id)
    parts.push_back(std::to_string(x.id.value));
  if (!x.address.empty())
    parts.push_back("at " + x.address);
  return fmt::format("{}", fmt::join(parts, " "));
}

std::string audited_member_with_role(const wanted_member& x) {
  return audited_member(x) + (x.voter ? "" : " as a learner");
}

/// Returns the message of an error.
std::string audited_message(const http_answer& x) {
  auto body = nlohmann::json::parse(x.body(), nullptr, false);
  auto found = body.find("message");
  return found != body.end() && found->is_string()
           ? found->get<std::string>()
           : fmt::format("HTTP status {}", x.status);
}

} // namespace

// -- texts --------------------------------------------------------------------

std::string_view to_string(audit_outcome x) {
  constexpr std::string_view names[] = {"asked", "done", "failed", "unknown",
                                        "refused"};
  return names[static_cast<size_t>(x)];
}

std::string text_of(const audit_line& x) {
  auto result = fmt::format("audit: {}", x.action);
  if (!x.token.empty())
    result += fmt::format(", token '{}'", x.token);
  if (!x.client.empty())
    result += ", from " + x.client;
  result += fmt::format(": {}", to_string(x.outcome));
  if (x.count > 1)
    result += fmt::format(" {} times", x.count);
  return x.reason.empty() ? result : result + ": " + x.reason;
}

std::string action_of(const raft::change& x) {
  using enum change_kind;
  if (x.kind == set) {
    std::vector<std::string> all;
    all.reserve(x.members.size());
    for (const auto& member : x.members)
      all.push_back(audited_member_with_role(member));
    return fmt::format("set the members to [{}]", fmt::join(all, "; "));
  }
  const auto& member = x.members.front();
  switch (x.kind) {
    case add:
      return "add member " + audited_member_with_role(member);
    case remove:
      return "remove member " + audited_member(member);
    case promote:
      return "promote member " + audited_member(member);
    case demote:
      return "demote member " + audited_member(member);
    default:
      return fmt::format("move member {} to {}", member.id.value,
                         member.address);
  }
}

std::string action_of(server_id new_leader) {
  return new_leader
           ? fmt::format("move the leadership to member {}", new_leader.value)
           : "move the leadership";
}

std::string action_of(http_method method, std::string_view route) {
  return fmt::format("{} {}{}", name_of(method), route,
                     route.ends_with('/') ? "*" : "");
}

// -- audit_log ----------------------------------------------------------------

void audit_log::write(const audit_line& x) {
  if (x.outcome == audit_outcome::refused) {
    // Each connection has another port.
    std::tuple key{x.client.substr(0, x.client.rfind(':')), x.token, x.action,
                   x.reason};
    std::lock_guard guard{mutex_};
    auto& known = x.token.empty() ? of_strangers_ : of_tokens_;
    if (auto i = known.repeated.find(key); i != known.repeated.end()) {
      ++i->second;
      return;
    }
    if (known.repeated.size() >= max_refusals) {
      ++known.others;
      return;
    }
    known.repeated.emplace(std::move(key), 0);
  }
  to_(x);
}

void audit_log::write_counts() {
  std::lock_guard guard{mutex_};
  write_counts(of_tokens_);
  write_counts(of_strangers_);
}

void audit_log::write_counts(refusals& from) {
  std::erase_if(from.repeated, [](const auto& x) { return x.second == 0; });
  for (auto& [key, count] : from.repeated) {
    const auto& [host, token, action, reason] = key;
    to_({.action = action,
         .token = token,
         .client = host,
         .outcome = audit_outcome::refused,
         .reason = reason,
         .count = std::exchange(count, 0)});
  }
  if (from.others > 0)
    to_({.action = "other requests",
         .outcome = audit_outcome::refused,
         .reason = &from == &of_tokens_ ? "their tokens do not allow them"
                                        : "they have no valid token",
         .count = std::exchange(from.others, 0)});
}

// -- audit_entry --------------------------------------------------------------

audit_entry::~audit_entry() {
  end(audit_outcome::unknown, "the connection ended before the answer did");
}

void audit_entry::begin(std::shared_ptr<audit_log> to, std::string client) {
  if (to == nullptr)
    return;
  line_.client = std::move(client);
  to->write(line_);
  if (line_.outcome == audit_outcome::asked)
    to_ = std::move(to);
}

void audit_entry::end(const http_answer& answer) {
  if (to_ == nullptr)
    return;
  if (answer.status < 300)
    return end(audit_outcome::done, {});
  end(answer.status == 504 ? audit_outcome::unknown : audit_outcome::failed,
      audited_message(answer));
}

void audit_entry::end(grpc_code code, std::string_view text) {
  if (code == grpc_code::ok)
    return end(audit_outcome::done, {});
  end(audit_outcome::failed, std::string{text});
}

void audit_entry::end(audit_outcome outcome, std::string reason) {
  auto to = std::exchange(to_, nullptr);
  if (to == nullptr)
    return;
  line_.outcome = outcome;
  line_.reason = std::move(reason);
  to->write(line_);
}

std::shared_ptr<audit_entry> audit_action(std::string action,
                                          std::string token) {
  return std::make_shared<audit_entry>(
    audit_line{.action = std::move(action), .token = std::move(token)});
}

std::shared_ptr<audit_entry>
audit_refusal(std::string action, std::string token, std::string_view reason) {
  return std::make_shared<audit_entry>(
    audit_line{.action = std::move(action),
               .token = std::move(token),
               .outcome = audit_outcome::refused,
               .reason = std::string{reason}});
}

} // namespace caf::raft::admin
