#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/requests/open_requests.hpp"

#include <algorithm>

// How changes of the members, transfers and questions about the leader end.

namespace caf::raft::core {

namespace {

/// Returns whether all members that a change wants as voters are voters.
bool has_voters(const configuration& conf, const change& what) {
  for (auto& wanted : what.members)
    for (auto& x : conf.members) {
      auto is_meant = wanted.id ? wanted.id == x.id
                                : wanted.address == x.address;
      if (is_meant && wanted.voter && !is_voter(conf, x.id))
        return false;
    }
  return true;
}

} // namespace

void open_requests::decided(const change_result& msg) {
  auto found = take_answer(open_kind::change, msg.id, msg.code);
  if (!found)
    return;
  auto i = *found;
  if (msg.code != errc::none || i->details->what.dry_run
      || (!msg.entry.index && !i->details->wait_for_voters)) {
    auto& end = finish(i, msg.code);
    end.text = msg.text;
    end.members = {msg.newest, std::make_shared<configuration>(msg.members)};
    return;
  }
  // If nothing had to be appended, the change is already committed.
  i->entry = msg.entry.index ? msg.entry : entry_id{{}, msg.newest};
  move(i, msg.entry.index ? request_stage::accepted : request_stage::confirmed,
       pending_control_requests_);
  settle(i);
}

void open_requests::decided(const transfer_result& msg) {
  auto i = take_answer(open_kind::transfer, msg.id, msg.code);
  if (i && msg.code == errc::rejected && msg.from.id
      && msg.from.id == (*i)->details->successor) {
    // A leader with 0.3.0 refuses a transfer to itself.
    finish(*i, errc::none);
  } else if (i && msg.code != errc::none) {
    finish(*i, msg.code).text = msg.text;
  } else if (i) {
    (*i)->details->successor = msg.to;
    move(*i, request_stage::accepted, pending_control_requests_);
    // The election may have been noticed before this answer.
    settle(*i);
  }
}

void open_requests::committed(placed_configuration newest,
                              const std::vector<entry_id>& reached) {
  committed_ = std::move(newest);
  reached_.insert(reached.begin(), reached.end());
  settle_control_requests();
  if (control_requests_ == 0)
    reached_.clear();
}

/// The joint configuration that precedes the removal has been left.
void open_requests::removed(index_t at) {
  if (committed_.value == nullptr || !is_joint(*committed_.value)
      || committed_.index >= at)
    return;
  auto last = std::make_shared<configuration>(leave_joint(*committed_.value));
  if (!is_removed(*last, me_))
    return;
  // Not `at`: that may be the index of a later configuration, with other members.
  for (auto i : all_control_requests())
    if (i->kind == open_kind::change && i->stage == request_stage::confirmed
        && i->entry.index <= committed_.index)
      finish(i, errc::none).members = {committed_.index, last};
}

bool open_requests::delays_stop() const {
  auto is_awaited = [this](iterator i) {
    return i->kind == open_kind::change
           || (i->kind == open_kind::transfer && !leader_.leader
               && i->stage != request_stage::waiting);
  };
  return size() > 0 || std::ranges::any_of(all_control_requests(), is_awaited);
}

/// Looks at all open requests, so it is only for rare events.
std::vector<open_requests::iterator>
open_requests::all_control_requests() const {
  std::vector<iterator> result;
  for (auto& [deadline, i] : deadlines_)
    if (is_control_request(i->kind))
      result.push_back(i);
  return result;
}

void open_requests::settle_control_requests() {
  for (auto next = pending_control_requests_.begin();
       next != pending_control_requests_.end();)
    settle(next++);
}

/// Ends a control request if it is fulfilled.
void open_requests::settle(iterator i) {
  auto leader = leader_.leader;
  if (i->kind == open_kind::change)
    settle_change(i);
  else if (leader && i->kind == open_kind::who_leads)
    finish(i, errc::none).answer = {std::byte{leader == me_}};
  // Until a leader has accepted a transfer, the successor may be a deposed leader.
  else if (i->kind == open_kind::transfer && i->stage == request_stage::accepted
           && leader && i->details->successor == leader)
    finish(i, errc::none);
}

void open_requests::settle_change(iterator i) {
  if (i->stage == request_stage::accepted) {
    if (reached_.contains(i->entry)) {
      i->stage = request_stage::confirmed;
    } else if (i->entry.index <= skipped_) {
      give_up(i);
      return;
    } else if (i->entry.index <= applied_) {
      // Another entry took the place of this one: the change was not made.
      take_back(i);
    }
  }
  if (i->stage != request_stage::confirmed || !is_complete(*i))
    return;
  if (!i->details->wait_for_voters
      || has_voters(*committed_.value, i->details->what))
    finish(i, errc::none);
}

/// Until a joint configuration has been left, the group still needs its former voters.
bool open_requests::is_complete(const request& x) const {
  return committed_.value != nullptr && committed_.index >= x.entry.index
         && !is_joint(*committed_.value);
}

} // namespace caf::raft::core
