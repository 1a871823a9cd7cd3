#pragma once

#include "caf/raft/actor.hpp"
#include "caf/raft/client.hpp"
#include "caf/raft/compat/machine_messages.hpp"
#include "caf/raft/compat/read_words.hpp"
#include "caf/raft/handle/group_front.hpp"
#include "caf/raft/session_client.hpp"
#include "caf/raft/typed_machine.hpp"

#include <algorithm>
#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

// The handle of a replicated group: a typed actor with a message for each
// command and query of the state machine, and further ones for status, members,
// leadership and snapshots. Works at any member.

namespace caf::raft {

/// Returns the code of an error from a group's handle, or `errc::none` if the
/// error is not ours, such as the timeout of a CAF request. A write whose
/// request timed out may still happen: give requests more time than
/// `settings::request_timeout`. CAF's error for a handle whose group has ended
/// (`request_receiver_down`) becomes `rejected`.
errc code_of(const caf::error& err);

/// Returns the code of such an error with its text. CAF's timeout of a request
/// becomes `outcome_unknown`.
failure failure_of(const caf::error& err);

/// Converts one of our codes to an error of CAF. No other function does.
/// @param operation The id under which a command may have been applied.
caf::error make_group_error(errc code, const std::string& text,
                            as_client::operation_id operation = {});

/// For applications of the first release, which had this name for it.
inline caf::error make_door_error(errc code, const std::string& text) {
  return make_group_error(code, text);
}

namespace detail {

template <class Machine, class Commands, class Queries>
struct group_interface;

template <class Machine, class... Cs, class... Qs>
struct group_interface<Machine, list<Cs...>, list<Qs...>> {
  using machine = typed_machine<Machine>;

  using type = handle<
    caf::result<typename machine::template applied_type<Cs>>(Cs)...,
    caf::result<typename machine::template applied_type<Cs>>(as_client::once,
                                                             Cs)...,
    caf::result<typename machine::template answer_type<Qs>>(Qs)...,
    caf::result<typename machine::template answer_type<Qs>>(local, Qs)...,
    caf::result<as_client::session_id>(as_client::open_session),
    caf::result<void>(as_client::close_session),
    caf::result<as_client::fate>(as_client::fate_of),
    caf::result<void>(sessions_due),
    caf::result<typename machine::template answer_type<Qs>, read_as::stamp>(
      read_as::mode, Qs)...,
    caf::result<uint64_t>(as_client::get_seen_index),
    caf::result<bool>(is_leader), caf::result<status>(get_state),
    caf::result<void>(transfer_to), caf::result<configuration>(get_members),
    caf::result<configuration>(change), caf::result<void>(subscribe),
    caf::result<uint64_t>(make_snapshot), caf::result<void>(leave),
    caf::result<void>(confirm_leadership), caf::result<void>(subscribe_applied),
    caf::result<void>(submit), caf::result<void>(get_status),
    caf::result<void>(outcome), caf::result<void>(status_report),
    caf::result<void>(members_changed), caf::result<void>(stopped)>;
};

} // namespace detail

/// The handle of a group that replicates `Machine`.
template <class Machine>
using group_of = typename detail::group_interface<
  Machine, typename typed_machine<Machine>::commands,
  typename typed_machine<Machine>::queries>::type;

/// Calls `fun` with an applied command in its own type, which is one of
/// `Machine::commands`.
/// @returns Whether this version of the state machine knows the command.
template <class Machine, class F>
bool visit_command(const applied_command& x, F fun) {
  return typed_machine<Machine>::visit_command(x.entry.payload(),
                                               std::move(fun));
}

namespace detail {

/// The types that CAF_RAFT_REGISTER registers. `in_catalog::open` returns a handle.
template <class... Machines>
using registered_messages
  = joined<machine_messages<Machines...>, list<group_of<Machines>...>>;

/// The words of `read_as` are sent as a `read_as::mode`.
template <class T>
using sent_as
  = std::conditional_t<std::is_base_of_v<read_as::mode, T>, read_as::mode, T>;

/// A typed actor that answers these messages.
template <class Handle, class... Ts>
concept answers = requires {
  requires !std::is_same_v<typename Handle::signatures, none_t>;
  requires response_type<typename Handle::signatures, sent_as<Ts>...>::valid;
};

done answer_in(delegated<void>);

template <class T>
T answer_in(delegated<T>);

template <class T>
read_as::stamped_answer<T> answer_in(delegated<T, read_as::stamp>);

template <class Handle, class... Ts>
using answer_to = decltype(detail::answer_in(
  typename response_type<typename Handle::signatures,
                         sent_as<Ts>...>::delegated_type{}));

/// Set if a node depends on this thread, which is therefore not to wait for a
/// node or a group.
extern constinit thread_local bool is_node_thread;

/// Keeps the application from waiting on this thread until the end of a scope.
struct node_thread_scope {
  ~node_thread_scope() {
    is_node_thread = before;
  }

  bool before = std::exchange(is_node_thread, true);
};

using handle_id = std::atomic<actor_id>;

/// Notes that this thread runs the state machine behind a handle, and nothing
/// else. It may wait for other groups.
void note_machine_thread(std::shared_ptr<const handle_id> handle);

inline constexpr actor_id all_groups = ~actor_id{0};

/// Fails if a function that waits for the actors of `sys` was called where they
/// cannot run meanwhile, or where it would stall a node.
/// @param function Its name, for the text of the error.
/// @param awaited  The handle whose state machine it waits for, if any.
result_of<done> may_wait(actor_system& sys, std::string_view function,
                         actor_id awaited = 0);

/// The part of `ask` that is the same for all requests.
result_of<done> ask_actor(const actor& to, caf::message request,
                          caf::message& answer);

/// Spawns a `group_front` that ends together with the member.
actor spawn_front(const group_actor& member, const session_options& options,
                  const machine_requests& requests);

} // namespace detail

/// Sends a request to a group and waits for the answer:
///
///     int64_t sum = *ask(group, add{5});
///
/// Blocks the thread until the group answers, which takes little longer than
/// `settings::request_timeout` at most. So it is for `main` and for threads of
/// your own: actors use `request`. It is `rejected` at once on the I/O thread,
/// in the group's state machine, in the `log` function and in the simulation.
/// @param request A message that the handle takes, such as `add{5}`; or a query
///                after `local` or after a word of `read_as`. The latter returns
///                a `stamped_answer`.
/// @returns The answer, or why there is none.
template <class Handle, class... Ts>
requires detail::answers<Handle, Ts...>
  result_of<detail::answer_to<Handle, Ts...>>
  ask(const Handle& group, const Ts&... request) {
  using answer = detail::answer_to<Handle, Ts...>;
  if constexpr (!detail::registration_of<Ts...>::is_complete) {
    return failure{};
  } else {
    caf::message reply;
    if (auto ok = detail::ask_actor(actor_cast<actor>(group),
                                    detail::message_with(request...), reply);
        !ok)
      return ok.error();
    if constexpr (std::is_same_v<answer, done>) {
      return done{};
    } else if constexpr ((std::is_base_of_v<read_as::mode, Ts> || ...)
                         && sizeof...(Ts) == 2) {
      using value = decltype(answer::value);
      if (reply.size() == 2 && reply.match_element<value>(0)
          && reply.match_element<read_as::stamp>(1))
        return answer{std::move(reply.get_mutable_as<value>(0)),
                      reply.get_as<read_as::stamp>(1)};
    } else if (reply.size() == 1 && reply.match_element<answer>(0)) {
      return std::move(reply.get_mutable_as<answer>(0));
    }
    return failure_of(sec::unexpected_response);
  }
}

/// The state of the actor behind a `group_of<Machine>`.
template <class Machine>
class group_state {
public:
  using handle = group_of<Machine>;
  static constexpr const char* name = "raft.group";
  static constexpr bool is_shared = true;

  group_state(scheduled_actor* self, group_actor member,
              detail::session_options options = {})
    : front_(detail::group_front::make(self, std::move(member), options,
                                       detail::requests_of<Machine>())) {
    // nop
  }

  behavior make_behavior() {
    return front_->make_behavior();
  }

private:
  std::unique_ptr<detail::group_front> front_;
};

/// Gives a member whose requests are bytes a typed handle, too.
/// `node::spawn_group<Machine>` returns it; a simulation has it for the actors
/// of an application (`cluster_settings::application`).
/// @param member Its state machine must be a `typed_machine<Machine>`.
/// @returns A handle that ends together with the member.
template <class Machine>
group_of<Machine>
typed_group(const group_actor& member, detail::session_options options = {}) {
  return actor_cast<group_of<Machine>>(
    detail::spawn_front(member, options, detail::requests_of<Machine>()));
}

} // namespace caf::raft
