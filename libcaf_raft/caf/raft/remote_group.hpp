#pragma once

#include "caf/raft/actor.hpp"
#include "caf/raft/client.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/group.hpp"
#include "caf/raft/log.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/tls.hpp"

#include <caf/io/middleman_actor.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

// A group in a process that is none of its members: members publish the group
// at a port, and the process connects to them (docs/library/remote_clients.md).

namespace caf::raft {

// -- connections --------------------------------------------------------------

/// Says how connections are made and accepted. It is one of these:
///
/// - `remote_port_options` at a member, and `remote_client_options` at a client. They never
///   use CAF's protocol.
/// - `&over_tcp` or `&over_tls` (remote_tls.hpp). They use CAF's protocol if the other side
///   runs 0.3.0, and write a warning to stderr then.
/// - A function that returns a middleman of your own. It uses only CAF's protocol.
using remote_transport = std::function<io::middleman_actor(actor_system&)>;

/// Connections that are neither encrypted nor authenticated: everyone who
/// reaches the port can use the group. With CAF's protocol, they can also send messages to
/// other actors of the process.
io::middleman_actor over_tcp(actor_system& sys);

/// Who may connect to the port of a member. The files are read again when they change.
struct remote_port_options {
  /// With a certificate, clients must use TLS. With an authority, they need a
  /// certificate, too.
  tls_files tls{};
  /// A file of tokens, as for `admin::serve`. Without one, everyone who can connect may use
  /// all groups at the port.
  std::string tokens{};
  /// Hears of files that have changed. Without it, errors go to stderr.
  log_sink log{};

  /// Makes this a `remote_transport`. There is no middleman.
  io::middleman_actor operator()(actor_system&) const {
    return {};
  }
};

/// How a client connects to members.
struct remote_client_options {
  /// With an authority, the client uses TLS, and the certificate of each member must name
  /// the host in its address. The files are read again when they change.
  tls_files tls{};
  /// For ports that have tokens; at most 1,024 bytes. Without TLS it is sent unencrypted.
  std::string token{};

  /// Makes this a `remote_transport`. There is no middleman.
  io::middleman_actor operator()(actor_system&) const {
    return {};
  }
};

// -- members ------------------------------------------------------------------

/// What `publish_group` needs of a group. A `group_of<Machine>` and a
/// `group_actor` convert to it.
using published_group = receiver_of<submit, get_status>;

/// Lets processes that are no members use a group. Every member should publish
/// it, at the same port: clients then find members that have moved or are new.
/// The port is closed when the group ends at this member.
/// @param port      Zero: one that is free.
/// @param interface The numeric address to listen at; empty: all of them.
/// @returns The port, or the reason why it cannot be opened. Blocks until then,
///          and is `rejected` wherever `ask` is.
result_of<uint16_t> publish_group(const published_group& group, uint16_t port,
                                  const std::string& interface = {},
                                  const remote_transport& by = &over_tcp);

/// One port for several groups. Clients name theirs (`remote_group`), and one
/// connection serves all of them. Those that name none get group 1.
///
/// Copies share the port, which is closed with the last of them. Destroy them
/// before the actor system. `open` and `publish` block, and are `rejected`
/// wherever `ask` is.
class port_for_groups {
public:
  /// Opens a port without groups. The arguments are those of `publish_group`.
  static result_of<port_for_groups>
  open(actor_system& sys, uint16_t port, const std::string& interface = {},
       const remote_transport& by = &over_tcp);

  /// Serves a group until it ends at this member, in place of any other one with
  /// its id. Waits until the member has read its log.
  /// @returns The id of the group; `rejected` if it has ended.
  result_of<group_id> publish(const published_group& group) const;

  uint16_t number() const;

private:
  struct impl;

  explicit port_for_groups(std::shared_ptr<impl> ptr) : impl_(std::move(ptr)) {
    // nop
  }

  std::shared_ptr<impl> impl_;
};

// -- clients ------------------------------------------------------------------

/// How long a request of a `remote_group` waits. Give the requests of CAF more
/// time: then the group answers first, with a reason.
inline constexpr timespan remote_request_timeout = std::chrono::seconds(5);

namespace detail {

/// Stands in for a member, in a process that is none.
group_actor spawn_remote_client(actor_system& sys,
                                std::vector<std::string> addresses,
                                const remote_transport& by,
                                std::string types = {}, group_id group = {});

} // namespace detail

/// A group in a process that is none of its members, with the same handle as at
/// a member:
///
///     remote_group<counter> group{sys, {"10.0.0.1:4020", "10.0.0.2:4020"}};
///     self->request(*group, 10s, add{5}).then(...);
///
/// Requests go to the leader, or to a member that follows one. They wait while
/// no such member can be reached. Queries are sent again if their answer may be
/// lost. So are commands, which are applied once, as with `once`: the result is
/// `outcome_unknown` only if their time is up. Members whose state machine has other types get no
/// requests; if there are no others, the result is `invalid_argument`.
///
/// An idle handle sends nothing, and all handles of a process share their connections.
///
/// Besides commands and queries, the handle takes `get_members`, `get_state`
/// (without indexes), `is_leader` (never), `leave` (ends the connections),
/// `subscribe` (changes of the leader), `subscribe_applied` and the feeds of
/// feed.hpp. Everything else needs a member, and is `rejected`.
template <class Machine>
class remote_group {
public:
  /// Returns at once. The actor system must have loaded the middleman, as
  /// `configure` does.
  /// @param addresses Where members have published the group: `HOST:PORT`.
  ///                  Names are looked up at each attempt to connect.
  explicit remote_group(actor_system& sys, std::vector<std::string> addresses,
                        const remote_transport& by = &over_tcp)
    : remote_group(sys, std::move(addresses), group_id{}, by) {
    // nop
  }

  /// As above, for one of the groups at a `port_for_groups`. Members that do not
  /// publish this group there get no requests.
  remote_group(actor_system& sys, std::vector<std::string> addresses,
               group_id group, const remote_transport& by = &over_tcp)
    : handle_(spawn_at<group_state<Machine>>(
      sys, placement::io_thread,
      detail::spawn_remote_client(sys, std::move(addresses), by,
                                  typed_machine<Machine>::describe_requests(),
                                  group),
      detail::session_options{.request_timeout = remote_request_timeout,
                              .covers_all_commands = true})) {
    // nop
  }

  remote_group(remote_group&&) noexcept = default;

  /// Ends the connections. Open requests end as after a timeout. Destroy this
  /// object before the actor system.
  ~remote_group() {
    post_from_outside(handle_, leave{});
  }

  const group_of<Machine>& operator*() const {
    return handle_;
  }

private:
  group_of<Machine> handle_;
};

} // namespace caf::raft
