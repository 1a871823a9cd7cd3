#pragma once

#include "caf/raft/remote/port_connection.hpp"

#include <optional>
#include <string>

// The protocol of 0.3.0: each request and each answer is a string, which CAF's middleman
// carries from actor to actor.

namespace caf::raft {

/// Both sides of CAF's protocol begin at once, with these bytes.
inline constexpr std::byte first_of_caf_server{0};
inline constexpr std::byte first_of_caf_client{1};

/// A text has no `handle`.
std::string to_remote_text(const remote_request& x);
std::string to_remote_text(const remote_answer& x);

/// @returns Whether this is a complete message.
bool from_remote_text(const std::string& text, remote_request& x);
bool from_remote_text(const std::string& text, remote_answer& x);

/// Spawns the actor to publish for clients with 0.3.0. It ends with the router.
actor spawn_caf_gateway(const group_router_actor& router);

/// Spawns the link of one client to the actor that a member has published. It ends with
/// either of them.
actor spawn_caf_link(const actor& client, const actor& published);

/// Lets CAF serve a connection that one of our ports has accepted, and decrypts if it has
/// TLS. Call it on the I/O thread.
/// @returns Who takes the bytes of the client; none if there are no more sockets.
byte_receiver open_caf_tunnel(const actor& gateway,
                              const byte_receiver& client);

/// Returns the message for a `byte_receiver`.
send_frame unframed(bytes_view xs);

} // namespace caf::raft
