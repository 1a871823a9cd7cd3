#include "caf/raft/http/group_requests.hpp"

#include <algorithm>
#include <utility>

namespace caf::raft::admin {

group_requests::group_requests(const http_settings& cfg,
                               const http_statistics& all, owner& to)
  : cfg_(cfg),
    all_(all),
    owner_(to) {
  if (cfg.make_part)
    part_ = cfg.make_part(*this);
}

// -- requests -----------------------------------------------------------------

void group_requests::ask(uint64_t connection, request_id id, group_id group,
                         group_request& what, timespan time_left) {
  origin from{connection, id};
  if (auto* x = std::get_if<ask_machine>(&what)) {
    if (share_barrier(from, group, *x, time_left))
      return;
    auto& added = add(group, {remember(from), x->kind, std::move(x->payload),
                              time_left, connection, x->mode});
    if (x->undo)
      undos_.emplace(added.id, std::pair{group, std::move(x->undo)});
    if (part_ && !group && added.kind != request_kind::barrier)
      part_->sent(added, owner_.now());
    return;
  }
  flush();
  auto* page = std::get_if<ask_log>(&what);
  if (page == nullptr)
    return owner_.send(group, remember(from), what, time_left);
  if (!pages_.empty() && page_deadline_ <= owner_.now())
    end_page();
  pages_.push_back({remember(from), group, *page});
  if (pages_.size() == 1)
    ask_for_next_page();
}

request_id group_requests::remember(const origin& from) {
  asked_.emplace(++last_id_, from);
  return last_id_;
}

void group_requests::turn_to(group_id group) {
  if (group != batch_group_)
    flush();
  batch_group_ = group;
}

batched_request& group_requests::add(group_id group, batched_request x) {
  turn_to(group);
  return batch_.emplace_back(std::move(x));
}

bool group_requests::share_barrier(const origin& from, group_id group,
                                   const ask_machine& what,
                                   timespan time_left) {
  auto by_lease = what.mode.kind == read_as::kind::lease;
  if (what.kind != request_kind::barrier || sharing_ >= max_sharing
      || (!by_lease && what.mode.kind != read_as::kind::linearizable))
    return false;
  turn_to(group);
  auto& open = open_barriers_[by_lease ? 1 : 0];
  if (open.sharing == nullptr) {
    open = {batch_.size(), &barriers_[++last_id_]};
    batch_.push_back(
      {.id = last_id_, .kind = what.kind, .payload = {}, .mode = what.mode});
  }
  auto& longest = batch_[open.place].time_left;
  longest = std::max(longest, time_left);
  open.sharing->push_back(from);
  ++sharing_;
  return true;
}

void group_requests::flush() {
  if (batch_.empty())
    return;
  open_barriers_ = {};
  owner_.send(batch_group_, std::exchange(batch_, {}));
}

void group_requests::end_page() {
  asked_.erase(pages_.front().id);
  pages_.pop_front();
  ask_for_next_page();
}

/// Skips the pages that no call waits for any more.
void group_requests::ask_for_next_page() {
  for (; !pages_.empty(); pages_.pop_front()) {
    auto& next = pages_.front();
    auto from = asked_.at(next.id);
    if (auto* calls = owner_.calls_of(from.connection);
        calls && calls->awaits(from.id)) {
      page_deadline_ = owner_.now() + cfg_.request_timeout;
      group_request what = next.what;
      return owner_.send(next.group, next.id, what, {});
    }
    asked_.erase(next.id);
  }
}

// -- replies ------------------------------------------------------------------

void group_requests::on_batched(outcome&& reply) {
  if (part_)
    part_->receive(std::move(reply));
  else
    deliver(reply);
}

void group_requests::deliver(const outcome& x) {
  if (auto shared = barriers_.extract(x.id)) {
    sharing_ -= shared.mapped().size();
    for (auto& to : shared.mapped())
      give(to, x);
    return;
  }
  auto asked = asked_.extract(x.id);
  if (asked.empty())
    return;
  auto [connection, id] = asked.mapped();
  auto undo = undos_.extract(x.id);
  auto* calls = owner_.calls_of(connection);
  if ((calls != nullptr && calls->on(id, x)) || undo.empty())
    return;
  auto& [group, make_command] = undo.mapped();
  if (auto command = make_command(x); !command.empty())
    add(group, {++last_id_,
                request_kind::command,
                std::move(command),
                time_for_group(cfg_),
                connection,
                {}});
}

// -- for the application's part -----------------------------------------------

void group_requests::repeat(batched_request x) {
  add({}, std::move(x));
}

bool group_requests::may_wait(request_id id) {
  auto& from = asked_.at(id);
  auto* calls = owner_.calls_of(from.connection);
  return calls != nullptr && calls->may_wait(from.id);
}

void group_requests::wake() {
  owner_.wake();
}

} // namespace caf::raft::admin
