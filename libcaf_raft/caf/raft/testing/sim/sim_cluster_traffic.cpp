#include "caf/raft/core/messages.hpp"
#include "caf/raft/testing/sent_once.hpp"
#include "caf/raft/testing/sim_cluster.hpp"

// Events of the network.

namespace caf::raft::testing {

const sent_once& sim_cluster::traffic() const {
  return *traffic_;
}

void sim_cluster::on_sent(uint64_t number, uint64_t connection, server_id to,
                          const envelope& msg) {
  mix(to.value);
  mix(core::term_of(msg.body).value);
  rules_.on_sent(to, msg);
  rules_.check_sleep(connection, to, msg);
  rules_.check_drain(connection, to, msg);
  // If the network repeats messages, a refusal may arrive twice, and what was
  // sent in between is sent again. Scenarios hold messages back until they
  // count as lost.
  auto again = traffic_->on_sent(number, connection, to, msg);
  if (again && !cfg_.in_order && cfg_.network.repeat_permille == 0
      && net_.conditions().repeat_permille == 0)
    rules_.complain(*again);
  if (cfg_.events)
    tell(message_sent{number, core::sender_of(msg.body).id, to, msg.group,
                      msg.body});
}

void sim_cluster::on_arrived(uint64_t number) {
  traffic_->on_gone(number);
  tell(message_arrived{number});
}

void sim_cluster::on_lost(uint64_t number) {
  traffic_->on_gone(number);
  tell(message_lost{number});
}

void sim_cluster::on_link_changed(const link_changed& event) {
  tell(event);
}

} // namespace caf::raft::testing
