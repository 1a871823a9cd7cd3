#pragma once

#include "caf/raft/interfaces/actors.hpp"

namespace caf::raft {

/// The member of a remote client's group in the same process, while there is one. It
/// takes the requests in place of the client, and answers their senders itself.
class local_member {
public:
  explicit local_member(scheduled_actor* client) : self_(client) {
    // nop
  }

  explicit operator bool() const {
    return static_cast<bool>(present_.member);
  }

  /// Returns whether answers of this member, or of a former one, may still come.
  bool may_answer() const {
    return running_ > 0;
  }

  /// @returns Whether this is a new member.
  bool change(const local_member_changed& msg) {
    if (std::exchange(present_, msg).member == msg.member || !msg.member)
      return false;
    ++running_;
    msg.member->attach_functor(
      [to = actor_cast<remote_client_actor>(self_), id = msg.member.id()] {
        post_from_outside(to, local_member_ended{id});
      });
    return true;
  }

  /// @returns Whether it has ended while it got requests.
  bool end(local_member_ended msg) {
    --running_;
    return present_.member && present_.member.id() == msg.member;
  }

  /// Passes a request to the member, unless the others serve it better.
  /// @returns Whether it has.
  template <class Request>
  bool take(Request& msg) const {
    if (!present_.member)
      return false;
    if constexpr (std::is_same_v<std::remove_const_t<Request>, submit>)
      if (!takes(msg.kind))
        return false;
    post(self_, present_.member, std::move(msg));
    return true;
  }

  /// The same for each request of a batch, which keeps the others.
  /// @returns Whether the member has got all.
  bool take(submit_batch& msg) const {
    if (!present_.member)
      return false;
    submit_batch own{{}, msg.reply_to};
    if (present_.serves)
      own.requests.swap(msg.requests);
    for (auto& x : std::exchange(msg.requests, {}))
      (takes(x.kind) ? own : msg).requests.push_back(std::move(x));
    if (!own.requests.empty())
      post(self_, present_.member, std::move(own));
    return msg.requests.empty();
  }

private:
  bool takes(request_kind x) const {
    return present_.serves || x == request_kind::local_query
           || x == request_kind::barrier;
  }

  scheduled_actor* self_;
  local_member_changed present_;
  size_t running_ = 0;
};

} // namespace caf::raft
