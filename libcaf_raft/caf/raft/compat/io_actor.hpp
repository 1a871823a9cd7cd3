#pragma once

// Only hosts.cpp includes this file, and only with CAF 0.17.

#include "caf/raft/compat/io_turn.hpp"

#include <caf/detail/invoke_result_visitor.hpp>
#include <caf/io/broker.hpp>

#include <atomic>
#include <exception>
#include <map>
#include <utility>

namespace caf::raft::detail {

/// An actor of an event loop that runs without waiting until the sockets are
/// polled.
class io_actor : public io::broker {
public:
  explicit io_actor(actor_config& cfg) : io::broker(cfg), runs_in_(cfg.host) {
    // nop
  }

  using io::broker::enqueue;

  void enqueue(mailbox_element_ptr msg, execution_unit*) override {
    // Not the function of the broker, which would let the multiplexer run the
    // actor.
    scheduled_actor::enqueue(std::move(msg), runs_in_);
  }

  /// Here and in `resume`, a broker would assert that its loop is the middleman's.
  void launch(execution_unit* loop, bool lazy, bool hide) override {
    scheduled_actor::launch(loop, lazy, hide);
  }

  void initialize() override {
    auto& loop = static_cast<io::network::multiplexer&>(*runs_in_);
    thread_local std::map<execution_unit*, io_turn> turns;
    runs_in_ = &turns.try_emplace(&loop, loop).first->second;
    io::broker::initialize();
  }

  /// Handles the messages of `post` itself. CAF would also read the clock, look after
  /// streams, and prepare an answer. At the first sign of anything else, CAF takes
  /// over for the rest of the turn.
  resume_result resume(execution_unit* unit, size_t max_messages) override {
    context(unit);
    auto& queue = get_normal_queue();
    for (; max_messages > 0 && is_plain(); --max_messages) {
      // This also fetches new messages. Our own instance of `fetch_more` would fail the
      // sanitizer, since it casts the head of an empty list to a message.
      if (peek_at_next_mailbox_element() == nullptr && mailbox_.try_block())
        return awaiting_message;
      if (queue.empty() || !is_posted(*queue.peek())
          || queue.total_task_size() != mailbox_.queue().total_task_size())
        break;
      handle(queue.take_front());
      if (!has_behavior() && finalize())
        return done;
    }
    return scheduled_actor::resume(unit, max_messages);
  }

  /// A broker of CAF keeps its mailbox open when it ends, and requests wait
  /// there until they time out. This one closes it like other actors, so that
  /// later requests fail at once.
  bool cleanup(error&& reason, execution_unit* host) override {
    close_all();
    return scheduled_actor::cleanup(std::move(reason), host);
  }

private:
  struct no_answer final : caf::detail::invoke_result_visitor {
    void operator()() override {
    }

    void operator()(error&) override {
    }

    void operator()(caf::message&) override {
    }

    void operator()(const none_t&) override {
    }
  };

  /// Returns whether the actor takes all messages in order, and has neither a timeout
  /// nor streams.
  bool is_plain() {
    return has_behavior() && awaited_responses_.empty()
           && get_normal_queue().cache().empty() && !getf(has_timeout_flag)
           && stream_managers_.empty();
  }

  /// Returns whether a message expects no answer, and is none of CAF's own.
  static bool is_posted(const mailbox_element& x) {
    return !x.sender && x.mid.is_async() && x.stages.empty()
           && x.content().type_token()
                == add_to_type_token(make_type_token<>(), 0);
  }

  void handle(mailbox_element_ptr msg) {
    current_element_ = msg.get();
    try {
      no_answer nobody;
      auto result = bhvr_stack_.back()(nobody, msg->content());
      if (result == match_case::skip)
        push_to_cache(std::move(msg));
      else if (result == match_case::no_match)
        consume(std::move(msg));
    } catch (...) {
      auto thrown = std::current_exception();
      quit(exception_handler_(this, thrown));
    }
    bhvr_stack_.cleanup();
  }

  /// The event loop; its turn as soon as the actor has started there.
  std::atomic<execution_unit*> runs_in_;
};

} // namespace caf::raft::detail
