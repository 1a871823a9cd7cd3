#pragma once

#include <caf/raft/support/tcp_socket.hpp>

#include <unistd.h>

#include <chrono>
#include <functional>
#include <string>
#include <vector>

namespace kvnode {

namespace raft = caf::raft;

/// The time between SIGTERM and the shutdown, in which a member still serves.
///
/// A script may start the member again without waiting for its end. So during
/// the delay the member listens at abstract Unix sockets that are named after
/// what it holds. A successor connects to them, which ends the delay, and waits
/// until they are closed. If the system has no such sockets, it does not wait.
class shutdown_delay {
public:
  /// Waits for a signal, at most for this time.
  /// @returns Whether the process got one.
  using signal_waiter = std::function<bool(std::chrono::milliseconds)>;

  /// The object must outlive everything that holds the resources.
  /// @param resources Names of what only one process can have at a time.
  /// @param trusted The users whose processes count as predecessors and
  ///                successors. Anybody can use such sockets.
  shutdown_delay(std::vector<std::string> resources, signal_waiter await_signal,
                 std::vector<uid_t> trusted = {0, ::geteuid()});

  /// Ends the delay of other processes that have one of the resources, and waits
  /// until they have released it, at most for `limit` in all.
  /// @param on_wait Called before the wait, if there is one.
  /// @returns False if a signal came first.
  bool await_predecessors(std::chrono::milliseconds limit,
                          const std::function<void()>& on_wait) const;

  /// From now on, a successor waits for this process. Call it before anybody can see
  /// that the process stops.
  void begin();

  /// After `begin`: waits until this time has passed, a signal comes, or a successor starts.
  void wait(std::chrono::milliseconds delay);

private:
  bool is_trusted(const raft::tcp_socket& connection) const;
  bool accept_successor();
  bool await(const std::function<bool()>& condition,
             std::chrono::milliseconds limit) const;

  std::vector<std::string> resources_;
  signal_waiter await_signal_;
  std::vector<uid_t> trusted_;
  std::vector<raft::tcp_socket> listeners_;
  /// Stays open for as long as we hold the resources.
  raft::tcp_socket successor_;
};

} // namespace kvnode
