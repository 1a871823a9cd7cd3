// Checks that commands in sessions are applied once, with real processes, and
// measures what sessions cost.

#include "lib/counter.hpp"
#include "lib/counter_cluster.hpp"
#include "lib/figures.hpp"
#include "lib/lossy_proxy.hpp"

#include "process/support/waiting.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include <list>
#include <string>
#include <vector>

using namespace bench;

namespace {

void count_through_faults(const options& opts, uint64_t count) {
  counter_cluster cluster{opts};
  cluster.leader();
  std::list<lossy_proxy> proxies;
  std::vector<std::string> addresses;
  for (auto port : cluster.ports())
    addresses.push_back(
      fmt::format("127.0.0.1:{}", proxies.emplace_back(port).port()));
  auto begin = harness::steady::now();
  counting_clients clients{addresses, 16, count};
  // Faults follow the progress, so that a run of any size has all of them.
  uint64_t faults = opts.smoke ? 2 : 40;
  for (uint64_t i = 1; i <= faults; ++i) {
    clients.run_until(count * i / (faults + 1), [&] {
      if (i % 2 == 0)
        cluster.kill_leader();
    });
    for (auto& x : proxies)
      x.drop_next_answers();
  }
  clients.run_until(count);
  size_t drops = 0;
  for (auto& x : proxies)
    drops += x.drops();
  auto total = clients.total();
  fmt::print("{} increments in {:.1f} s; {} leaders killed, answers dropped {} "
             "times, {} fates asked for: the counter is {}\n",
             count, harness::seconds_since(begin), faults / 2, drops,
             clients.fates(), total);
  if (total != count || !clients.has_each_answer_once() || drops == 0)
    throw harness::failure{"the counter or its answers are wrong"};
}

void compare_rates(const options& opts) {
  counter_cluster cluster{opts};
  figures got;
  cluster.rate_at_leader("once", 256);
  fmt::print("{:>4} | {:28} | {:28} | {}\n", "open", "plain, commands/s",
             "once, commands/s", "ratio");
  for (size_t open : {1, 16, 256}) {
    auto name = [&](auto* x) { return fmt::format("{}_{}", x, open); };
    for (size_t run = 0; run < opts.runs; ++run) {
      auto plain = cluster.rate_at_leader("plain", open);
      auto once = cluster.rate_at_leader("once", open);
      got.add(name("plain"), plain);
      got.add(name("once"), once);
      got.add(name("ratio"), once / plain);
    }
    fmt::print("{:4} | {:28} | {:28} | {}\n", open, got.show(name("plain"), 0),
               got.show(name("once"), 0), got.show(name("ratio")));
  }
  fmt::print("at the typed handle of the leader; target: at least 0.95\n");
  got.print_json(opts, "once");
}

} // namespace

int main(int argc, char** argv) {
  if (argc > 1 && std::string{argv[1]} == "--member")
    return become_counter({argv + 2, argv + argc});
  uint64_t count = 1'000'000;
  std::string only;
  return answer(
    argc, argv,
    "Is a counter exact while answers are lost and leaders die? What do "
    "sessions cost?",
    [&](const options& opts) {
      if (only != "rate")
        count_through_faults(opts, opts.smoke ? 2000 : count);
      if (only != "count")
        compare_rates(opts);
    },
    [&](CLI::App& app) {
      app.add_option("--count", count, "Number of increments")
        ->check(CLI::Range(1000, 1'000'000'000));
      app.add_option("--only", only, "Run only one part")
        ->check(CLI::IsMember({"count", "rate"}));
    });
}
