#include "caf/raft/remote/shared_connections.hpp"

#include "caf/raft/compat/middleman.hpp"
#include "caf/raft/compat/unsent_data.hpp"
#include "caf/raft/net/resolver_actor.hpp"
#include "caf/raft/support/tcp_socket.hpp"

#include <functional>
#include <map>
#include <memory>
#include <mutex>

namespace caf::raft {

namespace {

/// Keeps one connection to each address, with CAF's middleman.
///
/// The middleman makes one connection after the other, and a machine that is
/// gone blocks it for minutes. So it is only given addresses that accept
/// connections.
class shared_connections_state {
public:
  using handle = receiver_of<dial_remote, name_resolved, remote_lost, stop>;
  static constexpr const char* name = "raft.shared_connections";

  shared_connections_state(scheduled_actor* self, io::middleman_actor middleman)
    : self_(self),
      middleman_(std::move(middleman)),
      resolver_(spawn_resolver(
        self->system(), std::bind_front(&find_open_address, patience_ms))) {
    // nop
  }

  void on(const dial_remote& msg) {
    auto& x = all_[msg.address];
    if (x.last.gateway || now(self_) < x.next_attempt)
      return post(self_, msg.reply_to, x.last);
    x.waiting.push_back(msg.reply_to);
    if (x.waiting.size() == 1)
      post(self_, resolver_,
           resolve_name{msg.address, std::nullopt, actor_cast<handle>(self_)});
  }

  void on(const name_resolved& msg) {
    if (!resolver_)
      return;
    if (!msg.problem.empty())
      return finish(msg.name, {}, msg.problem);
    auto parts = split_address(msg.addresses.addresses().front());
    if (!parts)
      return finish(msg.name, {}, parts.error().text);
    ++connecting_;
    find_published(self_, middleman_, parts->host,
                   static_cast<uint16_t>(std::stoul(parts->port)),
                   [this, address = msg.name](const actor& port,
                                              const std::string& reason) {
                     --connecting_;
                     finish(address, port, reason);
                   });
  }

  void on(const remote_lost& msg) {
    all_.erase(msg.address);
  }

  /// The actor system waits for this actor. So it must not end before the middleman
  /// has connected, but need not wait for a lookup or a handshake.
  void on(stop) {
    limit_wait_for_peers(self_->system());
    post(self_, std::exchange(resolver_, nullptr), stop{});
    if (connecting_ > 0)
      after_earlier_requests(self_, middleman_, [this] { self_->quit(); });
    else
      self_->quit();
  }

private:
  /// How long a machine may take to accept a connection.
  static constexpr int patience_ms = 1000;

  /// For this long, a failure also answers those who ask later.
  static constexpr timespan pause = std::chrono::milliseconds(300);

  struct connection {
    remote_found last;
    time_point next_attempt = time_point::min();
    /// Not empty during an attempt.
    std::vector<remote_listener> waiting;
  };

  void finish(const std::string& address, const actor& port,
              const std::string& reason) {
    auto& x = all_[address];
    x.last = {address, port, reason};
    x.next_attempt = now(self_) + pause;
    if (port)
      port->attach_functor([to = actor_cast<handle>(self_), address] {
        post_from_outside(to, remote_lost{address});
      });
    for (auto& client : std::exchange(x.waiting, {}))
      post(self_, client, x.last);
  }

  scheduled_actor* self_;
  io::middleman_actor middleman_;
  /// None once this actor stops.
  resolver_actor resolver_;
  std::map<std::string, connection> all_;
  size_t connecting_ = 0;
};

/// All dialers of a middleman share this, so the actor stops with the last client.
struct connections_owner {
  ~connections_owner() {
    post_from_outside(connections, stop{});
  }

  shared_connections_state::handle connections;
};

std::shared_ptr<connections_owner>
connections_of(const io::middleman_actor& middleman) {
  static std::mutex mutex;
  static std::map<const void*, std::weak_ptr<connections_owner>> all;
  std::lock_guard guard{mutex};
  std::erase_if(all, [](auto& x) { return x.second.expired(); });
  auto& known = all[actor_cast<abstract_actor*>(middleman)];
  auto result = known.lock();
  if (!result) {
    known = result = std::make_shared<connections_owner>();
    result->connections = spawn_at<shared_connections_state>(
      middleman.home_system(), placement::io_thread, middleman);
  }
  return result;
}

} // namespace

remote_dialer shared_dialer(actor_system& sys, const remote_transport& by) {
  if (!sys.has_middleman())
    throw_failure({errc::invalid_argument,
                   "a remote_group needs CAF's middleman: call "
                   "caf::raft::configure, or use sim_remote in a simulation"});
  if (auto middleman = by(sys))
    return [owner = connections_of(middleman)](const dial_remote& x) {
      post_from_outside(owner->connections, x);
    };
  return [](const dial_remote& x) {
    post_from_outside(x.reply_to,
                      remote_found{x.address, {}, "TLS needs a certificate"});
  };
}

} // namespace caf::raft
