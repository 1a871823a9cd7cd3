#pragma once

// The actor behind a typed handle (group.hpp). It is the same for all state
// machines: an application only compiles a table of its commands and queries.

#include "caf/raft/actor.hpp"
#include "caf/raft/client.hpp"
#include "caf/raft/compat/message_types.hpp"
#include "caf/raft/session_client.hpp"
#include "caf/raft/typed_machine.hpp"

#include <array>
#include <memory>
#include <span>

namespace caf::raft::detail {

/// A command or a query of a state machine.
struct request_type {
  value_tag tag;
  bytes (*encode)(const void* request);
  /// Returns the message for the client; an empty one if the answer is malformed.
  /// The stamp follows the answer unless it is null. May throw.
  caf::message (*decode)(bytes_view answer, const read_as::stamp* stamp);
};

struct machine_requests {
  std::span<const request_type> commands;
  std::span<const request_type> queries;
  bool (*can_decode_command)(bytes_view);
};

/// For an actor that answers applications. If one of these has no handler for the answer to
/// its `send`, CAF returns an error, which would end that actor for all its clients.
void ignore_returned_errors(scheduled_actor* self);

/// Translates between the types of a state machine and the messages of the
/// group's member.
class group_front {
public:
  static std::unique_ptr<group_front>
  make(scheduled_actor* self, group_actor member,
       const session_options& options, const machine_requests& requests);

  virtual ~group_front() = default;

  virtual behavior make_behavior() = 0;
};

template <class Machine, class Command>
bytes encode_any_command(const void* x) {
  return typed_machine<Machine>::encode_command(
    *static_cast<const Command*>(x));
}

template <class Machine, class Query>
bytes encode_any_query(const void* x) {
  return typed_machine<Machine>::encode_query(*static_cast<const Query*>(x));
}

template <class Answer>
caf::message decode_answer(bytes_view from, const read_as::stamp* stamp) {
  Answer value{};
  if (!detail::read_answer(from, value))
    return {};
  return stamp ? detail::message_with(std::move(value), *stamp)
               : detail::message_with(std::move(value));
}

template <class Machine, class... Cs, class... Qs>
machine_requests requests_in(list<Cs...>, list<Qs...>) {
  using machine = typed_machine<Machine>;
  if constexpr (registration_of<
                  Cs..., Qs..., typename machine::template applied_type<Cs>...,
                  typename machine::template answer_type<Qs>...>::is_complete) {
    static constexpr std::array<request_type, sizeof...(Cs)> commands{
      request_type{
        tag_of<Cs>, &encode_any_command<Machine, Cs>,
        &decode_answer<typename machine::template applied_type<Cs>>}...};
    static constexpr std::array<request_type, sizeof...(Qs)> queries{
      request_type{
        tag_of<Qs>, &encode_any_query<Machine, Qs>,
        &decode_answer<typename machine::template answer_type<Qs>>}...};
    return {commands, queries, &machine::can_decode_command};
  } else {
    return {};
  }
}

template <class Machine>
machine_requests requests_of() {
  return detail::requests_in<Machine>(
    typename typed_machine<Machine>::commands{},
    typename typed_machine<Machine>::queries{});
}

} // namespace caf::raft::detail
