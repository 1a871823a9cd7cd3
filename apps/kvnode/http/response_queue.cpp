#include "kvnode/http/response_queue.hpp"

#include <algorithm>
#include <utility>

namespace kvnode {

raft::request_id response_queue::open(reply_plan plan, const answer_form& form,
                                      raft::time_point deadline) {
  kept_bytes_ += plan.kept_bytes;
  slots_.push_back({std::move(plan), form, deadline});
  return id_of(slots_.size() - 1);
}

bool response_queue::is_open(raft::request_id id) const {
  return id >= first_ && id - first_ < slots_.size()
         && !slots_[id - first_].settled;
}

const reply_plan* response_queue::find(raft::request_id id) const {
  return is_open(id) ? &slots_[id - first_].plan : nullptr;
}

void response_queue::replace(raft::request_id id, const reply_plan& plan) {
  if (!is_open(id))
    return;
  auto& old = slots_[id - first_].plan;
  kept_bytes_ += plan.kept_bytes - old.kept_bytes;
  old = plan;
}

void response_queue::settle(raft::request_id id, const http_answer& answer,
                            std::string& out) {
  if (!is_open(id))
    return;
  auto& found = slots_[id - first_];
  found.settled = true;
  if (auto kept = std::exchange(found.plan.kept_bytes, 0); kept > 0) {
    kept_bytes_ -= kept;
    found.plan.next = nullptr;
  }
  append(is_first(id) ? out : found.text, answer, found.form);
  held_bytes_ += found.text.size();
  pass_on(out);
}

void response_queue::add(raft::request_id id, std::string_view part,
                         std::string& out) {
  if (is_first(id)) {
    out += part;
  } else {
    slots_[id - first_].text += part;
    held_bytes_ += part.size();
  }
}

void response_queue::end(raft::request_id id, std::string_view part,
                         std::string& out) {
  add(id, part, out);
  slots_[id - first_].settled = true;
  pass_on(out);
}

/// Removes the answered requests at the front. The first one that stays holds no
/// text.
void response_queue::pass_on(std::string& out) {
  for (; !slots_.empty(); slots_.pop_front(), ++first_) {
    auto& next = slots_.front();
    if (!next.text.empty()) {
      held_bytes_ -= next.text.size();
      out += std::exchange(next.text, {});
    }
    if (!next.settled)
      return;
  }
}

bool response_queue::end_with_last() {
  if (slots_.empty() || slots_.back().settled)
    return false;
  slots_.back().form.last = true;
  return true;
}

std::vector<raft::request_id> response_queue::late(raft::time_point now) const {
  std::vector<raft::request_id> result;
  for (size_t i = 0; i < slots_.size(); ++i)
    if (!slots_[i].settled && slots_[i].deadline <= now)
      result.push_back(id_of(i));
  return result;
}

raft::time_point response_queue::nearest_deadline() const {
  auto result = raft::time_point::max();
  for (auto& x : slots_)
    if (!x.settled)
      result = std::min(result, x.deadline);
  return result;
}

} // namespace kvnode
