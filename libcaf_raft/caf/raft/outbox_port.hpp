#pragma once

// Messages between groups, as bytes. Typed machines use outbox.hpp instead.

#include "caf/raft/bytes.hpp"
#include "caf/raft/types.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace caf::raft::in_machine {

/// The receiver of a message: the name of a group in the catalog, or the id of another group.
struct group_address {
  group_address() = default;

  group_address(std::string in_catalog) : name(std::move(in_catalog)) {
    // nop
  }

  group_address(const char* in_catalog) : name(in_catalog) {
    // nop
  }

  group_address(group_id outside_of_catalog) : id(outside_of_catalog) {
    // nop
  }

  auto operator<=>(const group_address&) const = default;

  template <class Archive>
  friend void fields(Archive& ar, group_address& x) {
    ar(x.name, x.id);
  }

  std::string name;
  group_id id;
};

/// Returns the id, or the name in quotes and on one line.
std::string to_string(const group_address& x);

/// Why a message comes back to its sender. It will not be sent again.
enum class delivery_failure : uint8_t {
  /// The catalog has no group of this name. The message was not applied.
  no_such_group,
  /// The receiver was removed. It may have applied the message before that.
  removed,
  /// The message was not applied: the receiver has another state machine, the command is
  /// too large for it, or an operator has skipped it.
  refused,
  /// The message was not sent, since too many others wait for this receiver.
  backlog_full,
};

std::string_view to_string(delivery_failure x);

/// The backlog for one receiver is full at this many messages, or bytes of their commands.
/// Both decide what is sent, so they are part of the format of the log.
inline constexpr size_t max_backlog = 10'000;
inline constexpr size_t max_backlog_bytes = 16 << 20;

/// The largest answer that reaches the sender of a message.
inline constexpr size_t max_message_answer_bytes = 64 << 10;

/// Describes the requests of a receiver's state machine (`state_machine::describe_types`).
struct receiver_types {
  /// Null if the receiver has the state machine of the sender.
  std::shared_ptr<const std::string> text{};
};

/// A command for another group.
struct outgoing_message {
  bytes command{};
  /// The first byte of the sender's command for a failure. A `notice` follows it.
  uint8_t on_failure = 0;
  /// The same for the answer, if the sender wants it.
  std::optional<uint8_t> on_answer{};
  receiver_types types{};
};

/// Tells a sender what has become of a message.
struct notice {
  group_address receiver{};
  bytes command{};
  std::optional<bytes> answer{};
  delivery_failure reason{};
};

bytes encode_notice(const notice& x);

bool decode_notice(bytes_view from, notice& to);

/// The library's end of an outbox (`state_machine::attach_outbox`). All members of a group
/// get the same results from it at the same entry.
class outbox_port {
public:
  virtual ~outbox_port() = default;

  /// @throws std::logic_error outside of `apply` and `upgrade_state`.
  virtual void send(const group_address& to, outgoing_message x) = 0;

  /// Returns how many messages this receiver has yet to acknowledge.
  virtual size_t backlog(const group_address& to) const = 0;

  /// Returns whether a further message would come back with `backlog_full`.
  virtual bool is_full(const group_address& to) const = 0;
};

} // namespace caf::raft::in_machine

namespace caf::raft::detail {

/// The part of `in_machine::outbox` that is the same for all machines. The port belongs to
/// the object that the library runs, not to its state, so copying leaves it where it is.
class outbox_link {
public:
  outbox_link() = default;

  outbox_link(const outbox_link&) {
    // nop
  }

  // NOLINTNEXTLINE(bugprone-unhandled-self-assignment): it assigns nothing
  outbox_link& operator=(const outbox_link&) {
    return *this;
  }

  /// Lets the messages go to this port. The library calls it, and so can a unit test.
  void attach(in_machine::outbox_port& port) {
    port_ = &port;
  }

protected:
  /// @throws std::logic_error if none is attached.
  in_machine::outbox_port& port() const;

private:
  in_machine::outbox_port* port_ = nullptr;
};

/// A command that only the library gives to a state machine.
template <class Command>
concept notice_type = requires {
  typename Command::is_notice;
};

template <class Machine>
concept has_outbox = requires(Machine& x, outbox_link* link) {
  link = std::addressof(x.outbox);
};

/// Attaches the outbox of a typed machine, and those that it inherits as a `next_version`.
template <class Machine>
void attach_outboxes(Machine& x, in_machine::outbox_port& port) {
  if constexpr (has_outbox<Machine>) {
    x.outbox.attach(port);
    if constexpr (requires { x.inherited().outbox; })
      detail::attach_outboxes(x.inherited(), port);
  }
}

} // namespace caf::raft::detail
