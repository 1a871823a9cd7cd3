#pragma once

#include "caf/raft/core/read_queue.hpp"
#include "caf/raft/interfaces/actors.hpp"

#include <map>
#include <string>
#include <utility>

namespace caf::raft {

/// Keeps the clients that want to know whether this member still leads. To the
/// role, their questions are reads of a member without an id.
class leadership_checks {
public:
  explicit leadership_checks(scheduled_actor* self) : self_(self) {
    // nop
  }

  request_id add(const confirm_leadership& msg, request_id id) {
    open_.emplace(id, msg);
    return id;
  }

  /// The role has answered all questions up to this one.
  void answer(request_id id, errc code, term_t term) {
    while (!open_.empty() && open_.begin()->first <= id) {
      auto msg = open_.extract(open_.begin()).mapped();
      if (code == errc::none)
        post(self_, msg.reply_to,
             outcome{msg.id, code, {}, {term, index_t{}}, {}, {}});
      else
        refuse(msg);
    }
  }

  void refuse(const confirm_leadership& msg) const {
    post(self_, msg.reply_to,
         outcome{
           msg.id, errc::no_leader, {}, {}, "this member does not lead", {}});
  }

  /// The role has ended.
  void refuse_all() {
    for (auto& [id, x] : std::exchange(open_, {}))
      refuse(x);
  }

private:
  scheduled_actor* self_;
  std::map<request_id, confirm_leadership> open_;
  request_id last_;
};

} // namespace caf::raft
