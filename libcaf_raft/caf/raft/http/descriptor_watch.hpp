#pragma once

#include "caf/raft/actor.hpp"

#include <caf/io/network/default_multiplexer.hpp>
#include <caf/io/network/event_handler.hpp>
#include <caf/io/network/operation.hpp>

#include <fcntl.h>

#include <cerrno>
#include <functional>
#include <system_error>
#include <utility>

namespace caf::raft::admin {

namespace network = caf::io::network;

/// Calls a function on the I/O thread whenever a file descriptor can be read,
/// until this object is destroyed. With the descriptor of an epoll instance, an
/// event loop of the application runs on that thread.
///
/// Create and destroy the object on the I/O thread, as a part of an actor there.
/// The function must not destroy it.
class descriptor_watch {
public:
  /// @throws std::system_error if the process has too many open files.
  descriptor_watch(caf::actor_system& sys, int fd,
                   std::function<void()> on_readable)
    : handler_(new handler{sys, fd, std::move(on_readable)}) {
    handler_->begin();
  }

  descriptor_watch(const descriptor_watch&) = delete;
  descriptor_watch& operator=(const descriptor_watch&) = delete;

  ~descriptor_watch() {
    handler_->end();
  }

private:
  using operation = network::operation;

  /// Deletes itself when the multiplexer has removed it, as late as that may be.
  class handler final : public network::event_handler {
  public:
    handler(caf::actor_system& sys, int fd, std::function<void()> on_readable)
      : event_handler(multiplexer_of(sys), duplicate(fd)),
        on_readable_(std::move(on_readable)) {
      // nop
    }

    void begin() {
      activate();
    }

    void end() {
      is_over_ = true;
      passivate();
    }

    void handle_event(operation op) override {
      if (op == operation::read && !is_over_)
        on_readable_();
    }

    void removed_from_loop(operation op) override {
      if (op == operation::read)
        delete this;
    }

    void graceful_shutdown() override {
      // Only brokers call this, for their own sockets.
    }

  private:
    static network::default_multiplexer&
    multiplexer_of(caf::actor_system& sys) {
      return dynamic_cast<network::default_multiplexer&>(
        sys.middleman().backend());
    }

    /// The base class closes its descriptor.
    static int duplicate(int fd) {
      auto result = ::fcntl(fd, F_DUPFD_CLOEXEC, 0);
      if (result < 0)
        throw std::system_error{errno, std::generic_category(),
                                "cannot watch a file descriptor"};
      return result;
    }

    std::function<void()> on_readable_;
    bool is_over_ = false;
  };

  handler* handler_;
};

} // namespace caf::raft::admin
