#include "caf/raft/remote_group.hpp"

#include "caf/raft/compat/middleman.hpp"
#include "caf/raft/net/resolver_actor.hpp"
#include "caf/raft/net/tcp_socket.hpp"
#include "caf/raft/remote/remote_client.hpp"
#include "caf/raft/remote/remote_gateway.hpp"

#include <caf/io/middleman.hpp>
#include <caf/send.hpp>

#include <functional>
#include <optional>

namespace caf::raft {

namespace {

/// How long a machine may take to accept a connection.
constexpr int patience_ms = 1000;

/// Connects one remote client to published groups with CAF's middleman.
///
/// The middleman makes one connection after the other, and a machine that is
/// gone blocks it for minutes. So it is only given addresses that accept
/// connections.
class remote_dialer_state {
public:
  using handle = remote_dialer_actor;
  static constexpr const char* name = "raft.remote_dialer";

  /// @param middleman None: every attempt fails.
  /// @param group     None: the one that the port has.
  remote_dialer_state(scheduled_actor* self, io::middleman_actor middleman,
                      group_id group)
    : self_(self),
      group_(group),
      middleman_(std::move(middleman)),
      resolver_(spawn_resolver(
        self->system(), std::bind_front(&find_open_address, patience_ms))) {
    // nop
  }

  void on(const dial_remote& msg) {
    client_ = msg.reply_to;
    if (!middleman_)
      return fail(msg.address, "TLS needs a certificate");
    post(self_, resolver_,
         resolve_name{.address = msg.address,
                      .patience = std::nullopt,
                      .reply_to = actor_cast<name_receiver>(self_)});
  }

  void on(const name_resolved& msg) {
    if (!msg.problem.empty())
      return fail(msg.name, msg.problem);
    auto parts = split_address(msg.addresses.addresses().front());
    if (!parts)
      return fail(msg.name, parts.error().text);
    auto answer = [this, address = msg.name](const actor& gateway,
                                             const std::string& reason) {
      if (gateway && group_)
        find_gateway(self_->system(), gateway, group_, {address, client_});
      else
        post(self_, client_, remote_found{address, gateway, reason});
    };
    find_published(self_, middleman_, parts->host,
                   static_cast<uint16_t>(std::stoul(parts->port)), answer);
  }

  void on(stop msg) {
    post(self_, resolver_, msg);
    self_->quit();
  }

private:
  void fail(const std::string& address, const std::string& reason) {
    post(self_, client_, remote_found{address, actor{}, reason});
  }

  scheduled_actor* self_;
  group_id group_;
  io::middleman_actor middleman_;
  resolver_actor resolver_;
  remote_listener client_;
};

} // namespace

io::middleman_actor over_tcp(actor_system& sys) {
  return sys.middleman().actor_handle();
}

result_of<uint16_t> publish_group(const published_group& group, uint16_t port,
                                  const std::string& interface,
                                  const remote_transport& by) {
  auto& sys = group.home_system();
  if (auto ok = detail::may_wait(sys, "publish_group"); !ok)
    return ok.error();
  auto middleman = by(sys);
  auto gateway
    = actor_cast<actor>(spawn_remote_gateway(group, placement::io_thread));
  auto result = publish_actor(sys, middleman, gateway, port, interface);
  if (result)
    gateway->attach_functor(
      [middleman, opened = *result] { close_port(middleman, opened); });
  else
    anon_send_exit(gateway, exit_reason::user_shutdown);
  return result;
}

group_actor detail::spawn_remote_client(actor_system& sys,
                                        std::vector<std::string> addresses,
                                        const remote_transport& by,
                                        std::string types, group_id group) {
  if (!sys.has_middleman())
    throw_failure({errc::invalid_argument,
                   "a remote_group needs CAF's middleman: call "
                   "caf::raft::configure, or use sim_remote in a simulation"});
  auto dialer = spawn_at<remote_dialer_state>(sys, placement::io_thread,
                                              by(sys), group);
  return raft::spawn_remote_client(dialer, placement::io_thread,
                                   std::move(addresses), std::move(types));
}

} // namespace caf::raft
