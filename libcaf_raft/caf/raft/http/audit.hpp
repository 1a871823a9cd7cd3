#pragma once

// Logs who has changed the cluster or read all of it, and whose tokens were
// refused (docs/operate/security.md). No text here may have a token, a key or a value.

#include "caf/raft/change.hpp"
#include "caf/raft/http/call.hpp"
#include "caf/raft/http/http_message.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <tuple>

namespace caf::raft::admin {

enum class audit_outcome : uint8_t {
  /// The request has arrived. A second line tells how it ended.
  asked,
  done,
  failed,
  /// It may or may not take effect.
  unknown,
  /// The client's token does not allow it.
  refused,
};

std::string_view to_string(audit_outcome x);

struct audit_line {
  /// Such as `remove member 3`.
  std::string action{};
  /// The name of the token; empty if the client has shown no valid one.
  std::string token{};
  /// `HOST:PORT`, or `HOST` in a line that counts refusals.
  std::string client{};
  audit_outcome outcome = audit_outcome::asked;
  std::string reason{};
  /// The number of requests that the line stands for.
  uint64_t count = 1;
};

/// Returns the line for people.
std::string text_of(const audit_line& x);

/// Returns the action of a membership change.
std::string action_of(const raft::change& x);

/// Returns the action of a transfer of leadership.
std::string action_of(server_id new_leader);

/// Returns the action of a refused request.
/// @param route The path of its route. The request's own path may have a key or a value.
std::string action_of(http_method method, std::string_view route);

/// Passes lines on, and counts repeated refusals instead. Any thread may use it.
class audit_log {
public:
  using sink = std::function<void(const audit_line&)>;

  /// How often the owner calls `write_counts`.
  static constexpr auto interval = std::chrono::minutes(1);

  /// How many different refusals are told apart, for clients with a valid token
  /// and again for those without one. So strangers cannot hide the former.
  static constexpr size_t max_refusals = 20;

  explicit audit_log(sink to) : to_(std::move(to)) {
    // nop
  }

  void write(const audit_line& x);

  /// Writes how often each refusal was repeated since the last call, and forgets
  /// those that were not.
  void write_counts();

private:
  struct refusals {
    /// By host, token, action and reason.
    std::map<std::tuple<std::string, std::string, std::string, std::string>,
             uint64_t>
      repeated;
    /// Counts those for which there was no room.
    uint64_t others = 0;
  };

  void write_counts(refusals& from);

  sink to_;
  std::mutex mutex_;
  refusals of_strangers_;
  refusals of_tokens_;
};

/// The lines of one request. It writes nothing before `begin`, so that planning a
/// request has no effect. If it is destroyed before `end`, the outcome is unknown:
/// a client cannot avoid the line by closing its connection.
class audit_entry {
public:
  explicit audit_entry(audit_line line) : line_(std::move(line)) {
    // nop
  }

  audit_entry(const audit_entry&) = delete;
  audit_entry& operator=(const audit_entry&) = delete;

  ~audit_entry();

  const audit_line& line() const {
    return line_;
  }

  void set_token(std::string name) {
    line_.token = std::move(name);
  }

  /// For a node with several groups.
  void set_group(group_id id) {
    line_.action += " in group " + raft::to_string(id);
  }

  /// Writes the first line; for a refusal, the only one.
  /// @param to May be null.
  void begin(std::shared_ptr<audit_log> to, std::string client);

  // Only the first of these calls counts.

  void end(const http_answer& answer);
  void end(grpc_code code, std::string_view text);
  void end(audit_outcome outcome, std::string reason);

private:
  audit_line line_;
  /// Set between `begin` and `end`.
  std::shared_ptr<audit_log> to_;
};

std::shared_ptr<audit_entry> audit_action(std::string action,
                                          std::string token = {});

/// @param reason A literal.
std::shared_ptr<audit_entry>
audit_refusal(std::string action, std::string token, std::string_view reason);

// The reasons of refusals.

constexpr std::string_view token_is_missing = "the request has no token";
constexpr std::string_view token_is_invalid = "the token is not valid";
constexpr std::string_view token_lacks_rights = "the token does not allow this";

} // namespace caf::raft::admin
