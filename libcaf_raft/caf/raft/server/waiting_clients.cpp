#include "caf/raft/server/waiting_clients.hpp"

#include "caf/raft/core/change_plan.hpp"

#include <algorithm>
#include <string>

namespace caf::raft {

namespace {

std::string text_of_change(errc code) {
  switch (code) {
    case errc::no_leader:
      return "no leader accepted the change in time; it was not made and never "
             "will be";
    case errc::no_space:
      return "the disk of this member is full; nothing was done. Ask another "
             "member";
    case errc::outcome_unknown:
      return "the outcome was not known in time; the change may or may not "
             "have been made";
    default:
      return {};
  }
}

/// For a transfer, or a question about the leader.
std::string text_of_leadership(const core::ended_request& x) {
  if (x.kind == core::open_kind::still_leads)
    return "this member does not lead";
  if (x.is_ended_by_stop)
    return "this member is stopping";
  switch (x.code) {
    case errc::no_leader:
      return "no leader was found in time";
    case errc::outcome_unknown:
      return "no new leader was seen in time";
    default:
      return "the leader refused: the member is no voter or cannot be reached, "
             "or another transfer is in progress";
  }
}

std::string text_of_work(const core::ended_request& x) {
  if (x.is_late_read)
    return "this member has not answered the query in time: its state machine "
           "is slow, or waits for commands that are not stored or applied yet";
  switch (x.code) {
    case errc::no_leader:
      return x.kind == core::open_kind::command
               ? "the request was not executed and never will be: no leader "
                 "committed it"
               : "this member has no leader that could confirm the read";
    case errc::overloaded:
      return "too many requests are waiting at this member or at the leader; "
             "nothing was done";
    case errc::no_space:
      return "the disk of this member or of the leader has no space for the "
             "command; nothing was done";
    case errc::outcome_unknown:
      return "the outcome was not known in time; the request may or may not "
             "have been executed";
    case errc::too_large:
      return "the command is larger than this member, the leader or another "
             "member accepts; nothing was done";
    case errc::session_ended:
      return "the session has ended, or has forgotten this number; this "
             "attempt was not executed";
    case errc::update_pending:
      return "this or another member of the group is not updated yet; nothing "
             "was done";
    default:
      return {};
  }
}

/// Returns why a request has failed, for people.
std::string text_of(const core::ended_request& x) {
  if (x.code == errc::none || !x.text.empty())
    return x.text;
  if (x.code == errc::removed)
    return removed_text;
  if (x.kind == core::open_kind::change)
    return text_of_change(x.code);
  if (is_wish(x.kind))
    return text_of_leadership(x);
  auto result = text_of_work(x);
  if (x.found_machine_busy
      && (x.is_late_read || x.code == errc::outcome_unknown))
    result += ". A query takes long, and the state machine does nothing else "
              "meanwhile";
  return result;
}

} // namespace

size_t waiting_clients::add(client x) {
  if (free_positions_.empty()) {
    free_positions_.push_back(clients_.size());
    clients_.emplace_back();
  }
  auto position = free_positions_.back();
  free_positions_.pop_back();
  clients_[position] = std::move(x);
  return position;
}

void waiting_clients::answer(std::vector<core::ended_request> requests,
                             const placed_configuration& committed) {
  for (auto& x : requests) {
    auto [id, to, listener] = std::move(clients_[x.client]);
    free_positions_.push_back(x.client);
    if (listener) {
      auto& known = x.members.value || x.code == errc::removed ? x.members
                                                               : committed;
      auto members = known.value ? *known.value : configuration{};
      post(self_, listener,
           members_changed{id, x.code, text_of(x), known.index, members,
                           core::losses_survived(members)});
      continue;
    }
    if (x.code == errc::none && !is_wish(x.kind))
      (x.kind == core::open_kind::command ? writes_ : reads_).add(x.times);
    outcome result{id,      x.code, std::move(x.answer), x.entry, text_of(x),
                   x.times, x.stamp};
    if (to.alone)
      post(self_, to.alone, std::move(result));
    else if (to.batch)
      batch_for(to.batch).outcomes.push_back(std::move(result));
  }
  for (auto& [to, batch] : batches_)
    post(self_, to, std::move(batch));
  batches_.clear();
}

outcome_batch& waiting_clients::batch_for(const batch_client_actor& to) {
  auto i = std::find_if(batches_.begin(), batches_.end(),
                        [&](auto& x) { return x.first.id() == to.id(); });
  return i != batches_.end()
           ? i->second
           : batches_.emplace_back(to, outcome_batch{}).second;
}

std::vector<stage_status> waiting_clients::stages() const {
  std::vector<stage_status> result;
  writes_.describe("write", result);
  reads_.describe("read", result);
  return result;
}

} // namespace caf::raft
