#include "caf/raft/server/membership_requests.hpp"

#include "caf/raft/core/change_plan.hpp"
#include "caf/raft/core/membership.hpp"
#include "caf/raft/wire/codec.hpp"

#include <algorithm>

namespace caf::raft {

namespace {

/// How many committed configurations are remembered: far more than can be
/// committed before the answer of the leader arrives.
constexpr size_t max_reached = 64;

} // namespace

void membership_requests::add(const change_members& msg, time_point deadline) {
  waiters_.push_back({msg, deadline, {}, state_t::waiting, {}, {}, {}});
}

void membership_requests::forward(const leader_route& route) {
  if (!route || hold_until_)
    return;
  std::erase_if(waiters_, [&](const waiter& x) {
    if (!route.lacks_space || x.state != state_t::waiting
        || x.order.what.dry_run)
      return false;
    answer(
      x, errc::no_space,
      "the disk of this member is full; nothing was done. Ask another member");
    return true;
  });
  for (auto& x : waiters_) {
    if (x.state != state_t::waiting)
      continue;
    // Use a new number: a late answer to the previous attempt must not match.
    x.id = ++last_;
    x.state = state_t::asked;
    x.asked = route.leader;
    x.asked_in = route.term;
    if (route.role)
      post(self_, route.role,
           request_change{me_, route.term, x.id, x.order.what});
    else
      post(self_, route.peer,
           send_frame{wire::encode(group_, request_change{me_, route.term, x.id,
                                                          x.order.what})});
  }
}

// -- outcomes -----------------------------------------------------------------

void membership_requests::decided(const change_result& msg, time_point hold) {
  auto i = std::find_if(waiters_.begin(), waiters_.end(), [&](auto& x) {
    return x.id == msg.id && x.state == state_t::asked;
  });
  if (i == waiters_.end())
    return;
  if (msg.code == errc::no_leader) {
    i->state = state_t::waiting;
    hold_until_ = hold;
    return;
  }
  auto& wanted = i->order.what;
  if (msg.code == errc::none && !wanted.dry_run
      && (msg.entry.index || i->order.wait_for_voters)) {
    i->entry = msg.entry;
    // If nothing had to be appended, the change is already committed.
    i->state = msg.entry.index ? state_t::appended : state_t::committed;
    settle_all();
    return;
  }
  post(self_, i->order.reply_to,
       members_changed{i->order.id, msg.code, msg.text, msg.newest, msg.members,
                       core::losses_survived(msg.members)});
  waiters_.erase(i);
}

void membership_requests::committed(const members_known& msg) {
  newest_committed_ = msg.committed;
  for (auto& id : msg.reached)
    reached_.push_back(id);
  while (reached_.size() > max_reached)
    reached_.pop_front();
  settle_all();
}

void membership_requests::commit_reached(index_t commit) {
  commit_ = std::max(commit_, commit);
  settle_all();
}

void membership_requests::jumped_to(index_t index) {
  commit_ = std::max(commit_, index);
  std::erase_if(waiters_, [&](const waiter& x) {
    if (x.state != state_t::appended || x.entry.index > index
        || std::find(reached_.begin(), reached_.end(), x.entry)
             != reached_.end())
      return false;
    give_up(x);
    return true;
  });
}

void membership_requests::settle_all() {
  std::erase_if(waiters_, [this](waiter& x) { return settle(x); });
}

bool membership_requests::settle(waiter& x) {
  if (x.state == state_t::appended) {
    auto i = std::find(reached_.begin(), reached_.end(), x.entry);
    if (i != reached_.end()) {
      x.state = state_t::committed;
    } else if (x.entry.index <= commit_) {
      // Another entry took the place of this one: the change was not made and
      // never will be.
      x.state = state_t::waiting;
    }
  }
  if (x.state != state_t::committed || newest_committed_.value == nullptr
      || core::is_joint(*newest_committed_.value))
    return false;
  if (x.order.wait_for_voters && !has_voters(x))
    return false;
  answer(x, errc::none, {});
  return true;
}

bool membership_requests::has_voters(const waiter& x) const {
  auto& conf = *newest_committed_.value;
  auto is_wanted = [&](const member& m) {
    return std::any_of(x.order.what.members.begin(), x.order.what.members.end(),
                       [&](auto& wanted) {
                         return wanted.voter
                                && (wanted.id ? wanted.id == m.id
                                              : wanted.address == m.address);
                       });
  };
  return std::all_of(conf.members.begin(), conf.members.end(), [&](auto& m) {
    return !is_wanted(m) || core::is_voter(conf, m.id);
  });
}

// -- other events -------------------------------------------------------------

void membership_requests::role_ended() {
  hold_until_.reset();
  wait_again([this](const waiter& x) { return x.asked == me_.id; });
}

void membership_requests::connection_lost(server_id member) {
  std::erase_if(waiters_, [&](const waiter& x) {
    if (x.state != state_t::asked || x.asked != member)
      return false;
    give_up(x);
    return true;
  });
}

void membership_requests::refused_all(server_id member, term_t term) {
  hold_until_.reset();
  wait_again(
    [=](const waiter& x) { return x.asked == member && x.asked_in <= term; });
}

template <class Predicate>
void membership_requests::wait_again(Predicate is_affected) {
  for (auto& x : waiters_)
    if (x.state == state_t::asked && is_affected(x))
      x.state = state_t::waiting;
}

std::optional<time_point> membership_requests::next_deadline() const {
  auto result = hold_until_;
  for (auto& x : waiters_)
    if (!result || x.deadline < *result)
      result = x.deadline;
  return result;
}

void membership_requests::expire(time_point now) {
  if (hold_until_ && *hold_until_ <= now)
    hold_until_.reset();
  std::erase_if(waiters_, [&](const waiter& x) {
    if (x.deadline > now)
      return false;
    give_up(x);
    return true;
  });
}

void membership_requests::close() {
  for (auto& x : waiters_)
    give_up(x);
  waiters_.clear();
}

void membership_requests::give_up(const waiter& x) {
  switch (x.state) {
    case state_t::waiting:
      return answer(
        x, errc::no_leader,
        "no leader accepted the change in time; it was not made and never "
        "will be");
    case state_t::committed:
      // The change is committed; learners are promoted without the client.
      return answer(x, errc::none, {});
    default:
      return answer(
        x, errc::outcome_unknown,
        "the outcome was not known in time; the change may or may not "
        "have been made");
  }
}

void membership_requests::answer(const waiter& x, errc code, std::string text) {
  members_changed result{
    x.order.id, code, std::move(text), newest_committed_.index, {}, 0};
  if (newest_committed_.value)
    result.members = *newest_committed_.value;
  result.losses_survived = core::losses_survived(result.members);
  post(self_, x.order.reply_to, std::move(result));
}

} // namespace caf::raft
