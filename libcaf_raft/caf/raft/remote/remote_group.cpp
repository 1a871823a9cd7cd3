#include "caf/raft/remote_group.hpp"

#include "caf/raft/compat/middleman.hpp"
#include "caf/raft/compat/unsent_data.hpp"
#include "caf/raft/net/resolver_actor.hpp"
#include "caf/raft/remote/remote_client.hpp"
#include "caf/raft/remote/remote_gateway.hpp"
#include "caf/raft/support/tcp_socket.hpp"

#include <caf/io/middleman.hpp>
#include <caf/send.hpp>

#include <functional>
#include <map>
#include <memory>
#include <optional>

namespace caf::raft {

namespace {

/// How long a machine may take to accept a connection.
constexpr int patience_ms = 1000;

/// Makes one attempt to connect to a published group with CAF's middleman, and ends.
///
/// The middleman makes one connection after the other, and a machine that is
/// gone blocks it for minutes. So it is only given addresses that accept
/// connections.
class remote_dialer_state {
public:
  using handle = receiver_of<name_resolved, std::string, wake, stop>;
  static constexpr const char* name = "raft.remote_dialer";

  /// @param group None: the one that the port has.
  remote_dialer_state(scheduled_actor* self, io::middleman_actor middleman,
                      group_id group, dial_remote request)
    : self_(self),
      middleman_(std::move(middleman)),
      group_(group),
      request_(std::move(request)) {
    // nop
  }

  void on(const name_resolved& msg) {
    if (!msg.problem.empty())
      return finish({}, msg.problem);
    auto parts = split_address(msg.addresses.addresses().front());
    if (!parts)
      return finish({}, parts.error().text);
    find_published(self_, middleman_, parts->host,
                   static_cast<uint16_t>(std::stoul(parts->port)),
                   std::bind_front(&remote_dialer_state::ask_for_group, this));
    is_connecting_ = true;
  }

  /// The actor system waits for this actor. So it must not end before the middleman
  /// has connected, but need not wait for the handshake.
  void on(stop) {
    if (is_connecting_)
      after_earlier_requests(self_, middleman_, [this] { self_->quit(); });
    else
      self_->quit();
  }

  /// There is no gateway if the actor at the port cannot say which group it serves.
  void on(const std::string& text) {
    remote_answer x;
    if (!from_remote_text(text, x))
      return;
    if (x.code != errc::none)
      finish({}, x.text);
    else if (x.index != group_.value)
      finish({},
             "this port has one group without an id, so it may not be group "
               + to_string(group_)
               + "; members need a port_for_groups for that");
    else
      finish(actor_cast<actor>(self_->current_sender()), {});
  }

  void on(wake) {
    finish({}, "no answer to the question for group " + to_string(group_));
  }

private:
  static constexpr timespan time_to_answer = std::chrono::seconds(2);

  void ask_for_group(const actor& port, const std::string& reason) {
    if (!port || !group_)
      return finish(port, reason);
    remote_request question{.id = group_question,
                            .payload = to_fields(group_.value)};
    post_as_sender(self_, actor_cast<strong_actor_ptr>(port),
                   to_remote_text(question));
    wake_at(self_, now(self_) + time_to_answer, wake{});
  }

  void finish(const actor& gateway, const std::string& reason) {
    post(self_, request_.reply_to,
         remote_found{request_.address, gateway, reason});
    self_->quit();
  }

  scheduled_actor* self_;
  io::middleman_actor middleman_;
  group_id group_;
  dial_remote request_;
  bool is_connecting_ = false;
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
  auto result = publish_actor(middleman, gateway, port, interface);
  if (result)
    gateway->attach_functor([&sys, middleman, opened = *result] {
      close_port(middleman, opened);
      limit_wait_for_peers(sys);
    });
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
  auto middleman = by(sys);
  auto resolver
    = spawn_resolver(sys, std::bind_front(&find_open_address, patience_ms));
  // The last one for each address. Only the client's thread uses this table.
  auto dialers
    = std::make_shared<std::map<std::string, remote_dialer_state::handle>>();
  auto dial = [=, &sys](const dial_remote& x) {
    if (!middleman)
      return post_from_outside(
        x.reply_to, remote_found{x.address, {}, "TLS needs a certificate"});
    auto& dialer = (*dialers)[x.address];
    dialer = spawn_at<remote_dialer_state>(sys, placement::io_thread, middleman,
                                           group, x);
    post_from_outside(resolver, resolve_name{x.address, std::nullopt, dialer});
  };
  auto result = raft::spawn_remote_client(
    sys, placement::io_thread, dial, std::move(addresses), std::move(types));
  // A lookup or a handshake that hangs must not delay the end of the process.
  result->attach_functor([&sys, resolver, dialers] {
    limit_wait_for_peers(sys);
    post_from_outside(resolver, stop{});
    for (auto& [address, x] : *dialers)
      post_from_outside(x, stop{});
  });
  return result;
}

} // namespace caf::raft
