#pragma once

#include "caf/raft/task.hpp"

namespace caf::raft {

/// Lets a task await the reply to a one-way message:
///
///     awaited_reply<outcome> reply{self};
///     post(self, member, request_snapshot{.reply_to = reply.address()});
///     auto result = co_await reply.get();
///
/// Nothing else may be awaited in between. The result is a failure if the receiver drops
/// the address without a reply. Each use costs an actor.
/// @tparam Others Further messages that the address takes, and ignores.
template <class Reply, class... Others>
class awaited_reply {
public:
  explicit awaited_reply(scheduled_actor* self)
    : self_(self),
      id_(self->new_request_id(message_priority::normal)) {
    // nop
  }

  receiver_of<Reply, Others...> address() const {
    // The actors of the application may occupy the scheduler.
    auto& sys = self_->system();
    return spawn_at<forwarder>(sys, io_thread_if_any(sys),
                               std::make_shared<way_back>(self_, id_));
  }

  detail::response_of<Reply, Reply> get() const {
    return detail::response_of<Reply, Reply>{{.id = id_}};
  }

private:
  class way_back {
  public:
    way_back(scheduled_actor* to, message_id id) : to_(to->ctrl()), id_(id) {
      // nop
    }

    ~way_back() {
      send(make_message(make_error(sec::request_receiver_down)));
    }

    void send(caf::message x) {
      if (auto to = std::exchange(to_, nullptr))
        to->enqueue(detail::parcel_from(nullptr, id_.response_id(),
                                        std::move(x)),
                    nullptr);
    }

  private:
    strong_actor_ptr to_;
    message_id id_;
  };

  struct forwarder {
    using handle = receiver_of<Reply, Others...>;
    static constexpr const char* name = "raft.awaited_reply";

    forwarder(scheduled_actor*, std::shared_ptr<way_back> to)
      : back(std::move(to)) {
      // nop
    }

    template <class T>
    void on([[maybe_unused]] const T& x) {
      if constexpr (std::is_same_v<T, Reply>)
        back->send(detail::message_with(x));
    }

    std::shared_ptr<way_back> back;
  };

  scheduled_actor* self_;
  message_id id_;
};

} // namespace caf::raft
