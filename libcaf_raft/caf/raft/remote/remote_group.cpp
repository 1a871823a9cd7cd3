#include "caf/raft/remote_group.hpp"

#include "caf/raft/compat/middleman.hpp"
#include "caf/raft/compat/unsent_data.hpp"
#include "caf/raft/remote/remote_client.hpp"
#include "caf/raft/remote/remote_gateway.hpp"
#include "caf/raft/remote/shared_connections.hpp"

#include <caf/io/middleman.hpp>
#include <caf/send.hpp>

#include <map>
#include <memory>

namespace caf::raft {

namespace {

/// Asks a `port_for_groups` for the gateway of one group, and ends.
class gateway_finder_state {
public:
  using handle = receiver_of<remote_found, std::string, wake, stop>;
  static constexpr const char* name = "raft.gateway_finder";

  gateway_finder_state(scheduled_actor* self, group_id group,
                       dial_remote request)
    : self_(self),
      group_(group),
      request_(std::move(request)) {
    // nop
  }

  void on(const remote_found& port) {
    if (!port.gateway)
      return finish({}, port.reason);
    remote_request question{.id = group_question,
                            .payload = to_fields(group_.value)};
    post_as_sender(self_, actor_cast<strong_actor_ptr>(port.gateway),
                   to_remote_text(question));
    wake_at(self_, now(self_) + time_to_answer, wake{});
  }

  void on(stop) {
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

  void finish(const actor& gateway, const std::string& reason) {
    post(self_, request_.reply_to,
         remote_found{request_.address, gateway, reason});
    self_->quit();
  }

  scheduled_actor* self_;
  group_id group_;
  dial_remote request_;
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
  // The last one for each address. Only the client's thread uses this table.
  auto finders
    = std::make_shared<std::map<std::string, gateway_finder_state::handle>>();
  auto dial = [=, &sys, connect = shared_dialer(sys, by)](dial_remote x) {
    if (group)
      x.reply_to = (*finders)[x.address]
        = spawn_at<gateway_finder_state>(sys, placement::io_thread, group, x);
    connect(x);
  };
  auto result = raft::spawn_remote_client(
    sys, placement::io_thread, dial, std::move(addresses), std::move(types));
  // A question without an answer must not delay the end of the process.
  result->attach_functor([finders] {
    for (auto& [address, x] : *finders)
      post_from_outside(x, stop{});
  });
  return result;
}

} // namespace caf::raft
