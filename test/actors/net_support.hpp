#pragma once

#include "caf/raft/compat/message_types.hpp"
#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/net/tcp_transport.hpp"
#include "caf/raft/support/tcp_socket.hpp"
#include "caf/raft/wire/codec.hpp"
#include "caf/raft/wire/frame.hpp"
#include "net_handshake.hpp"

#include <doctest/doctest.h>

#include <caf/actor_system_config.hpp>
#include <caf/io/middleman.hpp>

#include <chrono>
#include <condition_variable>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

// For tests with real sockets and threads. They wait for events, for at most
// `patience`, and never sleep.

namespace net {

using namespace caf::raft;

inline constexpr auto patience = std::chrono::milliseconds(20'000);

/// Passes events from actors to the thread of the test.
template <class... Ts>
class event_queue {
public:
  template <class T>
  static constexpr bool takes = (std::is_same_v<T, Ts> || ...);

  template <class T>
  void push(T event) {
    std::lock_guard guard{mutex_};
    events_.emplace_back(std::move(event));
    changed_.notify_all();
  }

  /// Waits for the next event and removes it.
  std::optional<std::variant<Ts...>> next() {
    std::unique_lock guard{mutex_};
    changed_.wait_for(guard, patience, [&] { return !events_.empty(); });
    if (events_.empty())
      return std::nullopt;
    auto result = std::move(events_.front());
    events_.pop_front();
    return result;
  }

  /// Waits for the first event of a type and removes it, along with those
  /// before it.
  template <class T>
  std::optional<T> wait_for() {
    return wait_for<T>([](const T&) { return true; });
  }

  template <class T, class Predicate>
  std::optional<T>
  wait_for(Predicate wanted, std::chrono::milliseconds limit = patience) {
    std::unique_lock guard{mutex_};
    std::optional<T> result;
    auto found = [&] {
      while (!events_.empty() && !result) {
        auto* x = std::get_if<T>(&events_.front());
        if (x != nullptr && wanted(*x))
          result = std::move(*x);
        events_.pop_front();
      }
      return result.has_value();
    };
    changed_.wait_for(guard, limit, found);
    return result;
  }

private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::variant<Ts...>> events_;
};

inline caf::actor_system_config& with_middleman(caf::actor_system_config& cfg) {
  init_global_meta_objects();
  cfg.load<caf::io::middleman>();
  return cfg;
}

/// An actor system with an I/O thread of its own, as in a separate process.
struct process {
  caf::actor_system_config cfg;
  caf::actor_system sys{with_middleman(cfg)};
};

/// @returns Addresses whose ports were free a moment ago.
inline std::vector<std::string> free_addresses(size_t n) {
  std::vector<tcp_listener> bound;
  std::vector<std::string> result;
  for (size_t i = 0; i < n; ++i) {
    bound.push_back(*tcp_listener::bind({"127.0.0.1:0"}));
    result.push_back(bound.back().addresses().front());
  }
  return result;
}

// -- stand-ins for actors -----------------------------------------------------

using link_events = event_queue<link_up, link_down>;

/// Stands in for a peer actor: owns an outgoing connection.
class link_owner {
public:
  using handle = peer_actor;
  static constexpr const char* name = "test.link_owner";

  link_owner(caf::scheduled_actor* self, std::shared_ptr<link_events> events)
    : self_(self),
      events_(std::move(events)) {
    // nop
  }

  template <class T>
  void on(const T& msg) {
    if constexpr (link_events::takes<T>)
      events_->push(msg);
  }

  void on(stop) {
    self_->quit();
  }

private:
  caf::scheduled_actor* self_;
  std::shared_ptr<link_events> events_;
};

using door_events = event_queue<hello_received, node_message_received,
                                incoming_closed, listening>;

/// Stands in for a node actor: reports incoming connections to the test.
class admission_probe {
public:
  using handle = node_actor;
  static constexpr const char* name = "test.admission_probe";

  /// @param answer Admits all nodes with it; if it is null, the test decides.
  admission_probe(caf::scheduled_actor* self,
                  std::shared_ptr<door_events> events,
                  std::optional<welcome> answer = std::nullopt)
    : self_(self),
      events_(std::move(events)),
      answer_(answer) {
    // nop
  }

  template <class T>
  void on(const T& msg) {
    if constexpr (door_events::takes<T>)
      events_->push(msg);
  }

  void on(const hello_received& msg) {
    if (answer_)
      post(self_, msg.connection, admitted{nullptr, *answer_});
    events_->push(msg);
  }

  void on(stop) {
    self_->quit();
  }

private:
  caf::scheduled_actor* self_;
  std::shared_ptr<door_events> events_;
  std::optional<welcome> answer_;
};

/// The transports of two processes: one listens, the other one connects.
struct two_transports {
  /// @param answer As for `admission_probe`.
  two_transports(const tcp_settings& accepting, const tcp_settings& connecting,
                 const std::optional<welcome>& answer = std::nullopt)
    : server(make_tcp_transport(server_process.sys, accepting)),
      client(make_tcp_transport(client_process.sys, connecting)),
      keeper(spawn_at<admission_probe>(server_process.sys, placement::io_thread,
                                       at_door, answer)),
      owner(spawn_at<link_owner>(client_process.sys, placement::io_thread,
                                 on_link)) {
    // nop
  }

  ~two_transports() {
    post_from_outside(keeper, stop{});
    post_from_outside(owner, stop{});
  }

  /// Makes the server listen at a free port.
  /// @returns Its address.
  std::string listen(const std::string& host = "127.0.0.1") {
    auto at = server->listen(host + ":0", keeper);
    REQUIRE_MESSAGE(at, (at ? "" : at.error().text));
    return address = *at;
  }

  /// Waits for the end of a connection of the client.
  link_down next_down() const {
    auto result = on_link->wait_for<link_down>();
    REQUIRE(result);
    return *result;
  }

  process server_process;
  process client_process;
  std::shared_ptr<door_events> at_door = std::make_shared<door_events>();
  std::shared_ptr<link_events> on_link = std::make_shared<link_events>();
  std::shared_ptr<transport> server;
  std::shared_ptr<transport> client;
  node_actor keeper;
  peer_actor owner;
  /// The result of the last `listen`.
  std::string address;
};

} // namespace net
