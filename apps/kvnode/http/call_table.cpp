#include "kvnode/http/call_table.hpp"

#include "kvnode/requests/audit.hpp"

#include <algorithm>
#include <chrono>

namespace kvnode {

namespace {

/// How much earlier than we the group gives up on a request, at most: its
/// answer says more about the outcome than ours.
constexpr raft::timespan max_headstart = std::chrono::milliseconds(100);

/// Not zero, which would mean the group's default.
constexpr raft::timespan least_time_left = std::chrono::milliseconds(1);

} // namespace

raft::timespan time_for_group(const http_settings& cfg, raft::timespan passed) {
  auto all = cfg.request_timeout;
  return std::max(all - std::min(all / 10, max_headstart) - passed,
                  least_time_left);
}

// -- call_site ----------------------------------------------------------------

bool call_site::has_room() const {
  if (has_ended_ || can_send())
    return !has_ended_;
  auto& self = *table_.sites_[place_];
  self.wants_room_ = true;
  self.wait();
  return false;
}

void call_site::ask(raft::request_kind kind, raft::bytes payload,
                    const raft::read_as::mode& mode,
                    std::function<void(const raft::outcome&)> then) {
  table_.ask(*this,
             ask_store{kind, std::move(payload), mode,
                       std::exchange(next_undo_, {})},
             {.on_outcome = std::move(then)});
}

void call_site::undo_next(const undo_function& undo) {
  next_undo_ = undo;
}

void call_site::ask_status(
  std::function<void(const raft::status_report&)> then) {
  table_.ask(*this, kvnode::ask_status{}, {.on_status = std::move(then)});
}

void call_site::ask_to_lead(raft::server_id to,
                            std::function<void(const raft::outcome&)> then) {
  table_.ask(*this, ask_leadership{to}, {.on_outcome = std::move(then)});
}

void call_site::set_alarm(raft::timespan after) {
  if (has_ended_)
    return;
  table_.alarms_.erase({alarm_, this});
  auto now = table_.owner_.now();
  alarm_ = now + std::min(after, raft::time_point::max() - now);
  if (alarm_ != raft::time_point::max())
    table_.alarms_.emplace(alarm_, this);
  table_.owner_.changed();
}

watch_hub& call_site::watches() {
  return table_.owner_.watches();
}

uint64_t call_site::connection() const {
  return reinterpret_cast<uintptr_t>(&table_);
}

void call_site::audit(const std::shared_ptr<audit_entry>& entry) {
  entry->begin(table_.cfg_.audit, table_.owner_.client_address());
  if (!audit_)
    audit_ = entry;
}

bool call_site::can_go_on() const {
  return table_.unanswered_ < table_.cfg_.max_call_requests && can_send()
         && (!call_ || call_->wants_message());
}

void call_site::wait() {
  if (std::exchange(is_waiting_, true))
    return;
  table_.waiting_.push_back(this);
  table_.owner_.changed();
}

void call_site::end() {
  has_ended_ = true;
  if (!std::exchange(is_listed_, true))
    table_.ended_.push_back(this);
  table_.owner_.changed();
}

void call_site::release() {
  is_released_ = true;
  end();
}

// -- requests to the group ----------------------------------------------------

call_table::call_table(const http_settings& cfg, call_host& owner)
  : cfg_(cfg),
    owner_(owner) {
  // nop
}

call_table::~call_table() {
  for (auto& x : sites_)
    x->release();
  destroy_ended();
}

void call_table::ask(call_site& from, plan::step what, request asked) {
  auto id = first_ + requests_.size();
  auto now = owner_.now();
  auto time_left = time_for_group(cfg_, {});
  // A call cleans up when its client has given up, so that needs the full time.
  if (!from.has_ended_ && (asked.on_outcome || asked.on_status)) {
    time_left = std::clamp<raft::timespan>(from.deadline_ - now,
                                           least_time_left, time_left);
    asked.from = &from;
    asked.previous = std::exchange(from.last_request_, id);
    ++from.unanswered_;
  }
  asked.deadline = now + cfg_.request_timeout;
  requests_.push_back(std::move(asked));
  ++unanswered_;
  owner_.ask_for_call(id, what, time_left);
  owner_.changed();
}

bool call_table::awaits(raft::request_id id) const {
  if (id < first_ || id - first_ >= requests_.size())
    return false;
  auto& found = requests_[id - first_];
  return !found.is_answered && found.from != nullptr && !found.from->has_ended_;
}

/// Marks a request as answered.
/// @returns Its callbacks; none if the reply is to be dropped.
call_table::request call_table::take(raft::request_id id) {
  if (id < first_ || id - first_ >= requests_.size())
    return {};
  auto& found = requests_[id - first_];
  if (std::exchange(found.is_answered, true))
    return {};
  --unanswered_;
  request result;
  if (found.from != nullptr) {
    --found.from->unanswered_;
    if (!found.from->has_ended_)
      result = std::move(found);
  }
  for (; !requests_.empty() && requests_.front().is_answered; ++first_)
    requests_.pop_front();
  return result;
}

bool call_table::on(raft::request_id id, const raft::outcome& reply) {
  auto asked = take(id);
  if (asked.on_outcome)
    asked.on_outcome(reply);
  else if (asked.on_status) // A status has no way to say that it is missing.
    asked.from->finish(grpc_code::unavailable,
                       "this member has not answered in time");
  return static_cast<bool>(asked.on_outcome);
}

void call_table::on(raft::request_id id, const raft::status_report& reply) {
  if (auto asked = take(id); asked.on_status)
    asked.on_status(reply);
}

void call_table::give_up_until(raft::time_point time) {
  // The callbacks may add requests.
  auto end = first_ + requests_.size();
  while (first_ < end && requests_.front().deadline <= time)
    on(first_,
       raft::outcome{.id = first_, .code = raft::errc::outcome_unknown});
}

// -- turns --------------------------------------------------------------------

void call_table::go_on() {
  if (std::exchange(has_gone_on_, true))
    return;
  // Those that wait again are appended.
  for (size_t i = 0, count = waiting_.size(); i < count; ++i) {
    auto& x = *waiting_[i];
    if (x.has_ended_ || !x.can_go_on())
      continue;
    waiting_[i] = nullptr;
    x.is_waiting_ = false;
    x.go_on();
    if (x.has_ended_ || !x.wants_room_)
      continue;
    x.wants_room_ = false;
    if (x.has_room())
      x.call_->on_room();
  }
  std::erase(waiting_, nullptr);
}

raft::time_point call_table::end_turn() {
  has_gone_on_ = false;
  destroy_ended();
  if (std::ranges::any_of(waiting_, &call_site::can_go_on))
    return owner_.now();
  auto never = raft::time_point::max();
  return std::min(requests_.empty() ? never : requests_.front().deadline,
                  alarms_.empty() ? never : alarms_.begin()->first);
}

void call_table::destroy_ended() {
  // The destructor of a call may end others.
  for (size_t i = 0; i < ended_.size(); ++i) {
    auto& x = *ended_[i];
    for (auto id = x.last_request_; x.unanswered_ > 0;) {
      auto& asked = requests_[id - first_];
      x.unanswered_ -= asked.is_answered ? 0 : 1;
      asked.from = nullptr;
      id = asked.previous;
    }
    alarms_.erase({x.alarm_, &x});
    x.call_ = nullptr;
  }
  if (!ended_.empty())
    std::erase_if(waiting_, [](auto* x) { return x->has_ended_; });
  for (auto* x : ended_) {
    x->is_listed_ = false;
    if (!x->is_released_)
      continue;
    sites_.back()->place_ = x->place_;
    std::swap(sites_[x->place_], sites_.back());
    sites_.pop_back();
  }
  ended_.clear();
}

void call_table::expire() {
  auto now = owner_.now();
  give_up_until(now);
  // All are taken first: a call may set its next alarm to the present time.
  std::vector<call_site*> due;
  while (!alarms_.empty() && alarms_.begin()->first <= now)
    due.push_back(alarms_.extract(alarms_.begin()).value().second);
  for (auto* x : due)
    if (!x->has_ended_ && x->alarm_ <= now)
      x->call_->on_alarm();
}

// -- the end ------------------------------------------------------------------

void call_table::stop() {
  for (auto& x : sites_)
    if (!x->has_ended_)
      x->call_->on_stop();
}

void call_table::answer_all() {
  give_up_until(raft::time_point::max());
  for (auto& x : sites_)
    x->finish(grpc_code::unavailable, "this member is shutting down");
}

} // namespace kvnode
