// A replicated counter in a CAF application. This example runs its three nodes
// in one process; a real application runs each on its own machine.
//
//     counter [--serve] [DIRECTORY [ADDRESS ADDRESS ADDRESS]]
//
// With --serve, it runs until its input ends. Each node has a console, metrics and
// health checks, at a port 100 above its own.

#include "caf/raft/admin.hpp"
#include "caf/raft/all.hpp"

#include <caf/all.hpp>
#include <fmt/format.h>

#include <cstdio>
#include <filesystem>

struct add {
  int64_t amount = 0;
};

struct total {};

struct counter {
  using commands = caf::raft::list<add>;
  using queries = caf::raft::list<total>;
  static constexpr bool quick = true;
  static constexpr bool snapshots = true; // All members are the state.

  int64_t apply(caf::raft::index_t, const add& x) {
    return sum += x.amount;
  }

  int64_t query(const total&) const {
    return sum;
  }

  int64_t sum = 0;
};

CAF_RAFT_REGISTER(counter)

int main(int argc, char** argv) {
  using namespace std::chrono_literals;
  auto serves = argc > 1 && std::string_view{argv[1]} == "--serve";
  if (serves) {
    --argc;
    ++argv;
  }
  auto base = argc > 1 ? std::filesystem::path{argv[1]}
                       : std::filesystem::temp_directory_path() / "counter";
  std::vector<std::string> members{"127.0.0.1:9021", "127.0.0.1:9022",
                                   "127.0.0.1:9023"};
  if (argc == 5)
    members.assign(argv + 2, argv + argc);
  caf::actor_system_config cfg;
  caf::raft::configure(cfg);
  caf::actor_system sys{cfg};
  std::vector<std::unique_ptr<caf::raft::node>> nodes;
  std::vector<caf::raft::group_of<counter>> groups;
  std::vector<std::unique_ptr<caf::raft::admin::server>> admins;
  for (uint64_t id = 1; id <= members.size(); ++id) {
    caf::raft::node_settings me;
    me.id = caf::raft::server_id{id};
    me.members = members;
    me.data_dir = (base / fmt::format("counter-{}", id)).string();
    auto started = caf::raft::node::start(sys, me);
    if (!started) {
      fmt::print(stderr, "{}\n", started.error().text);
      return 1;
    }
    nodes.push_back(std::move(*started));
    groups.push_back(*nodes.back()->spawn_group<counter>());
    if (!serves)
      continue;
    auto peers = nodes.back()->address();
    auto port = static_cast<uint16_t>(
      std::stoi(peers.substr(peers.rfind(':') + 1)) + 100);
    auto admin = caf::raft::admin::serve(*nodes.back(),
                                         {.name = "counter", .port = port});
    if (!admin) {
      fmt::print(stderr, "{}\n", admin.error().text);
      return 1;
    }
    fmt::print("console of member {}: http://{}\n", id, (*admin)->address());
    admins.push_back(std::move(*admin));
  }
  fmt::print("added 5: {}\n", *caf::raft::ask(groups[0], add{5}));
  fmt::print("member 3 reads {}\n", *caf::raft::ask(groups[2], total{}));
  std::fflush(stdout);
  while (serves && std::getchar() != EOF)
    continue;
  for (auto& x : nodes)
    x->stop(5s);
}
