#include "caf/raft/catalog/catalog_copy.hpp"

namespace caf::raft::in_catalog {

task<result_of<done>> catalog_copy::catch_up() {
  auto last = co_await in_actor::request(own, last_command{});
  if (!last)
    co_return last.error();
  if (*last > state.last.value) {
    auto id = self->new_request_id(message_priority::normal);
    waiting_.emplace(*last, id.response_id());
    detail::response_of<done> reached{{.id = id}};
    std::ignore = co_await reached;
  }
  co_return done{};
}

void catalog_copy::wake_waiting() {
  while (!waiting_.empty() && waiting_.begin()->first <= state.last.value)
    self->enqueue(
      detail::parcel_from(nullptr, waiting_.extract(waiting_.begin()).mapped(),
                          caf::message{}),
      self->context());
}

} // namespace caf::raft::in_catalog
