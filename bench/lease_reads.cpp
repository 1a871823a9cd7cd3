// Compares lease reads with linearizable ones, in turns: as GETs of kvnode, and at
// the typed handle. Local reads need no proof at all, so they show the ceiling.

#include "lib/counter.hpp"
#include "lib/counter_cluster.hpp"
#include "lib/figures.hpp"
#include "lib/load.hpp"

#include <fmt/format.h>

#include <string>

using namespace bench;

namespace {

constexpr size_t keys = 1000;
constexpr size_t counts[]{1, 256};

load_result measure(const options& opts, uint16_t port, size_t connections,
                    const char* parameters) {
  auto next = [parameters, i = size_t{0}]() mutable {
    return http_text("GET",
                     fmt::format("/kv/key-{}{}", ++i % keys, parameters));
  };
  auto result = run_load({.ports = {port},
                          .connections = connections,
                          .next = next,
                          .warm_up = opts.span / 10,
                          .span = opts.span});
  if (result.failed != 0)
    fmt::print("{} requests failed\n", result.failed);
  return result;
}

void compare_gets(const options& opts, figures& got) {
  harness::cluster servers{{.where = opts.dir}};
  servers.start_all();
  auto leader = servers.await_leader();
  write_all(servers.client(leader), keys);
  std::pair<const char*, size_t> places[]{
    {"leader", leader}, {"follower", leader % servers.size() + 1}};
  fmt::print("{:10} {:>7} {:25} {:25} {:25} {:25} {}\n", "GET at", "clients",
             "p50: lease / linearizable", "rate: the same",
             "rate: local / linearizable", "lease: p50 ms", "GET/s");
  for (auto& [place, id] : places)
    for (auto connections : counts) {
      auto name = fmt::format("{}_{}", place, connections);
      auto port = servers.http_port(id);
      for (size_t run = 0; run < opts.runs; ++run) {
        auto usual = measure(opts, port, connections, "");
        auto lease = measure(opts, port, connections, "?consistency=lease");
        auto local = measure(opts, port, connections, "?consistency=local");
        got.add(name + "_p50_ratio", lease.p50_ms / usual.p50_ms);
        got.add(name + "_rate_ratio", lease.rate() / usual.rate());
        got.add(name + "_local_ratio", local.rate() / usual.rate());
        got.add(name + "_p50_ms", lease.p50_ms);
        got.add(name + "_rate", lease.rate());
      }
      fmt::print("{:10} {:7} {:25} {:25} {:26} {:25} {}\n", place, connections,
                 got.show(name + "_p50_ratio", 2),
                 got.show(name + "_rate_ratio", 2),
                 got.show(name + "_local_ratio", 2), got.show(name + "_p50_ms"),
                 got.show(name + "_rate", 0));
    }
}

void compare_queries(const options& opts, figures& got) {
  counter_cluster cluster{opts};
  cluster.rate_at_leader("linearizable", 256);
  fmt::print("\n{:10} {:>7} {:26} {:26} {}\n", "handle at", "open",
             "rate: lease / linearizable", "rate: local / linearizable",
             "lease: queries/s");
  for (auto open : counts) {
    auto name = fmt::format("handle_{}", open);
    for (size_t run = 0; run < opts.runs; ++run) {
      auto usual = cluster.rate_at_leader("linearizable", open);
      auto lease = cluster.rate_at_leader("lease", open);
      auto local = cluster.rate_at_leader("local", open);
      got.add(name + "_rate_ratio", lease / usual);
      got.add(name + "_local_ratio", local / usual);
      got.add(name + "_rate", lease);
    }
    fmt::print("{:10} {:7} {:26} {:26} {}\n", "leader", open,
               got.show(name + "_rate_ratio", 2),
               got.show(name + "_local_ratio", 2), got.show(name + "_rate", 0));
  }
}

void run(const options& opts) {
  figures got;
  compare_gets(opts, got);
  compare_queries(opts, got);
  got.print_json(opts, "lease_reads");
}

} // namespace

int main(int argc, char** argv) {
  if (argc > 1 && std::string{argv[1]} == "--member")
    return become_counter({argv + 2, argv + argc});
  return answer(argc, argv,
                "How much faster are lease reads than linearizable ones?", run);
}
