#pragma once

// Turns the results of requests into HTTP answers. Pure functions.

#include "kvnode/requests/http_message.hpp"
#include "kvnode/requests/json_views.hpp"
#include "kvnode/requests/routes.hpp"
#include "kvnode/store/comparison_table.hpp"

#include <caf/raft/requests.hpp>

#include <string>

namespace kvnode {

/// Answers a request to the state machine, a transfer of leadership or a
/// request for a snapshot.
/// @returns An answer whose body may point into `result`.
http_answer make_answer(const reply_plan& plan, const raft::outcome& result);

/// The result of a read without the help of the state machine.
struct looked_up {
  /// `found` or `not_found`.
  answer result;
  /// The stages of the barrier before it.
  const raft::stage_times& times;
  raft::read_as::stamp stamp{};
};

http_answer make_answer(const reply_plan& plan, const looked_up& reply);

/// Answers a read or a write of one key.
http_answer key_answer(const reply_plan& plan, const answer& from);

/// Returns the value of a Server-Timing header: the stages that a request went
/// through until `now`, in milliseconds. Stages that took no time are left out.
std::string timing_text(const reply_plan& plan, const raft::stage_times& times,
                        raft::time_point now);

/// Answers a request for the status, the health, the members or an explanation.
http_answer make_answer(const reply_plan& plan, const raft::status& status,
                        const http_counters& counts);

/// Answers a request for a page of the log.
http_answer make_answer(const raft::log_page& page);

/// Answers a membership change.
http_answer make_answer(const reply_plan& plan,
                        const raft::members_changed& change);

/// Makes the next step after a membership change was refused, which may be
/// because there is no such member. The leader has no code for that, so the
/// status of this member has to tell.
/// @param newest  The index of the leader's newest configuration.
/// @param refusal The answer if there is such a member, or this member does not
///                know.
plan find_member(const raft::wanted_member& member, raft::index_t newest,
                 const http_answer& refusal);

/// Answers a request whose deadline has passed.
http_answer late_answer(const reply_plan& plan);

/// Returns the verdict of `/health` for a member that is not stopping.
bool is_healthy(const raft::status& status, const comparison_news& compared,
                bool has_caught_up);

} // namespace kvnode
