#include "caf/raft/testing/sim/sim_transport.hpp"

#include "caf/raft/testing/sim/sim_connection_hosts.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace caf::raft::testing {

namespace {

/// One end of a simulated connection.
class sim_stream : public observed_stream {
public:
  sim_stream(sim_network& net, sim_network::direction_id towards)
    : net_(net),
      towards_(towards) {
    // nop
  }

  void on_queued(const wire::frame_ptr& frame, lane by) override {
    net_.queue(towards_, frame, by);
  }

  void out(const wire::frame_ptr& frame) override {
    net_.send(towards_, frame);
  }

  void out_sealed(bytes_view sealed, const wire::frame_ptr& content) override {
    net_.send_sealed(towards_, sealed, content);
  }

  size_t outstanding() const override {
    return net_.underway(towards_);
  }

  void close() override {
    net_.close(towards_);
  }

private:
  sim_network& net_;
  sim_network::direction_id towards_;
};

} // namespace

sim_transport::sim_transport(sim_network& net, sim_system& sys,
                             server_id member, tls_policy_ptr tls,
                             sim_release release)
  : net_(net),
    sys_(sys),
    member_(member),
    tls_(std::move(tls)),
    release_(release) {
  // nop
}

outgoing_connection_actor sim_transport::connect(const std::string& address,
                                                 const hello& me,
                                                 peer_actor owner) {
  if (ended_)
    return outgoing_connection_actor{};
  auto towards = net_.open({me.id, me.incarnation}, address);
  auto greeting = me;
  greeting.release = number_of(release_);
  auto result
    = spawn_at<sim_outgoing_state>(sys_.system(), placement::scheduled,
                                   std::make_shared<sim_stream>(net_, towards),
                                   greeting, std::move(owner), tls_, address);
  net_.set_owner(sim_network::other(towards), result);
  return result;
}

result_of<std::string> sim_transport::listen(const std::string& address,
                                             node_actor owner) {
  if (ended_)
    return failure{errc::rejected, "the process has ended"};
  net_.listen(address, member_, [this, owner](auto towards) -> stream_owner {
    return spawn_at<sim_incoming_state>(
      sys_.system(), placement::scheduled,
      std::make_shared<sim_stream>(net_, sim_network::other(towards)), owner,
      tls_, release_);
  });
  return address;
}

void sim_transport::stop_listening() {
  if (!ended_)
    net_.stop_listening(member_);
}

} // namespace caf::raft::testing
