#include "caf/raft/remote_group.hpp"

#include "caf/raft/compat/middleman.hpp"
#include "caf/raft/net/remote_client.hpp"
#include "caf/raft/net/remote_dialer.hpp"
#include "caf/raft/server/remote_gateway.hpp"

#include <caf/io/middleman.hpp>
#include <caf/send.hpp>

#include <utility>

namespace caf::raft {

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
  if (!middleman)
    return failure{errc::invalid_argument, "TLS needs a certificate"};
  auto gateway = actor_cast<actor>(
    spawn_at<remote_gateway_state>(sys, placement::io_thread, group));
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
                                        std::string types) {
  if (!sys.has_middleman())
    throw_failure({errc::invalid_argument,
                   "a remote_group needs CAF's middleman: call "
                   "caf::raft::configure, or use sim_remote in a simulation"});
  auto dialer = spawn_at<remote_dialer_state>(
    sys, placement::io_thread, by(sys), lookup_function{&find_open_address});
  return spawn_at<remote_client_state>(
    sys, placement::io_thread, std::move(addresses), dialer, std::move(types));
}

} // namespace caf::raft
