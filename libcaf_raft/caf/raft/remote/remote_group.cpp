#include "caf/raft/remote_group.hpp"

#include "caf/raft/compat/waiting_actor.hpp"
#include "caf/raft/remote/client_port.hpp"
#include "caf/raft/remote/group_router.hpp"
#include "caf/raft/remote/remote_client.hpp"
#include "caf/raft/remote/shared_connections.hpp"

#include <caf/io/middleman.hpp>
#include <caf/send.hpp>

#include <memory>

namespace caf::raft {

namespace {

/// Blocks until the member has read its log.
/// @returns None if the group has ended, or is one of another process.
group_id id_of_group(const published_group& group) {
  detail::waiting_actor waiter{group.home_system()};
  auto& self = waiter.self;
  auto me = actor_cast<receiver_of<status_report, stopped>>(self);
  post_from_outside(group, get_status{request_id{}, me});
  group->attach_functor([me] { post_from_outside(me, stopped{}); });
  group_id result;
  self->receive([&](const status_report& x) { result = x.value.group; },
                [](stopped) { /* nop */ });
  return result;
}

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
  auto router = spawn_group_router(sys);
  post_from_outside(router, group_published{group_id{}, group});
  auto result = open_client_port(router, port, interface, by);
  if (!result)
    anon_send_exit(router, exit_reason::user_shutdown);
  return result;
}

struct port_for_groups::impl {
  ~impl() {
    anon_send_exit(router, exit_reason::user_shutdown);
  }

  group_router_actor router;
  uint16_t number = 0;
};

result_of<port_for_groups> port_for_groups::open(actor_system& sys,
                                                 uint16_t port,
                                                 const std::string& interface,
                                                 const remote_transport& by) {
  if (auto ok = detail::may_wait(sys, "port_for_groups::open"); !ok)
    return ok.error();
  auto x = std::make_shared<impl>();
  x->router = spawn_group_router(sys);
  auto opened = open_client_port(x->router, port, interface, by);
  if (!opened)
    return opened.error();
  x->number = *opened;
  return port_for_groups{std::move(x)};
}

uint16_t port_for_groups::number() const {
  return impl_->number;
}

result_of<group_id>
port_for_groups::publish(const published_group& group) const {
  auto& sys = group.home_system();
  if (auto ok = detail::may_wait(sys, "port_for_groups::publish"); !ok)
    return ok.error();
  auto id = id_of_group(group);
  if (!id)
    return failure{errc::rejected, "the group does not run in this process"};
  post_from_outside(impl_->router, group_published{id, group});
  return id;
}

group_actor detail::spawn_remote_client(actor_system& sys,
                                        std::vector<std::string> addresses,
                                        const remote_transport& by,
                                        std::string types, group_id group) {
  return raft::spawn_remote_client(sys, placement::io_thread,
                                   shared_dialer(sys, by), std::move(addresses),
                                   std::move(types), {.at_port = group});
}

} // namespace caf::raft
