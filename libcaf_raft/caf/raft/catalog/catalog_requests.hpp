#pragma once

#include "caf/raft/catalog/catalog_messages.hpp"
#include "caf/raft/core/messages.hpp"
#include "caf/raft/handle/group_front.hpp"
#include "caf/raft/task.hpp"

namespace caf::raft::in_catalog {

using in_actor::task;

/// The answer to the request that an actor is handling. If the actor ends first, the client
/// gets an error; CAF 0.17 would leave it waiting.
class pending_answer {
public:
  explicit pending_answer(scheduled_actor* self)
    : promise_(self->make_response_promise()) {
    // nop
  }

  pending_answer(const pending_answer&) = delete;
  pending_answer& operator=(const pending_answer&) = delete;

  ~pending_answer() {
    refuse({errc::outcome_unknown, "the catalog has ended in this process"});
  }

  template <class T>
  // NOLINTNEXTLINE(performance-unnecessary-value-param): most types are moved
  void give(result_of<T> x) {
    if (!x)
      refuse(x.error());
    else if constexpr (std::is_same_v<T, done>)
      deliver({});
    else if constexpr (std::is_same_v<T, caf::message>)
      deliver(std::move(*x));
    else
      deliver(detail::message_with(std::move(*x)));
  }

  void refuse(const failure& why);

private:
  void deliver(caf::message x);

  std::optional<response_promise> promise_;
};

/// Answers the present request with the result of a task.
template <class T>
task<> answer_with(scheduled_actor* self, task<result_of<T>> work) {
  pending_answer answer{self};
  auto result = co_await work;
  answer.give(std::move(result));
}

/// The requests that only need the catalog's own group, at a node or elsewhere.
class catalog_requests {
public:
  static constexpr bool is_shared = true;

  /// @param members `options::members`, for a table of version 1.
  catalog_requests(scheduled_actor* owner, group_of<table> group,
                   size_t members)
    : self(owner),
      own(std::move(group)),
      members_(members) {
    detail::ignore_returned_errors(self);
    // It ends with its node or its `remote_catalog`, not at the exit message of a client.
    // Only `exit_reason::kill` gets past this.
    self->set_exit_handler([](scheduled_actor*, exit_msg&) {});
  }

  void on(const create& x);
  void on(const change& x);
  void on(const move_group& x);
  void on(const mend_group& x);
  void on(const retire_node& x);
  void on(const drop_versions& x);

  template <core::one_of<list, get_members, get_state, get_overview> T>
  void on(const T& x) {
    self->make_response_promise().delegate(own, x);
  }

  /// Commits a command that returns a `verdict`.
  template <class Command>
  task<result_of<group_info>> commit(const Command& x) {
    return commit_message(detail::message_with(x));
  }

  scheduled_actor* self;
  /// The handle of `own_group`.
  group_of<table> own;

private:
  task<result_of<group_info>> commit_message(caf::message command);
  task<result_of<group_info>> create_unless_listed(create x);
  task<result_of<group_info>> retire(retire_node x);
  task<result_of<configuration>> change_nodes(change x);
  task<> confirm(task<result_of<group_info>> work);

  size_t members_;
};

} // namespace caf::raft::in_catalog
