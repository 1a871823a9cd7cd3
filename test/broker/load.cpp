// The clients of scripts/check-broker. Their queues are named 0, 1, and so on.
//
//     broker_load write|idle|read COUNT ADDRESS...
//
// `write` pushes into all queues until SIGTERM, and fails if an answer shows that a text
// was lost or pushed twice. `idle` uses each handle once, and keeps them until SIGTERM. Both
// say "ready" on stderr. All three print the length of each queue at their end.

#include "../../examples/broker/queue.hpp"

#include "caf/raft/remote_catalog.hpp"

#include <fmt/format.h>

#include <atomic>
#include <csignal>
#include <future>

using namespace caf::raft;

namespace {

struct known_queue {
  group_of<queue> handle;
  uint64_t length = 0;
};

template <class Handle, class Request>
auto insist(const Handle& to, const Request& x) {
  auto result = ask(to, x);
  for (auto i = 0; i < 5 && !result; ++i)
    result = ask(to, x);
  return std::move(result).value();
}

/// Calls `f` with each number below `count`, on several threads.
void for_each_number(size_t count, const std::function<void(size_t)>& f) {
  std::atomic<size_t> next = 0;
  std::vector<std::future<void>> threads(16);
  for (auto& x : threads)
    x = std::async(std::launch::async, [&] {
      for (auto i = next++; i < count; i = next++)
        f(i);
    });
  for (auto& x : threads)
    x.get();
}

void push_one(known_queue& to) {
  as_client::once how{.within = std::chrono::seconds(60)};
  if (auto found = *ask(to.handle, how, push{"text"}); found != ++to.length)
    throw std::runtime_error{
      fmt::format("a queue has {} texts instead of {}", found, to.length)};
}

} // namespace

int main(int argc, char** argv) try {
  if (argc < 4)
    return 2;
  std::string mode = argv[1];
  sigset_t stop{};
  sigaddset(&stop, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &stop, nullptr);
  caf::actor_system_config cfg;
  configure(cfg);
  caf::actor_system sys{cfg};
  remote_catalog<queue> catalog{sys, {argv + 3, argv + argc}};
  std::vector<known_queue> all(std::stoul(argv[2]));
  for_each_number(all.size(), [&](size_t i) {
    if (mode == "write")
      insist(*catalog, in_catalog::create{std::to_string(i)});
    all[i].handle = insist(*catalog, in_catalog::open{std::to_string(i)});
    all[i].length = insist(all[i].handle, length{});
  });
  if (mode != "read")
    fmt::print(stderr, "ready\n");
  for (timespec pause{1, 0};
       mode != "read" && sigtimedwait(&stop, nullptr, &pause) < 0;)
    if (mode == "write")
      for_each_number(all.size(), [&](size_t i) { push_one(all[i]); });
  for (auto& x : all)
    fmt::print("{}\n", x.length);
} catch (const std::exception& ex) {
  fmt::print(stderr, "{}\n", ex.what());
  return 1;
}
