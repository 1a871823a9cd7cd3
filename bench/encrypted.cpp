// Compares two clusters of three members: a plain one, and one with TLS on both
// ports and tokens. Measures requests and new connections at their leaders, in
// turns.

#include "lib/figures.hpp"
#include "lib/load.hpp"

#include "process/support/cluster.hpp"

#include <fmt/format.h>

#include <future>

using namespace bench;

namespace {

constexpr size_t counts[]{1, 16, 64};
constexpr size_t keys = 1000;
constexpr size_t value_bytes = 256;

/// How many clients open new connections at the same time.
constexpr size_t connecting = 8;

/// One of the clusters.
struct side {
  std::string name;
  harness::cluster servers;

  /// The CPU time that all members have used, in microseconds.
  double cpu_us() {
    double result = 0;
    for (size_t id = 1; id <= servers.size(); ++id)
      result += harness::cpu_seconds(servers.process(id).pid()) * 1e6;
    return result;
  }
};

/// Opens one connection after the other, each for a single request.
/// @returns The number of connections.
size_t connect_until(harness::steady::time_point end,
                     harness::http_client client) {
  size_t result = 0;
  for (; harness::steady::now() < end; ++result) {
    auto answer = client.get("/livez");
    if (answer.status != 200)
      throw harness::failure{"a new connection failed: " + to_string(answer)};
    client.disconnect();
  }
  return result;
}

class comparison {
public:
  explicit comparison(const options& opts)
    : how_(opts),
      sides_{{"plain", harness::cluster{{.where = opts.dir}}},
             {"tls", harness::cluster{{.secured = true, .where = opts.dir}}}} {
    for (auto& each : sides_) {
      each.servers.start_all();
      write_all(each.servers.client(each.servers.await_leader()), keys);
    }
  }

  /// @param run Its number. The side that begins alternates with it.
  void take_turns(size_t run) {
    for (auto connections : counts) {
      auto requests = [&](const std::string& kind, auto next) {
        auto name = fmt::format("{}_{}", kind, connections);
        compare(run, name, [&](side& at) {
          return measure_requests(at, name, connections, next);
        });
      };
      requests("put", puts(value_bytes, keys));
      requests("get", gets(keys));
    }
    compare(run, "connect", [&](side& at) { return measure_connecting(at); });
  }

  void show() const {
    fmt::print("{:3} {:>7} | {:>14} {:20} | {:>14} | {:>14} | {:>12} | {}\n",
               "", "clients", "requests/s", "ratio", "p50 ms", "p99 ms",
               "CPU us", "clients' CPU us");
    for (auto kind : {"put", "get"})
      for (auto connections : counts) {
        auto name = fmt::format("{}_{}", kind, connections);
        fmt::print("{:3} {:7} | {:>14} {:20} | {:>14} | {:>14} | {:>12} | {}\n",
                   kind, connections, both(name + "_rate", 0),
                   got_.show(name + "_ratio", 2), both(name + "_p50_ms", 2),
                   both(name + "_p99_ms", 2), both(name + "_cpu_us", 0),
                   both(name + "_load_cpu_us", 0));
      }
    fmt::print("new connections of {} clients, with one request each: {} a "
               "second, ratio {}; the leader's CPU: {} us\n",
               connecting, both("connect_rate", 0),
               got_.show("connect_ratio", 2), both("connect_cpu_us", 0));
    fmt::print("pairs: plain, with TLS and tokens; ratio: the second rate "
               "divided by the first\n");
  }

  const figures& got() const {
    return got_;
  }

private:
  /// @param measure Returns the rate of one side.
  void compare(size_t run, const std::string& name,
               const std::function<double(side&)>& measure) {
    double rates[2]{};
    for (auto i : {run % 2, (run + 1) % 2})
      rates[i] = measure(sides_[i]);
    got_.add(name + "_ratio", rates[1] / rates[0]);
  }

  double measure_requests(side& at, const std::string& name, size_t connections,
                          const std::function<std::string()>& next) {
    auto leader = at.servers.await_leader();
    auto before = at.cpu_us();
    auto result = run_load({.ports = {at.servers.http_port(leader)},
                            .connections = connections,
                            .next = next,
                            .warm_up = std::chrono::milliseconds(0),
                            .span = how_.span,
                            .access = at.servers.access()});
    auto full = at.name + "_" + name;
    keep(got_, full, result);
    got_.add(full + "_cpu_us",
             (at.cpu_us() - before) / static_cast<double>(result.done));
    return result.rate();
  }

  double measure_connecting(side& at) {
    auto leader = at.servers.await_leader();
    auto pid = at.servers.process(leader).pid();
    auto cpu_before = harness::cpu_seconds(pid);
    auto start = harness::steady::now();
    std::vector<std::future<size_t>> clients;
    clients.reserve(connecting);
    for (size_t i = 0; i < connecting; ++i)
      clients.push_back(std::async(std::launch::async, connect_until,
                                   start + how_.span,
                                   at.servers.client(leader)));
    double done = 0;
    for (auto& each : clients)
      done += static_cast<double>(each.get());
    auto rate = done / harness::seconds_since(start);
    got_.add(at.name + "_connect_rate", rate);
    got_.add(at.name + "_connect_cpu_us",
             (harness::cpu_seconds(pid) - cpu_before) * 1e6 / done);
    return rate;
  }

  /// The medians of both sides.
  std::string both(const std::string& name, int digits) const {
    return fmt::format("{:.{}f}, {:.{}f}", got_.median_of("plain_" + name),
                       digits, got_.median_of("tls_" + name), digits);
  }

  options how_;
  side sides_[2];
  figures got_;
};

void run(const options& opts) {
  comparison all{opts};
  for (size_t run = 0; run < opts.runs; ++run)
    all.take_turns(run);
  all.show();
  all.got().print_json(opts, "encrypted");
}

} // namespace

int main(int argc, char** argv) {
  return answer(argc, argv,
                "TLS on both ports, and tokens: what do they cost at the "
                "leader, compared with a plain cluster?",
                run);
}
