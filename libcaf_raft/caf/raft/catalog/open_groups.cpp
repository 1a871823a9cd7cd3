#include "caf/raft/catalog/open_groups.hpp"

namespace caf::raft::in_catalog {

open_groups::~open_groups() {
  for (auto& [id, x] : all_)
    if (env_.sessions.covers_all_commands)
      // This closes its session, too.
      post_from_outside(actor_cast<receiver_of<leave>>(x.front), leave{});
    else
      post_from_outside(x.client, close_client{});
}

/// A group keeps its handle when it moves, since the application may have stored it.
const open_groups::group&
open_groups::open(const group_info& x, std::vector<std::string> addresses) {
  auto& result = all_[x.id];
  // The application may have sent it `leave`.
  if (!result.client
      || result.client->getf(abstract_actor::is_terminated_flag)) {
    auto& sys = env_.self->system();
    result.name = x.name;
    result.client = spawn_remote_client(
      sys, io_thread_if_any(sys), env_.dial, {}, env_.description,
      {x.id, x.name, actor_cast<receiver_of<locate_group>>(env_.self),
       env_.sessions.request_timeout, env_.cluster});
    result.front = detail::spawn_front(result.client, env_.sessions,
                                       env_.types.requests);
  }
  post(env_.self, result.client, group_located{std::move(addresses)});
  return result;
}

const open_groups::group* open_groups::find(group_id id) const {
  auto i = all_.find(id);
  return i == all_.end() ? nullptr : &i->second;
}

std::vector<group_id> open_groups::ids() const {
  std::vector<group_id> result;
  result.reserve(all_.size());
  for (auto& [id, x] : all_)
    result.push_back(id);
  return result;
}

void open_groups::close_removed(group_id id) {
  if (auto found = all_.extract(id))
    post(env_.self, found.mapped().client, close_client{.is_removed = true});
}

} // namespace caf::raft::in_catalog
