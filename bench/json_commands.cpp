// 64 clients send commands as JSON to the leader of three members, and in turn PUTs to the
// leader of three kvnodes. Each member is a process.

#include "lib/counter.hpp"
#include "lib/counter_cluster.hpp"
#include "lib/figures.hpp"
#include "lib/load.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include <string>

using namespace bench;

namespace {

/// @param cpu Returns the CPU time of the leader, in seconds.
void measure(const std::string& name, uint16_t port,
             const std::function<std::string()>& next,
             const std::function<double()>& cpu, const options& opts,
             figures& got) {
  load job{.ports = {port},
           .connections = 64,
           .next = std::ref(next),
           .warm_up = {},
           .span = opts.span};
  // The first run warms up.
  run_load(job);
  auto before = cpu();
  auto result = run_load(job);
  keep(got, name, result);
  got.add(name + "_cpu_us",
          1e6 * (cpu() - before) / static_cast<double>(result.done));
}

void measure_puts(const options& opts, figures& got) {
  harness::cluster servers{{.where = opts.dir}};
  servers.start_all();
  auto leader = servers.await_leader();
  auto cpu = [&] {
    return harness::cpu_seconds(servers.process(leader).pid());
  };
  measure("put", servers.http_port(leader), puts(), cpu, opts, got);
}

void measure_json(const options& opts, bool with_keys, figures& got) {
  counter_cluster members{opts};
  auto& leader = members.leader();
  auto port = harness::free_port();
  leader.ask(fmt::format("serve {}", port), harness::seconds(30));
  auto cpu = [&] { return leader.cpu(); };
  auto next = [with_keys, key = uint64_t{0}]() mutable {
    auto text = http_text("POST", "/groups/north/deposit", R"({"amount":5})");
    if (with_keys)
      text.insert(text.find('\n') + 1,
                  fmt::format("Idempotency-Key: {:036}\r\n", ++key));
    return text;
  };
  measure(with_keys ? "with_key" : "json", port, next, cpu, opts, got);
}

void run(const options& opts) {
  figures got;
  for (size_t i = 0; i < opts.runs; ++i) {
    measure_puts(opts, got);
    measure_json(opts, false, got);
    measure_json(opts, true, got);
  }
  fmt::print("{:9} {:28} {:24} {}\n", "request", "1/s (min .. max)",
             "CPU us of the leader", "in PUTs");
  for (std::string x : {"put", "json", "with_key"})
    fmt::print("{:9} {:28} {:24} {:.2f}\n", x, got.show(x + "_rate", 0),
               got.show(x + "_cpu_us", 1),
               got.ratio_of(x + "_rate", "put_rate"));
  got.print_json(opts, "json_commands");
}

} // namespace

int main(int argc, char** argv) {
  if (argc > 1 && std::string{argv[1]} == "--member")
    return become_counter({argv + 2, argv + argc});
  return answer(
    argc, argv,
    "64 clients: how fast are commands as JSON, beside kvnode's PUTs?", run,
    [](CLI::App& app) { app.get_option("--runs")->default_val(5); });
}
