#include "caf/raft/server/forwarded_commands.hpp"

#include "caf/raft/data/deadline.hpp"

#include <algorithm>
#include <utility>

namespace caf::raft {

void forwarded_commands::add(propose& msg, time_point now) {
  for (auto& x : msg.proposals) {
    x.time_left = std::clamp(x.time_left, timespan{}, longest_wait);
    waiting_.push_back({msg.from.id, std::move(x), now});
  }
  if (!roles_.leads())
    refuse_all();
}

void forwarded_commands::pass_on(time_point now) {
  append_commands next;
  while (!waiting_.empty()) {
    auto& x = waiting_.front();
    // No source: each member has paced its large commands already.
    core::command_window::command wanted{.size = x.content.command.size()};
    auto time_left = x.since + x.content.time_left - now;
    if (time_left > timespan{} && window_.has_room(wanted.size, now)) {
      if (next.origin != x.origin && !next.commands.empty())
        roles_.tell(std::exchange(next, {}));
      next.origin = x.origin;
      next.batch = ++last_;
      next.since = now;
      window_.sent(last_, wanted, time_left, now);
      x.content.time_left = time_left;
      next.commands.push_back(std::move(x.content));
      waiting_.pop_front();
    } else if (now >= refuse_at(x)) {
      refuse_first(errc::overloaded);
    } else {
      break;
    }
  }
  if (!next.commands.empty())
    roles_.tell(std::move(next));
  if (auto entry = window_.awaited();
      has_waiting() && entry && std::exchange(awaited_, entry) != entry)
    roles_.tell(await_commit{entry});
}

void forwarded_commands::answer(const commands_appended& msg) {
  index_t last_entry;
  for (auto& x : msg.results)
    last_entry = std::max(last_entry, x.entry.index);
  window_.answered(msg.batch, last_entry);
  others_.send(msg.origin, propose_result{env_.me, roles_.term(), msg.results});
}

void forwarded_commands::refuse_all() {
  while (!waiting_.empty())
    refuse_first(errc::no_leader);
  window_ = core::command_window{env_.cfg.request_timeout};
  awaited_ = index_t{};
}

/// A command may have waited at its member already, so half of the rest may be
/// too little. It needs the time of a commit, as much again for the news of it,
/// which queues behind later entries, and a reserve.
time_point forwarded_commands::refuse_at(const command& x) const {
  constexpr int commits_needed = 3;
  auto deadline = x.since + x.content.time_left;
  return std::min(core::half_time(x.since, deadline),
                  deadline - commits_needed * window_.last_took());
}

/// Refuses the first command, together with those that came with it and have no
/// more time.
void forwarded_commands::refuse_first(errc code) {
  auto origin = waiting_.front().origin;
  auto limit = refuse_at(waiting_.front());
  propose_result answer{env_.me, roles_.term(), {}};
  while (!waiting_.empty() && waiting_.front().origin == origin
         && refuse_at(waiting_.front()) <= limit) {
    answer.results.push_back({waiting_.front().content.id, code, {}});
    waiting_.pop_front();
  }
  others_.send(origin, answer);
}

} // namespace caf::raft
