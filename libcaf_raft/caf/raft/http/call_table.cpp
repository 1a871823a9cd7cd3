#include "caf/raft/http/call_table.hpp"

#include "caf/raft/http/audit.hpp"

#include <algorithm>
#include <chrono>
#include <type_traits>

namespace caf::raft::admin {

namespace {

/// How much earlier than we the group gives up on a request, at most: its
/// answer says more about the outcome than ours.
constexpr timespan max_headstart = std::chrono::milliseconds(100);

/// Not zero, which would mean the group's default.
constexpr timespan least_time_left = std::chrono::milliseconds(1);

} // namespace

timespan time_for_group(const http_settings& cfg) {
  auto all = cfg.request_timeout;
  return std::max(all - std::min(all / 10, max_headstart), least_time_left);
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

void call_site::request(group_request&& what, reply_handler&& then,
                        group_id group) {
  if (auto* x = std::get_if<outcome_handler>(&then);
      timing_ && x != nullptr && *x)
    *x = [this, inner = std::move(*x)](const outcome& reply) {
      timing_->stages = reply.times;
      inner(reply);
    };
  table_.ask(*this, group ? group : group_, what, then);
}

void call_site::start(plan& todo, std::string_view body) {
  group_ = todo.group;
  if (todo.has_token)
    use_ = std::move(todo.use);
  call_ = todo.open(*this);
  if (!call_) {
    // Its steps share the time of one request.
    auto now = table_.owner_.now();
    deadline_ = now + time_for_group(table_.cfg_);
    answer_by_ = now + table_.cfg_.request_timeout;
    return;
  }
  if (!has_ended_)
    call_->on_message(body);
  if (!has_ended_)
    call_->on_end_of_input();
}

void call_site::start_timing(const server_timing& so_far) {
  timing_ = std::make_unique<server_timing>(so_far);
}

std::optional<http_answer> call_site::with_timing(const http_answer& x) const {
  if (!timing_)
    return std::nullopt;
  auto result = x;
  result.timing = timing_->text(table_.owner_.now());
  return result;
}

void call_site::set_alarm(timespan after) {
  if (has_ended_)
    return;
  table_.alarms_.erase({alarm_, this});
  auto now = table_.owner_.now();
  alarm_ = now + std::min(after, time_point::max() - now);
  if (alarm_ != time_point::max())
    table_.alarms_.emplace(alarm_, this);
  table_.owner_.changed();
}

server_view call_site::server() {
  return table_.owner_.server();
}

uint64_t call_site::connection() const {
  return reinterpret_cast<uintptr_t>(&table_);
}

std::string call_site::client_address() const {
  return table_.owner_.client_address();
}

void call_site::audit(const std::shared_ptr<audit_entry>& entry) {
  entry->begin(table_.cfg_.audit, table_.owner_.client_address());
  if (!audit_)
    audit_ = entry;
}

/// The rights of a user are replicated, so only the group can refuse some requests.
void call_site::audit_answer(const http_answer& x) {
  if (audit_)
    audit_->end(x);
  else if (!use_.route.empty() && (x.status == 401 || x.status == 403))
    audit(
      audit_refusal(action_of(use_.method, use_.route), use_.token,
                    x.status == 401 ? token_is_invalid : token_lacks_rights));
}

bool call_site::can_go_on() const {
  return table_.unanswered_ < table_.cfg_.max_call_requests
         && (wants_room_ ? can_send() : can_answer())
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

void call_table::ask(call_site& from, group_id group, group_request& what,
                     reply_handler& then) {
  auto id = first_ + requests_.size();
  auto now = owner_.now();
  auto time_left = time_for_group(cfg_);
  auto& asked = requests_.emplace_back();
  // A call cleans up when its client has given up, so that needs the full time.
  if (!from.has_ended_) {
    time_left = std::clamp<timespan>(from.deadline_ - now, least_time_left,
                                     time_left);
    asked.then = std::move(then);
    asked.from = &from;
    asked.previous = std::exchange(from.last_request_, id);
    ++from.unanswered_;
  }
  asked.deadline = now + cfg_.request_timeout;
  auto latest = from.answer_by_;
  if (auto* x = std::get_if<ask_status>(&what); x != nullptr && x->is_urgent)
    latest = std::min(latest, now + cfg_.status_timeout);
  if (latest < asked.deadline)
    urgent_.emplace(latest, id);
  ++unanswered_;
  owner_.ask(id, group, what, time_left);
  owner_.changed();
}

bool call_table::awaits(request_id id) const {
  if (id < first_ || id - first_ >= requests_.size())
    return false;
  auto& found = requests_[id - first_];
  return !found.is_answered && found.from != nullptr && !found.from->has_ended_;
}

bool call_table::may_wait(request_id id) const {
  return awaits(id) && requests_[id - first_].from->may_wait();
}

/// Marks a request as answered.
/// @returns Its handler; an empty one if the reply is to be dropped.
reply_handler call_table::take(request_id id) {
  if (id < first_ || id - first_ >= requests_.size())
    return {};
  auto& found = requests_[id - first_];
  if (std::exchange(found.is_answered, true))
    return {};
  --unanswered_;
  owner_.changed();
  reply_handler result;
  if (found.from != nullptr) {
    --found.from->unanswered_;
    if (!found.from->has_ended_)
      result = std::move(found.then);
  }
  for (; !requests_.empty() && requests_.front().is_answered; ++first_)
    requests_.pop_front();
  return result;
}

template <class Reply>
void call_table::give(request_id id, Reply reply) {
  auto taken = take(id);
  if (auto* then = std::get_if<std::function<void(Reply)>>(&taken);
      then != nullptr && *then)
    (*then)(reply);
}

bool call_table::on(request_id id, const outcome& reply) {
  auto tell = [&]<class Reply>(const std::function<void(Reply)>& then) {
    if (!then)
      return false;
    if constexpr (std::is_same_v<Reply, const outcome&>) {
      then(reply);
    } else if constexpr (std::is_pointer_v<Reply>) {
      then(nullptr);
    } else {
      std::remove_cvref_t<Reply> failed;
      failed.code = reply.code;
      failed.text = reply.text;
      then(failed);
    }
    return true;
  };
  return std::visit(tell, take(id));
}

void call_table::on(request_id id, const status_report& reply) {
  give(id, &reply.value);
}

void call_table::on(request_id id, const log_page& reply) {
  give<const log_page&>(id, reply);
}

void call_table::on(request_id id, const members_changed& reply) {
  give<const members_changed&>(id, reply);
}

void call_table::give_up(request_id id) {
  on(id, outcome{.id = id, .code = errc::outcome_unknown});
}

void call_table::give_up_until(time_point time) {
  // The handlers may add requests.
  auto end = first_ + requests_.size();
  while (!urgent_.empty() && urgent_.begin()->first <= time
         && urgent_.begin()->second < end)
    give_up(urgent_.extract(urgent_.begin()).value().second);
  while (first_ < end && requests_.front().deadline <= time)
    give_up(first_);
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
    if (x.has_room() && x.call_)
      x.call_->on_room();
  }
  std::erase(waiting_, nullptr);
}

time_point call_table::end_turn() {
  has_gone_on_ = false;
  destroy_ended();
  if (std::ranges::any_of(waiting_, &call_site::can_go_on))
    return owner_.now();
  auto never = time_point::max();
  std::erase_if(urgent_, [this](auto& x) { return !awaits(x.second); });
  return std::min({requests_.empty() ? never : requests_.front().deadline,
                   urgent_.empty() ? never : urgent_.begin()->first,
                   alarms_.empty() ? never : alarms_.begin()->first});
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
    if (!x->has_ended_ && x->call_ && x->alarm_ <= now)
      x->call_->on_alarm();
}

// -- the end ------------------------------------------------------------------

void call_table::stop() {
  for (auto& x : sites_)
    if (!x->has_ended_ && x->call_)
      x->call_->on_stop();
}

void call_table::answer_all() {
  give_up_until(time_point::max());
  for (auto& x : sites_)
    x->finish(grpc_code::unavailable, "this member is shutting down");
}

} // namespace caf::raft::admin
