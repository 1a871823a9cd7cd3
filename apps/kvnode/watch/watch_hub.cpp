#include "kvnode/watch/watch_hub.hpp"

#include <utility>

namespace kvnode {

watch_hub::watch_hub(std::shared_ptr<change_source> changes,
                     std::function<void()> wake)
  : changes_(std::move(changes)),
    wake_(std::move(wake)) {
  // nop
}

watch_hub::~watch_hub() = default;

raft::time_point watch_hub::turn(raft::time_point, bool) {
  return raft::time_point::max();
}

void watch_hub::took(raft::timespan) {
  // nop
}

} // namespace kvnode
