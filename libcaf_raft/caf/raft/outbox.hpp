#pragma once

// Commands from one group to another (docs/library/messages.md).

#include "caf/raft/outbox_port.hpp"
#include "caf/raft/typed_machine.hpp"

namespace caf::raft::in_machine {

/// The command that a sender gets for a message that cannot be delivered.
template <class Message>
struct undelivered {
  using is_notice = void;
  using sent_message = Message;

  group_address to{};
  Message message{};
  delivery_failure reason{};
};

/// The command that a sender gets when the message of `outbox::ask` was applied.
/// @tparam Answer The result of the receiver's `apply`.
template <class Message, class Answer>
struct answered {
  using is_notice = void;
  using sent_message = Message;

  group_address by{};
  Message message{};
  /// Empty if it is above `max_message_answer_bytes`, or the receiver has lost it.
  std::optional<Answer> answer{};
};

/// Sends commands to other groups, each exactly once and in order. It is a public member of
/// a state machine, with the name `outbox`:
///
///     struct branch {
///       using commands = list<transfer, credit, in_machine::undelivered<credit>>;
///
///       bool apply(index_t, const transfer& x) {
///         outbox.send(x.branch, credit{x.account, x.amount});
///         ...
///       }
///
///       in_machine::outbox<branch> outbox;
///     };
///
/// The library stores the messages, so the machine's snapshots need nothing for them.
/// @tparam Machine The class that has this member.
template <class Machine>
class outbox : public detail::outbox_link {
public:
  /// Sends a command. Call it only in `apply` and `upgrade`.
  /// @tparam Receiver The state machine of that group.
  template <class Receiver = Machine, class Message>
  void send(const group_address& to, const Message& message) {
    port().send(to, encode<Receiver>(message));
  }

  /// As `send`, and the machine later gets the answer as an `answered`.
  template <class Receiver = Machine, class Message>
  void ask(const group_address& to, const Message& message) {
    using answer = answered<Message, detail::command_answer<Receiver, Message>>;
    static_assert(Machine::commands::template has<answer>,
                  "a machine that asks needs the command "
                  "caf::raft::in_machine::answered<Message, Answer>, with the "
                  "type that the receiver's apply returns");
    auto x = encode<Receiver>(message);
    x.on_answer = place_of<answer>();
    port().send(to, std::move(x));
  }

  /// Returns how many messages this receiver has yet to acknowledge.
  size_t backlog(const group_address& to) const {
    return port().backlog(to);
  }

  /// Returns whether a further message would come back with `backlog_full`.
  bool is_full(const group_address& to) const {
    return port().is_full(to);
  }

  template <class Archive>
  friend void fields(Archive&, outbox&) {
    // nop
  }

private:
  template <class Command>
  static uint8_t place_of() {
    return static_cast<uint8_t>(Machine::commands::template place<Command>());
  }

  template <class Receiver, class Message>
  static outgoing_message encode(const Message& message) {
    static_assert(detail::has_outbox<Machine>,
                  "these messages would never be sent: the outbox must be a "
                  "public member of the state machine with the name outbox");
    static_assert(Machine::commands::template has<undelivered<Message>>,
                  "a machine that sends a message needs the command "
                  "caf::raft::in_machine::undelivered<Message>");
    outgoing_message result{typed_machine<Receiver>::encode_command(message),
                            place_of<undelivered<Message>>()};
    if constexpr (!std::is_same_v<Receiver, Machine>)
      result.types.text = types_of<Receiver>();
    return result;
  }

  template <class Receiver>
  static std::shared_ptr<const std::string> types_of() {
    static const auto result = std::make_shared<const std::string>(
      typed_machine<Receiver>::describe_requests());
    return result;
  }
};

} // namespace caf::raft::in_machine

namespace caf::raft {

namespace detail {

/// @returns Whether the bytes are a notice about such a message.
template <class Message>
bool decode_notice_of(bytes_view from, in_machine::notice& x, Message& to) {
  return in_machine::decode_notice(from, x) && !x.command.empty()
         && codec<Message>::decode(bytes_view{x.command}.subspan(1), to);
}

} // namespace detail

// The library makes these commands without knowing their types, so both are a `notice`.

template <class Message>
struct codec<in_machine::undelivered<Message>> {
  static bytes encode(const in_machine::undelivered<Message>& x) {
    auto command = detail::with_prefix(0, codec<Message>::encode(x.message));
    return in_machine::encode_notice({x.to, command, std::nullopt, x.reason});
  }

  static bool decode(bytes_view from, in_machine::undelivered<Message>& x) {
    in_machine::notice found;
    if (!detail::decode_notice_of(from, found, x.message))
      return false;
    x.to = std::move(found.receiver);
    x.reason = found.reason;
    return true;
  }
};

template <class Message, class Answer>
struct codec<in_machine::answered<Message, Answer>> {
  static bytes encode(const in_machine::answered<Message, Answer>& x) {
    in_machine::notice result{
      x.by, detail::with_prefix(0, codec<Message>::encode(x.message))};
    if (x.answer)
      result.answer = codec<Answer>::encode(*x.answer);
    return in_machine::encode_notice(result);
  }

  static bool decode(bytes_view from,
                     in_machine::answered<Message, Answer>& x) {
    in_machine::notice found;
    if (!detail::decode_notice_of(from, found, x.message))
      return false;
    x.by = std::move(found.receiver);
    // The answer of another program must not stop this group.
    if (!found.answer || !detail::is_decoded([&] {
          return detail::read_answer(*found.answer, x.answer.emplace());
        }))
      x.answer.reset();
    return true;
  }
};

} // namespace caf::raft
