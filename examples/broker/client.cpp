// A client of the broker. It pushes the texts into a queue, or else pops one. It needs the
// address of any node, and finds the queue wherever that is.

#include "queue.hpp"

#include "caf/raft/remote_catalog.hpp"

#include <fmt/format.h>

using namespace caf::raft;

int main(int argc, char** argv) try {
  if (argc < 3)
    throw std::runtime_error{"usage: broker-client ADDRESS QUEUE [TEXT...]"};
  caf::actor_system_config cfg;
  configure(cfg);
  caf::actor_system sys{cfg};
  remote_catalog<queue> catalog{sys, {argv[1]}};
  if (argc > 3)
    ask(*catalog, in_catalog::create{argv[2]}).value(); // Unless it exists.
  auto group = *ask(*catalog, in_catalog::open{argv[2]});
  for (auto i = 3; i < argc; ++i)
    fmt::print("length: {}\n", *ask(group, as_client::once{}, push{argv[i]}));
  if (argc == 3)
    fmt::print("{}\n",
               ask(group, as_client::once{}, pop{})->value_or("(empty)"));
} catch (const std::exception& ex) {
  fmt::print(stderr, "{}\n", ex.what());
  return 1;
}
