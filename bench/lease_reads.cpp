// Compares GETs with `?consistency=lease` with linearizable ones, in turns.

#include "lib/figures.hpp"
#include "lib/load.hpp"

#include <fmt/format.h>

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

void run(const options& opts) {
  harness::cluster servers{{.where = opts.dir}};
  servers.start_all();
  auto leader = servers.await_leader();
  write_all(servers.client(leader), keys);
  std::pair<const char*, size_t> places[]{
    {"leader", leader}, {"follower", leader % servers.size() + 1}};
  figures got;
  fmt::print("{:10} {:>7} {:25} {:25} {:25} {}\n", "at", "clients",
             "p50: lease / linearizable", "rate: the same", "lease: p50 ms",
             "GET/s");
  for (auto& [place, id] : places)
    for (auto connections : counts) {
      auto name = fmt::format("{}_{}", place, connections);
      auto port = servers.http_port(id);
      for (size_t run = 0; run < opts.runs; ++run) {
        auto usual = measure(opts, port, connections, "");
        auto lease = measure(opts, port, connections, "?consistency=lease");
        got.add(name + "_p50_ratio", lease.p50_ms / usual.p50_ms);
        got.add(name + "_rate_ratio", lease.rate() / usual.rate());
        got.add(name + "_p50_ms", lease.p50_ms);
        got.add(name + "_rate", lease.rate());
      }
      fmt::print("{:10} {:7} {:25} {:25} {:25} {}\n", place, connections,
                 got.show(name + "_p50_ratio", 2),
                 got.show(name + "_rate_ratio", 2), got.show(name + "_p50_ms"),
                 got.show(name + "_rate", 0));
    }
  got.print_json(opts, "lease_reads");
}

} // namespace

int main(int argc, char** argv) {
  return answer(argc, argv,
                "GETs of 256 bytes: how much faster are lease reads than "
                "linearizable ones?",
                run);
}
