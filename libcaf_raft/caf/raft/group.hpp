#pragma once

#include "caf/raft/actor.hpp"
#include "caf/raft/client.hpp"
#include "caf/raft/compat/machine_messages.hpp"
#include "caf/raft/typed_machine.hpp"

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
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
caf::error make_group_error(errc code, const std::string& text);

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
    caf::result<typename machine::template answer_type<Qs>>(Qs)...,
    caf::result<typename machine::template answer_type<Qs>>(local, Qs)...,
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

/// Whether a typed actor answers these messages.
template <class Handle, class... Ts>
concept answers = requires {
  requires !std::is_same_v<typename Handle::signatures, none_t>;
  requires response_type<typename Handle::signatures, Ts...>::valid;
};

template <class T>
struct answer_in;

template <class T>
struct answer_in<delegated<T>> {
  using type = T;
};

template <>
struct answer_in<delegated<void>> {
  using type = done;
};

template <class Handle, class... Ts>
using answer_to =
  typename answer_in<typename response_type<typename Handle::signatures,
                                            Ts...>::delegated_type>::type;

/// Whether a node depends on this thread, which is therefore not to wait for a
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
/// @param request A message that the handle takes, such as `add{5}`; or `local`
///                and a query.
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

  group_state(scheduled_actor* self, group_actor member)
    : self_(self),
      member_(std::move(member)) {
    // nop
  }

  typename handle::behavior_type make_behavior() {
    return behavior(typename machine::commands{}, typename machine::queries{});
  }

private:
  using machine = typed_machine<Machine>;

  /// A request that waits for its outcome.
  struct pending {
    response_promise promise;
    void (*deliver)(response_promise&, outcome&);
  };

  template <class... Cs, class... Qs>
  typename handle::behavior_type behavior(list<Cs...>, list<Qs...>) {
    return {
      [this](const Cs& x) { return command(x); }...,
      [this](const Qs& x) {
        using answer = typename machine::template answer_type<Qs>;
        return ask<answer>(request_kind::query, machine::encode_query(x));
      }...,
      [this](local, const Qs& x) {
        using answer = typename machine::template answer_type<Qs>;
        return ask<answer>(request_kind::local_query, machine::encode_query(x));
      }...,
      [this](is_leader) { return ask_leader(); },
      [this](get_state) { return ask_state(); },
      [this](transfer_to x) { return transfer(x); },
      [this](get_members) { return ask_members(); },
      [this](const change& x) { return change_them(x); },
      [this](const subscribe& x) { post(self_, member_, x); },
      [this](make_snapshot) { return snapshot(); },
      [this](leave) { return end(); },
      [this](const confirm_leadership& x) { post(self_, member_, x); },
      [this](const subscribe_applied& x) { post(self_, member_, x); },
      [this](submit& x) { forward(x); },
      [this](const get_status& x) { post(self_, member_, x); },
      [this](outcome& x) { on(x); },
      [this](const status_report& x) { on(x); },
      [this](const members_changed& x) { on(x); },
      [this](stopped) { on_stopped(); },
    };
  }

  /// Forwards a request in bytes. Those of other processes may come from
  /// another version of the state machine.
  void forward(submit& x) {
    if (x.kind != request_kind::command
        || machine::can_decode_command(x.payload))
      return post(self_, member_, std::move(x));
    outcome refusal;
    refusal.id = x.id;
    refusal.code = errc::invalid_argument;
    refusal.text = "this member does not know the command; nothing was done";
    post(self_, x.reply_to, std::move(refusal));
  }

  template <class Answer>
  static void deliver_answer(response_promise& promise, outcome& x) {
    Answer value{};
    if (!detail::is_decoded(
          [&] { return codec<Answer>::decode(x.answer, value); }))
      promise.deliver(
        make_group_error(errc::invalid_argument,
                         "the answer of the state machine cannot be decoded"));
    else if constexpr (detail::registration_of<Answer>::is_complete)
      promise.deliver(std::move(value));
  }

  template <class Command>
  caf::result<typename machine::template applied_type<Command>>
  command(const Command& x) {
    auto payload = machine::encode_command(x);
    if (!machine::can_decode_command(payload))
      return make_group_error(
        errc::invalid_argument,
        "the command was not sent: its codec cannot decode "
        "what it encodes");
    return ask<typename machine::template applied_type<Command>>(
      request_kind::command, std::move(payload));
  }

  template <class Answer>
  caf::result<Answer> ask(request_kind kind, bytes payload) {
    auto promise = self_->make_response_promise();
    auto id = ++last_;
    open_.emplace(id, pending{promise, &deliver_answer<Answer>});
    post(self_, member_, submit{id, kind, std::move(payload), {}, me()});
    return delegated<Answer>{};
  }

  caf::result<bool> ask_leader() {
    auto promise = self_->make_response_promise();
    auto id = ++last_;
    open_.emplace(id, pending{promise, [](response_promise& to, outcome& x) {
                                to.deliver(!x.answer.empty()
                                           && x.answer[0] != std::byte{0});
                              }});
    post(self_, member_, raft::ask_is_leader{id, {}, me()});
    return delegated<bool>{};
  }

  caf::result<status> ask_state() {
    auto promise = self_->make_response_promise();
    auto id = ++last_;
    states_.emplace(id, promise);
    post(self_, member_, get_status{id, me(), true});
    return delegated<status>{};
  }

  caf::result<void> transfer(transfer_to x) {
    auto promise = self_->make_response_promise();
    auto id = ++last_;
    open_.emplace(id, pending{promise, [](response_promise& to, outcome&) {
                                to.deliver(unit);
                              }});
    post(self_, member_, transfer_leadership{id, x.member, {}, me()});
    return delegated<void>{};
  }

  caf::result<uint64_t> snapshot() {
    auto promise = self_->make_response_promise();
    auto id = ++last_;
    open_.emplace(id, pending{promise, [](response_promise& to, outcome& x) {
                                to.deliver(x.entry.index.value);
                              }});
    post(self_, member_, request_snapshot{id, {}, me()});
    return delegated<uint64_t>{};
  }

  /// Returns the members as this member's log has them.
  caf::result<configuration> ask_members() {
    auto promise = self_->make_response_promise();
    auto id = ++last_;
    members_.emplace(id, promise);
    post(self_, member_, get_status{id, me()});
    return delegated<configuration>{};
  }

  /// Returns the new members when the change is committed.
  caf::result<configuration> change_them(const change& x) {
    auto promise = self_->make_response_promise();
    auto id = ++last_;
    members_.emplace(id, promise);
    post(self_, member_, change_members{id, x, false, {}, me()});
    return delegated<configuration>{};
  }

  caf::result<void> end() {
    leaving_.push_back(self_->make_response_promise());
    post(self_, member_, stop_group{std::chrono::seconds(8), me()});
    return delegated<void>{};
  }

  void on(outcome& x) {
    auto i = open_.find(x.id);
    if (i == open_.end())
      return;
    auto found = std::move(i->second);
    open_.erase(i);
    if (x.code == errc::none)
      found.deliver(found.promise, x);
    else
      found.promise.deliver(make_group_error(x.code, x.text));
  }

  void on(const members_changed& x) {
    auto i = members_.find(x.id);
    if (i == members_.end())
      return;
    if (x.code == errc::none)
      i->second.deliver(x.members);
    else
      i->second.deliver(make_group_error(x.code, x.text));
    members_.erase(i);
  }

  void on(const status_report& x) {
    if (auto i = members_.find(x.id); i != members_.end()) {
      auto& value = x.value.members.value;
      i->second.deliver(value ? *value : configuration{});
      members_.erase(i);
      return;
    }
    auto i = states_.find(x.id);
    if (i == states_.end())
      return;
    i->second.deliver(x.value);
    states_.erase(i);
  }

  /// The member's answers have all arrived before this message. The remaining
  /// requests did not reach it.
  void on_stopped() {
    for (auto& x : leaving_)
      x.deliver(unit);
    auto reason = make_group_error(
      errc::rejected, "the group has ended on this node; nothing was "
                      "done");
    for (auto& [id, x] : open_)
      x.promise.deliver(reason);
    for (auto* all : {&states_, &members_})
      for (auto& [id, x] : *all)
        x.deliver(reason);
    self_->quit();
  }

  handle me() const {
    return actor_cast<handle>(self_);
  }

  scheduled_actor* self_;
  group_actor member_;
  request_id last_;
  std::map<request_id, pending> open_;
  std::map<request_id, response_promise> states_;
  std::map<request_id, response_promise> members_;
  std::vector<response_promise> leaving_;
};

/// Gives a member whose requests are bytes a typed handle, too.
/// `node::spawn_group<Machine>` returns it; a simulation has it for the actors
/// of an application (`cluster_settings::application`).
/// @param member Its state machine must be a `typed_machine<Machine>`.
/// @returns A handle that ends together with the member.
template <class Machine>
group_of<Machine> typed_group(const group_actor& member) {
  auto& sys = member.home_system();
  // Only the simulation has no I/O thread.
  auto place = sys.has_middleman() ? placement::io_thread
                                   : placement::scheduled;
  auto result = spawn_at<group_state<Machine>>(sys, place, member);
  // Arrives after the last answers of the member, however late it ends.
  member->attach_functor([front = actor_cast<stop_listener>(result)] {
    post_from_outside(front, stopped{});
  });
  return result;
}

} // namespace caf::raft
