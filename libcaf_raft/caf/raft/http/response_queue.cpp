#include "caf/raft/http/response_queue.hpp"

#include <utility>

namespace caf::raft::admin {

request_id response_queue::open(const answer_form& form, size_t kept_bytes) {
  kept_bytes_ += kept_bytes;
  slots_.push_back({form, kept_bytes});
  return first_ + (slots_.size() - 1);
}

bool response_queue::is_open(request_id id) const {
  return id >= first_ && id - first_ < slots_.size()
         && !slots_[id - first_].settled;
}

void response_queue::settle(request_id id, const http_answer& answer,
                            std::string& out) {
  if (!is_open(id))
    return;
  auto& found = slots_[id - first_];
  append(is_first(id) ? out : found.text, answer, found.form);
  held_bytes_ += found.text.size();
  close(found, out);
}

void response_queue::add(request_id id, std::string_view part,
                         std::string& out) {
  if (is_first(id)) {
    out += part;
  } else {
    slots_[id - first_].text += part;
    held_bytes_ += part.size();
  }
}

void response_queue::end(request_id id, std::string_view part,
                         std::string& out) {
  add(id, part, out);
  close(slots_[id - first_], out);
}

/// Marks a request as answered, and removes such ones from the front. The first one that
/// stays holds no text.
void response_queue::close(slot& x, std::string& out) {
  x.settled = true;
  kept_bytes_ -= std::exchange(x.kept_bytes, 0);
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

} // namespace caf::raft::admin
