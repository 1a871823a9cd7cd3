#pragma once

#include "caf/raft/actor.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/tls.hpp"

#include <caf/actor.hpp>
#include <caf/io/broker.hpp>
#include <caf/io/middleman_actor.hpp>
#include <caf/io/network/default_multiplexer.hpp>
#include <caf/node_id.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

// Publishes actors, and connects to published ones. CAF's middleman and its
// OpenSSL module have the same interface for this, in both lines of CAF: only
// the functions of actor_api.hpp that send the requests differ.

namespace caf::raft {

/// Opens a port at which other processes reach an actor. Blocks until it is
/// open.
/// @param port      Zero: one that is free.
/// @param interface The numeric address to listen at; empty: all of them.
/// @returns The port.
inline result_of<uint16_t> publish_actor(const io::middleman_actor& middleman,
                                         const actor& target, uint16_t port,
                                         const std::string& interface) {
  if (!middleman)
    return failure{errc::invalid_argument, "TLS needs a certificate"};
  auto answer = detail::await_answer(
    actor_cast<actor>(middleman),
    make_message(publish_atom_v, port, actor_cast<strong_actor_ptr>(target),
                 std::set<std::string>{}, interface, true));
  if (!answer)
    return failure{errc::rejected, to_string(answer.error())};
  return answer->get_as<uint16_t>(0);
}

/// Closes a port. Does not block.
inline void close_port(const io::middleman_actor& middleman, uint16_t port) {
  middleman->enqueue(detail::parcel_from(strong_actor_ptr{}, make_message_id(),
                                         close_atom_v, port),
                     nullptr);
}

/// Connects to the actor that is published at a port. Calls `done` with it, or
/// with none and the reason.
template <class F>
void find_published(scheduled_actor* self, const io::middleman_actor& middleman,
                    std::string host, uint16_t port, const F& done) {
  auto id = self->new_request_id(message_priority::normal);
  auto on_found = [done](const node_id&, const strong_actor_ptr& found,
                         const std::set<std::string>&) {
    if (found)
      done(actor_cast<actor>(found), std::string{});
    else
      done(actor{}, std::string{"nothing is published at this port"});
  };
  auto on_error = [done](const caf::error& why) {
    done(actor{}, to_string(why));
  };
  self->add_multiplexed_response_handler(id.response_id(),
                                         behavior{on_found, on_error});
  middleman->enqueue(detail::parcel_from(actor_cast<strong_actor_ptr>(self), id,
                                         connect_atom_v, std::move(host), port),
                     self->context());
}

/// Calls `done` when the middleman has handed all earlier requests of this actor to
/// its broker. If it does that only while the actor system ends, CAF 0.17 waits for
/// ever: the request stays in the mailbox of the broker, and keeps the thread of the
/// middleman alive.
template <class F>
void after_earlier_requests(scheduled_actor* self,
                            const io::middleman_actor& middleman, F done) {
  auto id = self->new_request_id(message_priority::normal);
  // The broker answers this question, and has nothing to do for it.
  self->add_multiplexed_response_handler(
    id.response_id(),
    behavior{[done](const node_id&, const std::string&, uint16_t) { done(); },
             [done](const caf::error&) { done(); }});
  middleman->enqueue(detail::parcel_from(actor_cast<strong_actor_ptr>(self), id,
                                         get_atom_v, node_id{}),
                     self->context());
}

/// Returns the broker that speaks CAF's protocol without TLS.
inline actor broker_of_connections(io::middleman& of) {
#if CAF_MAJOR_VERSION >= 1
  return of.get_named_broker("BASP");
#else
  // The middleman has made it when it started.
  return of.named_broker<io::broker>(atom("BASP"));
#endif
}

/// Lets CAF take over a connected socket, as if it had accepted it at a port where
/// `target` is published. Call it on the I/O thread.
inline void publish_at_socket(const actor& target, int socket) {
  auto& middleman = target.home_system().middleman();
  broker_of_connections(middleman)->enqueue(
    detail::parcel_from(strong_actor_ptr{}, make_message_id(), publish_atom_v,
                        middleman.backend().new_scribe(socket), uint16_t{0},
                        actor_cast<strong_actor_ptr>(target),
                        std::set<std::string>{}),
    nullptr);
}

/// Returns the files of CAF's OpenSSL module, if this is its middleman and they are all of
/// its settings. The library does not link with that module.
inline std::optional<tls_files>
files_of_middleman(const io::middleman_actor& x) {
  auto* local = dynamic_cast<local_actor*>(actor_cast<abstract_actor*>(x));
  if (local == nullptr
      || std::string_view{local->name()} != "openssl::middleman_actor")
    return std::nullopt;
  auto& cfg = x.home_system().config();
#if CAF_MAJOR_VERSION >= 1
  auto get = [&](const std::string& name) {
    return get_or(cfg, "caf.openssl." + name, std::string{});
  };
  tls_files result{get("certificate"), get("key"), get("cafile")};
  auto others = get("passphrase") + get("capath") + get("cipher-list");
#else
  tls_files result{cfg.openssl_certificate, cfg.openssl_key,
                   cfg.openssl_cafile};
  auto others = cfg.openssl_passphrase + cfg.openssl_capath;
#endif
  if (result.certificate.empty() || !others.empty())
    return std::nullopt;
  return result;
}

/// Returns an event loop like that of the I/O thread. No thread runs it yet.
inline auto make_event_loop(actor_system& sys) {
#if CAF_MAJOR_VERSION >= 1
  return std::make_shared<io::network::default_multiplexer>(sys);
#else
  return std::make_shared<io::network::default_multiplexer>(&sys);
#endif
}

/// Calls a function on the I/O thread when its loop has seen the sockets that a broker has just
/// added. CAF 0.17 never closes a socket that is given up before that.
template <class F>
void when_sockets_are_watched(actor_system& sys, F then) {
  sys.middleman().backend().post(std::move(then));
}

} // namespace caf::raft
