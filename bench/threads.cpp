// 256 clients write to and read from the leader of three members, which serves
// them with 1, 2 and 4 threads. Measures the CPU time of each of its threads
// per request: the busiest one limits the rate, however many cores there are.
// A server that only receives and sends shows how much of that is the system's.

#include "lib/bare_server.hpp"
#include "lib/figures.hpp"
#include "lib/load.hpp"

#include "process/support/cluster.hpp"

#include <fmt/format.h>

#include <unistd.h>

#include <algorithm>
#include <functional>
#include <map>
#include <string>

using namespace bench;

namespace {

constexpr size_t connections = 256;
constexpr size_t keys = 10'000;
constexpr size_t counts[]{1, 2, 4};

/// The CPU time of one request, in microseconds.
struct request_cost {
  /// The thread of consensus and of the state machine.
  double io = 0;
  /// The busiest of the threads that serve HTTP.
  double http = 0;
  /// The busiest of all others: that of the log, for writes.
  double other = 0;
  double all = 0;

  double busiest() const {
    return std::max({io, http, other});
  }
};

using thread_usages = std::map<pid_t, harness::thread_usage>;

request_cost cost_between(const thread_usages& before,
                          const thread_usages& after, size_t requests) {
  request_cost result;
  for (auto& [id, x] : after) {
    auto old = before.find(id);
    auto used = x.cpu_seconds
                - (old != before.end() ? old->second.cpu_seconds : 0);
    auto us = 1e6 * used / static_cast<double>(requests);
    auto& part = x.name == "caf.multiplexer" ? result.io
                 : x.name == "raft.http" || x.name == bare_server::thread_name
                   ? result.http
                   : result.other;
    part = std::max(part, us);
    result.all += us;
  }
  return result;
}

/// @param usages Returns the threads of the server.
void measure(const std::string& name, const load& job,
             const std::function<thread_usages()>& usages, figures& got) {
  run_load(job);
  auto before = usages();
  auto result = run_load(job);
  auto cost = cost_between(before, usages(), result.done);
  keep(got, name, result);
  got.add(name + "_io_us", cost.io);
  got.add(name + "_http_us", cost.http);
  got.add(name + "_other_us", cost.other);
  got.add(name + "_all_us", cost.all);
  // A short run may use less than the clock of the system can tell.
  if (cost.busiest() > 0)
    got.add(name + "_full", 1e6 / cost.busiest());
}

/// Measures GETs at a server that always sends the same answer, as long as that
/// to a GET.
void measure_least(const options& opts, size_t threads, figures& got) {
  bare_server server{threads, "HTTP/1.1 200 OK\r\nContent-Length: 400\r\n\r\n"
                                + std::string(400, '.')};
  // The clients run in this process, too.
  auto usages = [] {
    auto all = harness::threads_of(getpid());
    std::erase_if(all, [](auto& x) {
      return x.second.name != bare_server::thread_name;
    });
    return all;
  };
  measure(fmt::format("least_{}", threads),
          {.ports = {server.port()},
           .connections = connections,
           .next = gets(keys),
           .warm_up = std::chrono::milliseconds(0),
           .span = opts.span},
          usages, got);
}

void take_turn(const options& opts, size_t threads, figures& got) {
  harness::cluster servers{
    {.args = {"--http-threads", std::to_string(threads)}, .where = opts.dir}};
  servers.start_all();
  auto leader = servers.await_leader();
  write_all(servers.client(leader), opts.smoke ? 100 : keys);
  load job{.ports = {servers.http_port(leader)},
           .connections = connections,
           .next = puts(),
           .warm_up = std::chrono::milliseconds(0),
           .span = opts.span};
  auto usages = [pid = servers.process(leader).pid()] {
    return harness::threads_of(pid);
  };
  measure(fmt::format("put_{}", threads), job, usages, got);
  job.next = gets(opts.smoke ? 100 : keys);
  measure(fmt::format("get_{}", threads), job, usages, got);
  measure_least(opts, threads, got);
}

void show(const figures& got) {
  fmt::print("{:7} {:>7} {:25} {:20} {:20} {:20} {:20} {}\n", "request",
             "threads", "1/s (min .. max)", "CPU us: I/O thread",
             "busiest for HTTP", "busiest other", "all", "full at 1/s");
  for (auto request : {"put", "get", "least"})
    for (auto threads : counts) {
      auto of = [&](const char* figure, int digits) {
        return got.show(fmt::format("{}_{}_{}", request, threads, figure),
                        digits);
      };
      fmt::print("{:7} {:7} {:25} {:20} {:20} {:20} {:20} {}\n", request,
                 threads, of("rate", 0), of("io_us", 1), of("http_us", 1),
                 of("other_us", 1), of("all_us", 1), of("full", 0));
    }
  fmt::print(
    "full: the rate at which the busiest thread needs a whole core\n"
    "least: a server that receives and sends as much as for a GET, and "
    "does nothing else\n");
}

void run(const options& opts) {
  figures got;
  for (size_t run = 0; run < opts.runs; ++run)
    for (auto threads : counts)
      take_turn(opts, threads, got);
  show(got);
  got.print_json(opts, "threads");
}

} // namespace

int main(int argc, char** argv) {
  return answer(
    argc, argv,
    "1, 2 and 4 threads for 256 clients: how much CPU time does each thread of "
    "the leader need for a request, and at which rate is the busiest one full?",
    run);
}
