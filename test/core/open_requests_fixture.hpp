#pragma once

#include "caf/raft/core/requests/open_requests.hpp"

#include "core/fixture.hpp"

#include <initializer_list>
#include <optional>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

namespace caf::raft::core::test {

/// The member whose requests are tested, and another one.
inline constexpr server_id this_member{1};
inline constexpr server_id other{2};
inline constexpr auto unlimited = SIZE_MAX;

/// The result of one request.
struct ending {
  size_t client;
  errc code;
  entry_id entry;
  std::string answer;

  bool operator==(const ending&) const = default;
};

inline std::ostream& operator<<(std::ostream& out, const ending& x) {
  return out << x.client << " " << to_string(x.code) << " "
             << to_string(x.entry) << " '" << x.answer << "'";
}

inline ending ending_of(const ended_request& x) {
  return {x.client, x.code, x.entry, std::string{as_text(x.answer)}};
}

using endings = std::vector<ending>;

inline endings endings_of(const std::vector<ended_request>& xs) {
  endings result;
  for (auto& x : xs)
    result.push_back(ending_of(x));
  return result;
}

/// The open requests of one member, and the events that change them.
struct requests_fixture {
  explicit requests_fixture(settings cfg = {}, uint64_t first = 1000)
    : kept_settings(std::move(cfg)),
      open{this_member, kept_settings, first} {
    open.time_is(t0);
  }

  settings kept_settings;
  open_requests open;
  time_point deadline = t0 + 5s;
  /// The queries that could be answered after the last call of `apply`.
  std::vector<query_request> ready;

  /// @returns Why the request has ended at once; `none` if it has not.
  errc add(open_kind kind, size_t client, std::string_view text = {}) {
    open.add({kind, client, deadline, to_bytes(text)});
    auto end = only_end();
    return end ? end->code : errc::none;
  }

  errc command(size_t client, std::string_view text = "command") {
    return add(open_kind::command, client, text);
  }

  errc query(size_t client, std::string_view text = "query") {
    return add(open_kind::query, client, text);
  }

  /// @returns Its number; none if it was refused.
  request_id local_query(size_t client) {
    add(open_kind::local_query, client);
    auto taken = open.take_ready_queries();
    return taken.empty() ? request_id{} : taken[0].id;
  }

  /// The requests that have ended since the last call.
  endings ended() {
    return endings_of(open.take_ended());
  }

  /// The same, if there is at most one.
  std::optional<ended_request> only_end() {
    auto all = open.take_ended();
    REQUIRE(all.size() <= 1);
    return all.empty() ? std::nullopt : std::optional{all[0]};
  }

  std::optional<ended_request> appended(request_id id, errc code,
                                        entry_id entry) {
    open.appended(id, code, entry);
    return only_end();
  }

  std::optional<ended_request> answered(request_id id) {
    open.answered(id, errc::none, bytes{});
    return only_end();
  }

  std::vector<ended_request> applied(index_t last,
                                     std::vector<applied_answer> answers) {
    open.applied(last, std::move(answers));
    return open.take_ended();
  }

  endings lose_connection(server_id member) {
    open.connection_lost(member);
    return ended();
  }

  /// Returns whether a timer runs for an answer about a read index.
  bool awaits_read_index() const {
    return open.next_deadline() < deadline;
  }

  std::vector<proposal> to_role() {
    return open.take_commands({this_member, term_t{1}}, unlimited, unlimited);
  }

  std::vector<proposal> to_other(server_id leader = other,
                                 term_t term = term_t{1}) {
    return open.take_commands({leader, term}, unlimited, unlimited);
  }

  /// A command that the leader, another member, has appended.
  void appended_command(size_t client, entry_id entry) {
    command(client);
    auto taken = to_other();
    REQUIRE(taken.size() == 1);
    REQUIRE(!appended(taken[0].id, errc::none, entry));
  }

  /// The leader answers an attempt.
  /// @returns The queries that the state machine can answer now.
  std::vector<query_request> confirm(request_id attempt, index_t index) {
    open.read_confirmed(attempt, errc::none, index);
    return open.take_ready_queries();
  }

  /// The state machine applied these entries; its answer to each is its id.
  endings apply(std::initializer_list<entry_id> entries) {
    auto last = entries.end()[-1].index;
    return apply(last, entries);
  }

  endings apply(index_t last, const std::vector<entry_id>& entries) {
    std::vector<applied_answer> answers;
    for (auto& x : entries)
      answers.push_back({x, to_bytes(to_string(x))});
    auto result = endings_of(applied(last, std::move(answers)));
    ready = open.take_ready_queries();
    return result;
  }

  endings expire(timespan after, bool gets_entries = true) {
    open.time_is(t0 + after);
    open.expire(gets_entries);
    return ended();
  }
};

} // namespace caf::raft::core::test
