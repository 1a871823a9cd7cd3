// A node of a bank with a group for each branch (docs/library/messages.md). Its console and
// its JSON are 100 ports above its own address, and the port for C++ clients 200.

#include "branch.hpp"

#include "caf/raft/admin/as_json.hpp"
#include "caf/raft/remote_catalog.hpp"

#include <fmt/format.h>

#include <csignal>

template <class Branch>
void serve(const raft::node_settings& me) {
  sigset_t stop{};
  sigaddset(&stop, SIGINT);
  sigaddset(&stop, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &stop, nullptr);
  caf::actor_system_config cfg;
  raft::configure(cfg);
  caf::actor_system sys{cfg};
  auto here = raft::node::start(sys, me).value();
  auto catalog = *here->spawn_catalog<Branch>();
  auto colon = here->address().rfind(':');
  auto port = std::stoi(here->address().substr(colon + 1));
  raft::publish_catalog(catalog, port + 200, here->address().substr(0, colon))
    .value();
  raft::admin::server_settings http{.name = "bank",
                                    .port = uint16_t(port + 100)};
  http.json = {raft::admin::as_json<branch, deposit, transfer, total>(catalog)};
  auto console = raft::admin::serve(*here, http).value();
  fmt::print(stderr, "console: http://{}\n", console->address());
  auto signal = 0;
  sigwait(&stop, &signal);
}

int main(int argc, char** argv) try {
  std::string version = argc > 4 ? argv[1] : "";
  if (version != "v1" && version != "v2")
    throw std::runtime_error{"usage: bank-node v1|v2 ID DIR ADDRESS..."};
  auto run = version == "v1" ? &serve<branch> : &serve<branch_v2>;
  run({.id = raft::server_id{std::stoul(argv[2])},
       .members = {argv + 4, argv + argc},
       .data_dir = argv[3]});
} catch (const std::exception& ex) {
  fmt::print(stderr, "{}\n", ex.what());
  return 1;
}
