// A node of a message broker with a group for each queue (docs/library/groups.md). Its
// console is 100 ports above its own address, and the port for clients 200.

#include "queue.hpp"

#include "caf/raft/admin.hpp"
#include "caf/raft/backup.hpp"
#include "caf/raft/remote_catalog.hpp"

#include <fmt/format.h>

#include <csignal>

using namespace caf::raft;

void serve(const node_settings& me) {
  sigset_t stop{};
  sigaddset(&stop, SIGINT);
  sigaddset(&stop, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &stop, nullptr);
  caf::actor_system_config cfg;
  configure(cfg);
  caf::actor_system sys{cfg};
  auto here = node::start(sys, me).value();
  auto catalog = *here->spawn_catalog<queue>(
    {.groups = {.recent_log_bytes = 64 << 10},
     .placement = {.replace_after = std::chrono::seconds(10),
                   .rebalance = true},
     .halt_failed_groups = true});
  auto colon = here->address().rfind(':');
  auto port = std::stoi(here->address().substr(colon + 1));
  publish_catalog(catalog, port + 200, here->address().substr(0, colon))
    .value();
  auto console = admin::serve(*here,
                              {.name = "broker", .port = uint16_t(port + 100)})
                   .value();
  fmt::print(stderr, "console: http://{}\n", console->address());
  auto signal = 0;
  sigwait(&stop, &signal);
}

int main(int argc, char** argv) try {
  std::string command = argc > 3 ? argv[1] : "";
  if (command == "salvage")
    fmt::print(
      "{}", in_backup::salvage<queue>({argv + 3, argv + argc}, argv[2])->text);
  else if (command == "start" || command == "join")
    serve({.id = server_id{std::strtoul(argv[2], nullptr, 10)},
           .members = {argv + 4, argv + argc},
           .data_dir = argv[3],
           .join = command == "join"});
  else
    throw std::runtime_error{"usage: broker-node start|join ID DIR ADDRESS...\n"
                             "       broker-node salvage FILE DIR..."};
} catch (const std::exception& ex) {
  fmt::print(stderr, "{}\n", ex.what());
  return 1;
}
