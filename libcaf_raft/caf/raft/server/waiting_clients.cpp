#include "caf/raft/server/waiting_clients.hpp"

#include "caf/raft/core/change_plan.hpp"

#include <algorithm>
#include <map>
#include <span>
#include <string>

namespace caf::raft {

namespace {

using reason = std::pair<errc, const char*>;

constexpr reason reasons_of_changes[]{
  {errc::no_leader,
   "no leader accepted the change in time; it was not made and "
   "never will be"},
  {errc::no_space, "the disk of this member is full; nothing was done. Ask "
                   "another member"},
  {errc::outcome_unknown, "the outcome was not known in time; the change may "
                          "or may not have been made"}};

/// For a transfer, or a question about the leader.
constexpr reason reasons_of_leadership[]{
  {errc::no_leader, "no leader was found in time"},
  {errc::outcome_unknown, "no new leader was seen in time"}};

constexpr reason reasons_of_work[]{
  {errc::no_leader, "the request was not executed and never will be: no leader "
                    "committed it"},
  {errc::overloaded, "too many requests are waiting at this member or at the "
                     "leader; nothing was done"},
  {errc::no_space, "the disk of this member or of the leader has no space for "
                   "the command; nothing was done"},
  {errc::outcome_unknown, "the outcome was not known in time; the request may "
                          "or may not have been executed"},
  {errc::too_large, "the command is larger than this member, the leader or "
                    "another member accepts; nothing was done"},
  {errc::session_ended, "the session has ended, or has forgotten this number; "
                        "this attempt was not executed"},
  {errc::machine_failed,
   "the group is halted, since its state machine has failed; nothing was done"},
  {errc::update_pending, "this or another member of the group is not updated "
                         "yet; nothing was done"}};

const char* find_reason(std::span<const reason> all, errc code,
                        const char* otherwise = "") {
  auto i = std::ranges::find(all, code, &reason::first);
  return i == all.end() ? otherwise : i->second;
}

const char* reason_of(const core::ended_request& x) {
  if (x.code == errc::removed)
    return removed_text;
  if (x.is_late_read)
    return "this member has not answered the query in time: its state machine "
           "is slow, or waits for commands that are not stored or applied yet";
  if (x.kind == core::open_kind::change)
    return find_reason(reasons_of_changes, x.code);
  if (x.kind == core::open_kind::still_leads)
    return "this member does not lead";
  if (is_control_request(x.kind) && x.is_ended_by_stop)
    return "this member is stopping";
  if (is_control_request(x.kind))
    return find_reason(reasons_of_leadership, x.code,
                       "the leader refused: the member is no voter or cannot "
                       "be reached, or another transfer is in progress");
  if (x.kind != core::open_kind::command && x.code == errc::no_leader)
    return "this member has no leader that could confirm the read";
  return find_reason(reasons_of_work, x.code);
}

/// Returns why a request has failed, for people.
std::string text_of(const core::ended_request& x, bool is_disk_full) {
  if (x.code == errc::none || !x.text.empty())
    return x.text;
  std::string result = reason_of(x);
  if (x.found_machine_busy)
    result += ". A query takes long, and the state machine does nothing else "
              "meanwhile";
  if (is_disk_full
      && (x.code == errc::no_leader || x.code == errc::overloaded
          || x.code == errc::outcome_unknown))
    result += ". The disk of this member is full, so ask another member";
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
  std::map<actor_id, std::pair<batch_client_actor, outcome_batch>> batches;
  for (auto& x : requests) {
    auto to = std::move(clients_[x.client]);
    free_positions_.push_back(x.client);
    if (to.listener) {
      auto& known = x.members.value || x.code == errc::removed ? x.members
                                                               : committed;
      auto members = known.value ? *known.value : configuration{};
      post(self_, to.listener,
           members_changed{to.id, x.code, text_of(x, is_disk_full), known.index,
                           members, core::losses_survived(members)});
      continue;
    }
    if (x.code == errc::none && !is_control_request(x.kind))
      (x.kind == core::open_kind::command ? writes_ : reads_).add(x.times);
    outcome result{
      to.id,   x.code, std::move(x.answer), x.entry, text_of(x, is_disk_full),
      x.times, x.stamp};
    if (to.alone) {
      post(self_, to.alone, std::move(result));
    } else if (to.batch) {
      auto& [receiver, batch] = batches[to.batch.id()];
      receiver = std::move(to.batch);
      batch.outcomes.push_back(std::move(result));
    }
  }
  for (auto& [id, x] : batches)
    post(self_, x.first, std::move(x.second));
}

std::vector<stage_status> waiting_clients::stages() const {
  std::vector<stage_status> result;
  writes_.describe("write", result);
  reads_.describe("read", result);
  return result;
}

} // namespace caf::raft
