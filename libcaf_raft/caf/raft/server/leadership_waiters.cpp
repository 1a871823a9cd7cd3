#include "caf/raft/server/leadership_waiters.hpp"

#include <algorithm>
#include <utility>

namespace caf::raft {

void leadership_waiters::add(const ask_is_leader& msg, time_point deadline) {
  waiters_.push_back({msg.id, msg.reply_to, deadline, {}, {}});
}

void leadership_waiters::add(const transfer_leadership& msg,
                             time_point deadline) {
  waiters_.push_back({msg.id, msg.reply_to, deadline, ++last_, msg.to});
}

std::vector<request_transfer> leadership_waiters::take_waiting() {
  std::vector<request_transfer> result;
  for (auto& x : waiters_)
    if (x.id && !std::exchange(x.is_asked, true))
      result.push_back({{}, {}, x.id, x.to});
  return result;
}

void leadership_waiters::settled(request_id id, errc code, server_id to,
                                 server_id leader) {
  switch (code) {
    case errc::none:
      begun(id, to, leader);
      break;
    case errc::no_leader:
      refuse(id, {code, "that member is not the leader any more"});
      break;
    default:
      refuse(id,
             {code, "the leader refused: the member is no voter or cannot be "
                    "reached, or another transfer is in progress"});
  }
}

void leadership_waiters::refuse(request_id id, const failure& reason) {
  auto i = find(id);
  if (i == waiters_.end())
    return;
  answer(*i, reason.code, {}, reason.text);
  waiters_.erase(i);
}

void leadership_waiters::begun(request_id id, server_id to, server_id leader) {
  auto i = find(id);
  if (i == waiters_.end())
    return;
  i->to = to;
  if (to != leader)
    return;
  answer(*i, errc::none, {}, {});
  waiters_.erase(i);
}

void leadership_waiters::leader_is(server_id leader, server_id self) {
  std::erase_if(waiters_, [&](const waiter& x) {
    if (!x.id) {
      answer(x, errc::none, bytes{std::byte{leader == self}}, {});
      return true;
    }
    if (x.to != leader)
      return false;
    answer(x, errc::none, {}, {});
    return true;
  });
}

bool leadership_waiters::awaits_successor() const {
  return std::any_of(waiters_.begin(), waiters_.end(),
                     [](auto& x) { return x.is_asked; });
}

std::optional<time_point> leadership_waiters::next_deadline() const {
  std::optional<time_point> result;
  for (auto& x : waiters_)
    if (!result || x.deadline < *result)
      result = x.deadline;
  return result;
}

void leadership_waiters::expire(time_point now) {
  std::erase_if(waiters_, [&](const waiter& x) {
    if (x.deadline > now)
      return false;
    give_up(x, x.is_asked ? "no new leader was seen in time"
                          : "no leader was found in time");
    return true;
  });
}

void leadership_waiters::close() {
  for (auto& x : waiters_)
    give_up(x, "this member is stopping");
  waiters_.clear();
}

std::vector<leadership_waiters::waiter>::iterator
leadership_waiters::find(request_id id) {
  return std::find_if(waiters_.begin(), waiters_.end(),
                      [id](auto& x) { return x.id && x.id == id; });
}

/// If a leader was asked for a transfer, the outcome is unknown: it may have
/// begun, and may still succeed.
void leadership_waiters::give_up(const waiter& x, std::string text) {
  answer(x, x.is_asked ? errc::outcome_unknown : errc::no_leader, {},
         std::move(text));
}

void leadership_waiters::answer(const waiter& x, errc code, bytes content,
                                std::string text) {
  post(self_, x.reply_to,
       outcome{x.client_id, code, std::move(content), {}, std::move(text), {}});
}

} // namespace caf::raft
