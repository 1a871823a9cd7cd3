#include "caf/raft/compat/unsent_data.hpp"

#include "caf/raft/compat/middleman.hpp"

#include <caf/actor_system.hpp>
#include <caf/io/broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/network/multiplexer.hpp>

#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <chrono>
#include <map>
#include <memory>
#include <utility>

namespace caf::raft {

namespace {

constexpr auto time_for_unsent_data = std::chrono::seconds(2);

/// The descriptors of connections, with their inodes: CAF closes them without notice,
/// and their numbers are used again.
using known_sockets = std::map<int, ino_t>;

ino_t inode_of(int descriptor) {
  struct stat info = {};
  return fstat(descriptor, &info) == 0 ? info.st_ino : 0;
}

void forget_closed(known_sockets& xs) {
  std::erase_if(xs, [](auto& x) { return inode_of(x.first) != x.second; });
}

/// Runs between the last rounds of the event loop, which has no timers any more.
void break_at(io::network::multiplexer& loop,
              const std::shared_ptr<known_sockets>& open,
              std::chrono::steady_clock::time_point limit) {
  forget_closed(*open);
  if (std::chrono::steady_clock::now() >= limit) {
    for (auto [descriptor, inode] : *open)
      shutdown(descriptor, SHUT_RDWR);
  } else if (!open->empty()) {
    poll(nullptr, 0, 1);
    loop.post([&loop, open, limit] { break_at(loop, open, limit); });
  }
}

/// The broker forgets its connections before it tells of its end.
void note_connections(io::middleman& of) {
  // Each actor system has its own I/O thread.
  thread_local std::weak_ptr<known_sockets> noted;
  auto broker = broker_of_connections(of);
  if (!broker)
    return;
  auto open = noted.lock();
  if (!open) {
    noted = open = std::make_shared<known_sockets>();
    broker->attach_functor([&loop = of.backend(), open] {
      break_at(loop, open,
               std::chrono::steady_clock::now() + time_for_unsent_data);
    });
  }
  forget_closed(*open);
  auto* owner
    = static_cast<io::abstract_broker*>(actor_cast<abstract_actor*>(broker));
  for (auto& x : owner->connections()) {
    auto descriptor = static_cast<int>(x.id());
    open->emplace(descriptor, inode_of(descriptor));
  }
}

} // namespace

void limit_wait_for_peers(actor_system& sys) {
  auto& middleman = sys.middleman();
  middleman.backend().dispatch([&middleman] { note_connections(middleman); });
}

} // namespace caf::raft
