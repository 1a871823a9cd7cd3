#pragma once

#include "kvctl/client/calls.hpp"
#include "kvctl/text/output.hpp"

#include <optional>
#include <string>
#include <vector>

namespace kvctl {

/// What a member says about itself.
struct report_kind {
  /// Its path.
  const char* target;
  /// A field that every answer has.
  const char* field;
  /// What `--json` calls it.
  const char* name;
  /// How long to wait for it.
  std::chrono::milliseconds limit;
  /// Whether the command fails unless every endpoint gives it.
  bool needs_all = false;
};

constexpr report_kind status_report{"/status", "role", "status", status_limit};

/// What the member at an endpoint says about itself.
struct member_status {
  /// HOST:PORT
  std::string endpoint;
  /// Its `/status`, `/explain` or `/health`; null if it did not answer.
  json status;
  /// Why it did not answer.
  std::string problem;
  /// Whether it has refused to answer, for example without a valid token.
  bool is_refused = false;
  /// Whether it has no such report, or no such group.
  bool is_not_found = false;
  /// Whether `problem` also says what helps.
  bool has_advice = false;
};

/// Asks all endpoints at once.
std::vector<member_status> ask_all(const options& opts, const environment& env,
                                   const report_kind& kind = status_report);

bool has_status(const member_status& x);

/// The result if no endpoint has told its status.
/// @param problem The error message, unless one of them has a better one.
command_result without_status(const std::vector<member_status>& members,
                              std::string problem);

/// Whether statuses are about different groups, as they can be without `--group`.
bool are_of_several_groups(const std::vector<member_status>& members);

constexpr auto name_group = "the endpoints answer for different groups. Name "
                            "one with --group; kvctl groups lists them";

struct known_leader {
  uint64_t id = 0;
  /// Where it accepts peers; empty if unknown.
  std::string address;
  /// Its position among the endpoints, if it is one of them.
  std::optional<size_t> endpoint;
};

/// Returns the leader of the highest term that has a known one.
std::optional<known_leader>
find_leader(const std::vector<member_status>& members);

} // namespace kvctl
