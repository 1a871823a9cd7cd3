#include "caf/raft/catalog/open_groups.hpp"

namespace caf::raft::in_catalog {

namespace {

/// The application may have sent `leave` to a handle.
template <class Handle>
bool is_running(const Handle& x) {
  return x && !x->getf(abstract_actor::is_terminated_flag);
}

} // namespace

open_groups::~open_groups() {
  for (auto& [id, x] : all_)
    if (env_.sessions.covers_all_commands && is_running(x.front))
      // This closes its session, too.
      post_from_outside(actor_cast<receiver_of<leave>>(x.front), leave{});
    else
      post_from_outside(x.client, close_client{});
}

open_groups::group& open_groups::with_client(const group_info& x) {
  auto& result = all_[x.id];
  if (!is_running(result.client)) {
    auto& sys = env_.self->system();
    result = {x.name, {}, {}, {}};
    result.client = spawn_remote_client(
      sys, io_thread_if_any(sys), env_.dial, {}, env_.description,
      {x.id, x.name, actor_cast<receiver_of<locate_group>>(env_.self),
       env_.sessions.request_timeout, env_.cluster});
  }
  return result;
}

/// A group keeps its handle when it moves, since the application may have stored it.
const open_groups::group&
open_groups::open(const group_info& x, std::vector<std::string> addresses) {
  auto& result = with_client(x);
  if (!is_running(result.front))
    result.front = detail::spawn_front(result.client, env_.sessions,
                                       env_.types.requests);
  post(env_.self, result.client, group_located{std::move(addresses)});
  return result;
}

void open_groups::replace(group_id id, const group_info& next) {
  auto found = all_.extract(id);
  if (!found || !is_running(found.mapped().client))
    return;
  auto& former = found.mapped();
  auto fronts = former.more_fronts;
  fronts.insert(fronts.begin(), former.front);
  close_client order{.is_removed = true};
  for (auto& x : fronts)
    order.moved.push_back(actor_cast<receiver_of<submit, subscribe>>(x));
  post(env_.self, former.client, local_member_changed{});
  auto close = [client = former.client, order](void*) {
    post_from_outside(client, order);
  };
  auto& present = with_client(next);
  group_replaced news{present.client, {nullptr, close}};
  for (auto& x : fronts) {
    post(env_.self, actor_cast<receiver_of<group_replaced>>(x), news);
    (present.front ? present.more_fronts.emplace_back() : present.front) = x;
  }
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
