#include "caf/raft/support/headroom.hpp"

#include "caf/raft/detail/owned_descriptor.hpp"
#include "caf/raft/support/countdown.hpp"

#include <sys/eventfd.h>

#include <chrono>
#include <system_error>
#include <thread>
#include <vector>

namespace caf::raft {

namespace {

bool can_open(size_t count) {
  std::vector<detail::owned_descriptor> all;
  while (all.size() < count)
    if (all.emplace_back(::eventfd(0, EFD_CLOEXEC)).fd() < 0)
      return false;
  return true;
}

bool can_start(size_t count) {
  countdown tried{1};
  std::vector<std::jthread> all;
  all.reserve(count);
  auto result = true;
  try {
    while (all.size() < count)
      all.emplace_back([&tried] {
        tried.wait_until(std::chrono::steady_clock::time_point::max());
      });
  } catch (const std::system_error&) {
    result = false;
  }
  tried.report();
  return result;
}

} // namespace

result_of<done> check_headroom(size_t descriptors, size_t threads) {
  if (!can_open(descriptors))
    return failure{errc::rejected,
                   "this process has too many open files. Raise its limit "
                   "(ulimit -n, or LimitNOFILE of systemd)"};
  if (!can_start(threads))
    return failure{errc::rejected,
                   "this process cannot start more threads. Raise its limit "
                   "(ulimit -u, or TasksMax of systemd), or let groups share "
                   "threads with node_settings::machine_threads"};
  return done{};
}

} // namespace caf::raft
