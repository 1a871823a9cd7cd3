#pragma once

#include "caf/raft/actor.hpp"
#include "caf/raft/client.hpp"
#include "caf/raft/compat/machine_messages.hpp"
#include "caf/raft/compat/read_words.hpp"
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
  if (auto ok = detail::may_wait(group.home_system(), "ask", group.id()); !ok)
    return ok.error();
  result_of<answer> result{failure{}};
  if constexpr (detail::registration_of<Ts...>::is_complete) {
    auto fail = [&](const caf::error& why) { result = failure_of(why); };
    scoped_actor self{group.home_system()};
    auto response = detail::request_from(self, group, request...);
    if constexpr (std::is_same_v<answer, done>)
      std::move(response).receive([&] { result = done{}; }, fail);
    else if constexpr ((std::is_base_of_v<read_as::mode, Ts> || ...)
                       && sizeof...(Ts) == 2)
      std::move(response).receive(
        [&](decltype(answer::value)& x, const read_as::stamp& stamp) {
          result = answer{std::move(x), stamp};
        },
        fail);
    else
      std::move(response).receive([&](answer& x) { result = std::move(x); },
                                  fail);
  }
  return result;
}

/// Translates between the types of a state machine and the messages of the
/// group's member. Each `group_of` has its own.
template <class Machine>
class group_state {
public:
  using handle = group_of<Machine>;
  static constexpr const char* name = "raft.group";

  group_state(scheduled_actor* self, group_actor member,
              detail::session_options options = {})
    : self_(self),
      member_(std::move(member)),
      session_options_(options) {
    // nop
  }

  typename handle::behavior_type make_behavior() {
    return behavior(typename machine::commands{}, typename machine::queries{});
  }

private:
  using machine = typed_machine<Machine>;

  static constexpr timespan time_to_leave = std::chrono::seconds(8);

  /// Answers a client from the reply of the member.
  template <class Reply>
  using delivery = void (*)(response_promise&, Reply&);

  using any_delivery = std::variant<delivery<outcome>, delivery<status_report>,
                                    delivery<members_changed>>;

  /// A request that waits for the reply of the member.
  struct pending {
    response_promise promise;
    any_delivery deliver;
  };

  template <class... Cs, class... Qs>
  typename handle::behavior_type behavior(list<Cs...>, list<Qs...>) {
    return {
      [this](const Cs& x) { return command(x, std::nullopt); }...,
      [this](as_client::once how, const Cs& x) { return command(x, how); }...,
      [this](const Qs& x) { return query({}, x); }...,
      [this](local, const Qs& x) { return query(read_as::local{}, x); }...,
      [this](const read_as::mode& mode, const Qs& x) {
        return query<read_as::stamp>(mode, x);
      }...,
      [this](as_client::get_seen_index) { return seen_.value; },
      [this](const as_client::open_session& x) {
        return in_session<as_client::session_id>(
          x, &deliver_index<as_client::session_id>);
      },
      [this](as_client::close_session x) {
        return in_session<void>(x, &confirm);
      },
      [this](as_client::fate_of x) {
        return in_session<as_client::fate>(x, &deliver_answer<as_client::fate>);
      },
      [this](detail::sessions_due x) { sessions().on(x); },
      [this](is_leader) {
        return ask<bool>(ask_is_leader{}, [](auto& to, outcome& x) {
          to.deliver(!x.answer.empty() && x.answer[0] != std::byte{0});
        });
      },
      [this](get_state) {
        auto deliver = [](auto& to, status_report& x) { to.deliver(x.value); };
        return ask<status>(get_status{.connections = true}, deliver);
      },
      [this](transfer_to x) {
        return ask<void>(transfer_leadership{.to = x.member}, &confirm);
      },
      [this](get_members) {
        return ask<configuration>(get_status{}, [](auto& to, status_report& x) {
          auto& known = x.value.members.value;
          to.deliver(known ? *known : configuration{});
        });
      },
      [this](const change& what) {
        return ask<configuration>(change_members{.what = what},
                                  [](auto& to, members_changed& x) {
                                    to.deliver(x.members);
                                  });
      },
      [this](const subscribe& x) { post(self_, member_, x); },
      [this](make_snapshot) {
        return ask<uint64_t>(request_snapshot{}, &deliver_index<uint64_t>);
      },
      [this](leave) { return end(); },
      [this](const confirm_leadership& x) { post(self_, member_, x); },
      [this](const subscribe_applied& x) { post(self_, member_, x); },
      [this](submit& x) { forward(x); },
      [this](const get_status& x) { post(self_, member_, x); },
      [this](outcome& x) {
        if (!sessions_ || !sessions_->take(x))
          finish(x);
      },
      [this](status_report& x) { finish(x); },
      [this](members_changed& x) { finish(x); },
      [this](stopped) { on_stopped(); },
    };
  }

  /// Returns the id for a request whose reply answers the present client.
  request_id id_for(any_delivery deliver) {
    open_.emplace(++last_, pending{self_->make_response_promise(), deliver});
    return last_;
  }

  /// Sends a request to the member, with our id and our handle.
  /// @param deliver Gives the client these `Answers`.
  template <class... Answers, class Request>
  caf::result<Answers...> ask(Request request, any_delivery deliver) {
    request.id = id_for(deliver);
    request.reply_to = actor_cast<handle>(self_);
    post(self_, member_, std::move(request));
    return delegated<Answers...>{};
  }

  template <class Reply>
  void finish(Reply& x) {
    as_client::operation_id operation;
    if constexpr (std::is_same_v<Reply, outcome>) {
      operation = x.operation;
      if (x.code == errc::none)
        seen_ = std::max(seen_, x.entry.index);
    }
    auto i = open_.find(x.id);
    if (i == open_.end()
        || !std::holds_alternative<delivery<Reply>>(i->second.deliver))
      return;
    auto found = std::move(i->second);
    open_.erase(i);
    if constexpr (requires { x.code; })
      if (x.code != errc::none)
        return found.promise.deliver(
          make_group_error(x.code, x.text, operation));
    std::get<delivery<Reply>>(found.deliver)(found.promise, x);
  }

  detail::session_client& sessions() {
    if (!sessions_)
      sessions_ = detail::session_client::make(
        {self_, member_, session_options_, &last_,
         [this](outcome& x) { finish(x); }});
    return *sessions_;
  }

  template <class Answer, class Request>
  caf::result<Answer> in_session(const Request& x, delivery<outcome> deliver) {
    sessions().request(id_for(deliver), x);
    return delegated<Answer>{};
  }

  /// Forwards a request in bytes. Those of other processes may come from
  /// another version of the state machine.
  void forward(submit& x) {
    if (auto inside = detail::command_in(x);
        !inside || machine::can_decode_command(*inside))
      return post(self_, member_, std::move(x));
    auto text = "this member does not know the command; nothing was done";
    post(self_, x.reply_to,
         outcome{.id = x.id, .code = errc::invalid_argument, .text = text});
  }

  static void confirm(response_promise& promise, outcome&) {
    promise.deliver(unit);
  }

  template <class Number>
  static void deliver_index(response_promise& promise, outcome& x) {
    promise.deliver(Number{x.entry.index.value});
  }

  template <class Answer, class... Stamp>
  static void deliver_answer(response_promise& promise, outcome& x) {
    Answer value{};
    if (!detail::is_decoded(
          [&] { return codec<Answer>::decode(x.answer, value); }))
      promise.deliver(
        make_group_error(errc::invalid_argument,
                         "the answer of the state machine cannot be decoded"));
    else if constexpr (detail::registration_of<Answer>::is_complete)
      promise.deliver(std::move(value), Stamp{x.stamp}...);
  }

  template <class Command,
            class Answer = typename machine::template applied_type<Command>>
  caf::result<Answer>
  command(const Command& x, std::optional<as_client::once> how) {
    submit request{.payload = machine::encode_command(x)};
    if (!machine::can_decode_command(request.payload))
      return make_group_error(errc::invalid_argument,
                              "the command was not sent: its codec cannot "
                              "decode what it encodes");
    if (!how && !session_options_.covers_all_commands)
      return ask<Answer>(std::move(request), &deliver_answer<Answer>);
    sessions().command(id_for(&deliver_answer<Answer>), how,
                       std::move(request.payload));
    return delegated<Answer>{};
  }

  /// @tparam Stamp Nothing, or `read_as::stamp` if that follows the answer.
  template <class... Stamp, class Query>
  auto query(const read_as::mode& mode, const Query& x) {
    using answer = typename machine::template answer_type<Query>;
    submit request{.kind = request_kind::query,
                   .payload = machine::encode_query(x),
                   .mode = mode};
    if (mode.kind == read_as::kind::local)
      request.kind = request_kind::local_query;
    return ask<answer, Stamp...>(std::move(request),
                                 &deliver_answer<answer, Stamp...>);
  }

  caf::result<void> end() {
    leaving_.push_back(self_->make_response_promise());
    if (sessions_)
      sessions_->leave();
    post(self_, member_, stop_group{time_to_leave, actor_cast<handle>(self_)});
    return delegated<void>{};
  }

  /// The member's answers have all arrived before this message. The remaining
  /// requests did not reach it.
  void on_stopped() {
    if (sessions_)
      sessions_->stop();
    for (auto& x : leaving_)
      x.deliver(unit);
    auto reason = make_group_error(
      errc::rejected, "the group has ended on this node; nothing was done");
    for (auto& [id, x] : open_)
      x.promise.deliver(reason);
    self_->quit();
  }

  scheduled_actor* self_;
  group_actor member_;
  request_id last_;
  index_t seen_;
  std::map<request_id, pending> open_;
  std::vector<response_promise> leaving_;
  detail::session_options session_options_;
  /// Null until a request needs it.
  std::unique_ptr<detail::session_client> sessions_;
};

/// Gives a member whose requests are bytes a typed handle, too.
/// `node::spawn_group<Machine>` returns it; a simulation has it for the actors
/// of an application (`cluster_settings::application`).
/// @param member Its state machine must be a `typed_machine<Machine>`.
/// @returns A handle that ends together with the member.
template <class Machine>
group_of<Machine>
typed_group(const group_actor& member, detail::session_options options = {}) {
  auto& sys = member.home_system();
  auto result = spawn_at<group_state<Machine>>(sys, io_thread_if_any(sys),
                                               member, options);
  // Arrives after the last answers of the member, however late it ends.
  member->attach_functor([front = actor_cast<stop_listener>(result)] {
    post_from_outside(front, stopped{});
  });
  return result;
}

} // namespace caf::raft
