// Measures what many groups cost: three nodes in this process, and a counter for
// each group. For the failure of a node, the third one has a process of its own.

#include "lib/figures.hpp"
#include "lib/group_hosts.hpp"
#include "lib/line_process.hpp"

#include "process/support/cluster.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include <cmath>
#include <ctime>
#include <filesystem>
#include <iostream>
#include <malloc.h>
#include <optional>
#include <unistd.h>

using namespace bench;

namespace {

/// `node_settings::group_threads` of the nodes in this process.
unsigned group_threads = 0;

std::vector<std::string> three_addresses() {
  std::vector<std::string> result;
  while (result.size() < 3)
    result.push_back(fmt::format("127.0.0.1:{}", harness::free_port()));
  return result;
}

/// Runs the third node, and answers each line of stdin.
/// @param args GROUPS DIRECTORY ADDRESS...
int become_third(const std::vector<std::string>& args) {
  group_hosts third{
    {3}, std::stoul(args[0]), args[1], {args.begin() + 2, args.end()}};
  for (std::string line; std::getline(std::cin, line);)
    std::cout << line << std::endl;
  return 0;
}

/// The wall time and the CPU time of this process since its construction.
struct stopwatch {
  double seconds() const {
    return harness::seconds_since(start);
  }

  double cpu_seconds() const {
    return static_cast<double>(std::clock() - cpu) / CLOCKS_PER_SEC;
  }

  harness::steady::time_point start = harness::steady::now();
  std::clock_t cpu = std::clock();
};

std::string name_of(size_t groups, const char* figure) {
  return fmt::format("groups_{}_{}", groups, figure);
}

void measure_running(const options& opts, size_t groups, figures& got) {
  harness::temporary_directory dir{opts.dir};
  // Memory that earlier rows have freed must not count.
  malloc_trim(0);
  stopwatch start;
  group_hosts all{
    {1, 2, 3}, groups, dir.path(), three_addresses(), group_threads};
  all.ask_each(raft::request_kind::command);
  got.add(name_of(groups, "start_s"), start.seconds());
  // Until the timers of these requests have fired, and leaderships are balanced.
  std::this_thread::sleep_for(opts.smoke ? opts.span : group_hosts::patience);
  stopwatch idle;
  std::this_thread::sleep_for(opts.span);
  got.add(name_of(groups, "idle_percent"),
          100 * idle.cpu_seconds() / idle.seconds());
  got.add(name_of(groups, "memory_mb"),
          static_cast<double>(harness::private_bytes(getpid())) / 1e6);
  got.add(name_of(groups, "commits"), all.commit_for(opts.span));
}

void measure_failure(const options& opts, size_t groups, figures& got) {
  harness::temporary_directory dir{opts.dir};
  auto addresses = three_addresses();
  auto program = std::filesystem::read_symlink("/proc/self/exe").string();
  std::optional<line_process> third;
  third.emplace(std::vector<std::string>{program, "--third",
                                         std::to_string(groups), dir.path(),
                                         addresses[0], addresses[1],
                                         addresses[2]},
                dir.path() + "/third");
  third->ask("ready", harness::seconds(120));
  group_hosts others{{1, 2}, groups, dir.path(), addresses, group_threads};
  others.ask_each(raft::request_kind::command);
  std::this_thread::sleep_for(opts.span);
  stopwatch outage;
  third.reset();
  others.ask_each(raft::request_kind::query);
  got.add(name_of(groups, "failure_s"), outage.seconds());
  got.add(name_of(groups, "failure_cpu_s"), outage.cpu_seconds());
}

/// Prints the targets whose rows were measured.
void print_targets(const figures& got) {
  struct target {
    const char* text;
    size_t groups;
    const char* figure;
    double limit;
  };
  constexpr target targets[]{{"idle, % of a core", 1000, "idle_percent", 1},
                             {"idle, MB", 1000, "memory_mb", 100},
                             {"a node dies, s", 1000, "failure_s", 4},
                             {"idle, % of a core", 10'000, "idle_percent", 3},
                             {"idle, MB", 10'000, "memory_mb", 500},
                             {"start, s", 10'000, "start_s", 10}};
  for (auto& x : targets) {
    auto name = name_of(x.groups, x.figure);
    if (!got.has(name))
      continue;
    auto value = got.median_of(name);
    fmt::print("{:>6} | {:25} | {:6.1f} | at most {:3} | {}\n", x.groups,
               x.text, value, x.limit, value <= x.limit ? "reached" : "missed");
  }
}

void run(const options& opts, const std::vector<size_t>& counts) {
  constexpr auto row = "{:>6} | {:21} | {:21} | {:>6} | {:26} | {:21} | {}\n";
  fmt::print(row, "groups", "start, s", "idle, % of a core", "MB", "commits/s",
             "a node dies, s", "its CPU, s");
  figures got;
  for (auto groups : counts) {
    for (size_t run = 0; run < opts.runs; ++run) {
      measure_running(opts, groups, got);
      measure_failure(opts, groups, got);
    }
    if (auto one = name_of(1, "commits"); got.has(one))
      got.add(name_of(groups, "commits_percent"),
              100 * got.median_of(name_of(groups, "commits"))
                / got.median_of(one));
    auto show = [&](const char* figure, int digits) {
      return got.show(name_of(groups, figure), digits);
    };
    fmt::print(row, groups, show("start_s", 1), show("idle_percent", 1),
               std::lround(got.median_of(name_of(groups, "memory_mb"))),
               show("commits", 0), show("failure_s", 1),
               show("failure_cpu_s", 2));
    std::fflush(stdout);
  }
  fmt::print(
    "start: until each group has committed a write\n"
    "MB: private memory of the idle process\n"
    "a node dies: from kill -9 until each group has answered a linearizable "
    "read\n\n");
  print_targets(got);
  got.print_json(opts, "groups");
}

} // namespace

int main(int argc, char** argv) {
  // This program starts itself as PROGRAM --third GROUPS DIRECTORY ADDRESS...
  if (argc == 7 && std::string{argv[1]} == "--third")
    return become_third({argv + 2, argv + argc});
  std::vector<size_t> counts;
  return answer(
    argc, argv,
    "Three nodes with many groups: what do these cost while they are idle, "
    "under load, and when a node dies?",
    [&](const options& opts) {
      if (counts.empty())
        counts = opts.smoke ? std::vector<size_t>{10}
                            : std::vector<size_t>{1, 10, 100, 1000, 10'000};
      run(opts, counts);
    },
    [&](CLI::App& app) {
      app.add_option("--groups", counts, "Numbers of groups: one row for each")
        ->check(CLI::PositiveNumber);
      app.add_option("--threads", group_threads,
                     "Threads for the groups of each node; 0: the I/O thread");
    });
}
