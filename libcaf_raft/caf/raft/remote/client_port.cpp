#include "caf/raft/remote/client_port.hpp"

#include "caf/raft/compat/middleman.hpp"
#include "caf/raft/compat/unsent_data.hpp"
#include "caf/raft/remote/caf_protocol.hpp"
#include "caf/raft/remote/tcp_host.hpp"
#include "caf/raft/remote/transport_plan.hpp"
#include "caf/raft/support/countdown.hpp"

#include <caf/send.hpp>

#include <fmt/format.h>

#include <sys/resource.h>

#include <map>

namespace caf::raft {

namespace {

size_t open_files_limit() {
  rlimit x{};
  return getrlimit(RLIMIT_NOFILE, &x) == 0 ? x.rlim_cur : SIZE_MAX;
}

/// The connections of a port, oldest first. They share it, on the I/O thread.
struct port_slots {
  using table = std::map<uint64_t, receiver_of<give_way, stop>>;

  table greeting;
  table admitted;
  /// Clients must leave the node the files that it needs.
  size_t max_admitted = open_files_limit() / 2;
  size_t max_greeting = std::clamp<size_t>(max_admitted / 4, 1, 1024);

  bool admit(uint64_t number) {
    return admitted.size() < max_admitted
           && admitted.insert(greeting.extract(number)).inserted;
  }
};

/// Owns the listening sockets, and spawns a broker for each connection.
class client_port_state {
public:
  using handle
    = receiver_of<io::new_connection_msg, io::acceptor_closed_msg, stop>;
  static constexpr const char* name = "raft.client_port";

  client_port_state(scheduled_actor* self, const std::vector<int>& sockets,
                    port_connection::setup each, transport_plan plan,
                    std::shared_ptr<void> hold,
                    const std::shared_ptr<countdown>& opened)
    : self_(self),
      each_(std::move(each)),
      plan_(std::move(plan)),
      hold_(std::move(hold)) {
    for (auto x : sockets)
      doormen_.push_back(broker_->add_doorman(x));
    when_sockets_are_watched(self->system(), [opened] { opened->report(); });
  }

  void on(const io::new_connection_msg& msg) {
    // A handshake takes moments, so silent connections cannot keep clients out.
    if (auto& all = slots_->greeting; all.size() >= slots_->max_greeting)
      post(self_, all.extract(all.begin()).mapped(), give_way{});
    auto number = ++last_;
    auto env = each_;
    env.admit = [slots = slots_, number] { return slots->admit(number); };
    auto open = [socket = broker_->take(msg.handle)](tcp_stream& x) {
      x.accept(socket);
    };
    auto connection = spawn_at<tcp_host<port_connection>>(
      self_->system(), placement::io_thread, open, env);
    slots_->greeting[number] = connection;
    connection->attach_functor([slots = slots_, number] {
      slots->greeting.erase(number);
      slots->admitted.erase(number);
    });
  }

  void on(const io::acceptor_closed_msg&) const {
    plan_.say.error("the system has closed a port for clients");
  }

  void on(stop) {
    for (auto& [number, x] : slots_->greeting)
      post(self_, x, give_way{});
    for (auto& [number, x] : slots_->admitted)
      post(self_, x, stop{});
    for (auto x : doormen_)
      broker_->close(x);
    hold_ = nullptr;
    self_->quit();
  }

private:
  scheduled_actor* self_;
  io::abstract_broker* broker_ = dynamic_cast<io::abstract_broker*>(self_);
  port_connection::setup each_;
  transport_plan plan_;
  std::shared_ptr<void> hold_;
  std::vector<io::accept_handle> doormen_;
  std::shared_ptr<port_slots> slots_ = std::make_shared<port_slots>();
  uint64_t last_ = 0;
};

result_of<tcp_listener> listen_for_clients(const std::string& address) {
  auto found = look_up_address(address);
  if (!found)
    return found.error();
  auto result = tcp_listener::bind(with_both_families(*found));
  if (!result)
    return result;
  if (auto ok = result->listen(SOMAXCONN); !ok)
    return ok.error();
  return result;
}

/// Returns the `open_tunnel` of a port.
auto tunnels_to(const group_router_actor& router, const logger& say,
                const std::string& port) {
  return [=, gateway = std::make_shared<actor>()](const byte_receiver& client) {
    if (!*gateway) {
      *gateway = spawn_caf_gateway(router);
      say.warning(fmt::format(
        "a client at port {} uses CAF's protocol, which reaches more than "
        "groups. "
        "When all clients run 0.4.0, turn it off with remote_port_options",
        port));
    }
    return open_caf_tunnel(*gateway, client);
  };
}

result_of<uint16_t> open_with_middleman(const io::middleman_actor& middleman,
                                        const group_router_actor& router,
                                        uint16_t port,
                                        const std::string& interface) {
  auto gateway = spawn_caf_gateway(router);
  auto result = publish_actor(middleman, gateway, port, interface);
  if (result)
    gateway->attach_functor(
      [&sys = router.home_system(), middleman, opened = *result] {
        close_port(middleman, opened);
        limit_wait_for_peers(sys);
      });
  else
    anon_send_exit(gateway, exit_reason::user_shutdown);
  return result;
}

} // namespace

std::string address_at(const std::string& interface, uint16_t port) {
  return interface.find(':') == std::string::npos
           ? fmt::format("{}:{}", interface, port)
           : fmt::format("[{}]:{}", interface, port);
}

result_of<uint16_t>
open_client_port(const group_router_actor& router, uint16_t port,
                 const std::string& interface, const remote_transport& by,
                 rights_rule rights, std::shared_ptr<void> hold) {
  auto& sys = router.home_system();
  auto plan = plan_for_port(by, by(sys));
  if (!plan)
    return plan.error();
  if (!plan->uses_own_protocol)
    return open_with_middleman(plan->middleman, router, port, interface);
  auto address = address_at(interface.empty() ? "0.0.0.0" : interface, port);
  auto listener = listen_for_clients(address);
  if (!listener)
    return failure{errc::rejected, fmt::format("cannot listen at {}: {}",
                                               address, listener.error().text)};
  auto number = listener->port();
  port_connection::setup each{router, rights, plan->tls, plan->tokens};
  if (plan->middleman)
    each.open_tunnel = tunnels_to(router, plan->say, number);
  auto opened = std::make_shared<countdown>(1);
  auto acceptor = spawn_at<client_port_state>(sys, placement::io_thread,
                                              listener->release(), each, *plan,
                                              std::move(hold), opened);
  opened->wait_until(std::chrono::steady_clock::time_point::max());
  router->attach_functor([acceptor] { post_from_outside(acceptor, stop{}); });
  return static_cast<uint16_t>(std::stoul(number));
}

} // namespace caf::raft
