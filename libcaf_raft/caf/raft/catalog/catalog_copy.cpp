#include "caf/raft/catalog/catalog_copy.hpp"

#include "caf/raft/cluster/group_health.hpp"

namespace caf::raft::in_catalog {

task<result_of<done>> catalog_copy::catch_up() {
  auto last = co_await in_actor::request(own, last_command{});
  if (!last)
    co_return last.error();
  if (*last > state.last.value) {
    auto id = self->new_request_id(message_priority::normal);
    waiting_.emplace(*last, id);
    std::ignore = co_await suspend(id);
  }
  co_return done{};
}

task<> catalog_copy::avoid(avoid_nodes x) {
  auto ok = co_await commit(x);
  if (!ok)
    co_return;
  for (auto& y : x.begun)
    node.actors.say.of_group(y.id).warning(
      "the group keeps away from a node for a while: " + y.reason);
}

bool catalog_copy::note_directories(const configuration& nodes) {
  if (state.runs_version_3)
    return false;
  auto before = std::exchange(state.directories, directories_of(nodes));
  return before != state.directories;
}

void catalog_copy::wake_waiting() {
  while (!waiting_.empty() && waiting_.begin()->first <= state.last.value)
    resume(waiting_.extract(waiting_.begin()).mapped());
}

void catalog_copy::resume(message_id id) {
  self->enqueue(detail::parcel_from(nullptr, id.response_id(), caf::message{}),
                self->context());
}

} // namespace caf::raft::in_catalog
