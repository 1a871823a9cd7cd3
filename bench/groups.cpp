// Measures what many groups cost: three nodes in this process, and a counter for
// each group. For the failure of a node, the third one has a process of its own.

#include "lib/figures.hpp"
#include "lib/line_process.hpp"

#include "process/support/cluster.hpp"

#include "caf/raft/node.hpp"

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

namespace raft = caf::raft;

/// How many commands are under way, over all groups.
constexpr size_t under_way = 2048;

/// The time limit of each request.
constexpr harness::seconds patience{10};

/// `node_settings::group_threads` of the nodes in this process.
unsigned group_threads = 0;

class tally final : public raft::state_machine {
public:
  raft::bytes apply(raft::index_t, raft::bytes_view) override {
    ++count_;
    return {};
  }

  raft::bytes query(raft::bytes_view) override {
    return raft::to_bytes(std::to_string(count_));
  }

  bool quick() const override {
    return true;
  }

private:
  uint64_t count_ = 0;
};

struct system_config : caf::actor_system_config {
  system_config() {
    raft::configure(*this);
  }
};

std::vector<std::string> three_addresses() {
  std::vector<std::string> result;
  while (result.size() < 3)
    result.push_back(fmt::format("127.0.0.1:{}", harness::free_port()));
  return result;
}

/// Nodes in this process, each with a member of every group.
class hosts {
public:
  hosts(const std::vector<uint64_t>& ids, size_t groups, const std::string& dir,
        const std::vector<std::string>& addresses)
    : groups_(groups) {
    for (auto id : ids) {
      raft::node_settings me;
      me.id = raft::server_id{id};
      me.members = addresses;
      me.data_dir = fmt::format("{}/{}", dir, id);
      me.bootstrap_wait = {};
      me.max_groups = static_cast<unsigned>(groups);
      me.group_threads = group_threads;
      nodes_.push_back(std::move(*raft::node::start(sys_, me)));
    }
    for (uint64_t group = 1; group <= groups; ++group)
      for (auto& node : nodes_)
        members_.push_back(*node->spawn_group(
          [] { return std::make_unique<tally>(); }, {}, raft::group_id{group}));
  }

  ~hosts() {
    for (auto& node : nodes_)
      node->stop({});
  }

  /// Returns when each group has answered one request.
  void ask_each(raft::request_kind kind) {
    harness::deadline limit{harness::seconds(120)};
    for (size_t group = 0; group < groups_; ++group)
      submit(group, kind);
    for (auto left = groups_; left > 0;) {
      auto [group, is_done] = next_answer();
      if (limit.passed())
        throw harness::failure{fmt::format("{} groups do not answer", left)};
      if (is_done)
        --left;
      else
        submit(group, kind);
    }
  }

  /// Keeps commands under way, for one group after the other.
  /// @returns The commits a second.
  double commit_for(harness::milliseconds span) {
    auto start = harness::steady::now();
    size_t sent = 0;
    size_t done = 0;
    for (size_t answered = 0;; ++answered) {
      auto goes_on = harness::steady::now() < start + span;
      while (goes_on && sent < answered + under_way)
        submit(sent++ % groups_, raft::request_kind::command);
      if (answered == sent)
        return static_cast<double>(done) / harness::seconds_since(start);
      done += next_answer().second ? 1 : 0;
    }
  }

private:
  /// The requests of a group always go to the same node, whichever leads.
  void submit(size_t group, raft::request_kind kind) {
    auto& member = members_[group * nodes_.size() + group % nodes_.size()];
    raft::post_from_outside(
      member,
      raft::submit{raft::request_id{group}, kind, raft::bytes(8), patience,
                   caf::actor_cast<decltype(raft::submit::reply_to)>(self_)});
  }

  /// @returns The group, and whether its request is done.
  std::pair<size_t, bool> next_answer() {
    std::pair<size_t, bool> result;
    self_->receive([&](const raft::outcome& x) {
      result = {x.id.value, x.code == raft::errc::none};
    });
    return result;
  }

  size_t groups_;
  system_config cfg_;
  caf::actor_system sys_{cfg_};
  caf::scoped_actor self_{sys_};
  std::vector<std::unique_ptr<raft::node>> nodes_;
  /// By group, then by node.
  std::vector<raft::group_actor> members_;
};

/// Runs the third node, and answers each line of stdin.
/// @param args GROUPS DIRECTORY ADDRESS...
int become_third(const std::vector<std::string>& args) {
  hosts third{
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
  hosts all{{1, 2, 3}, groups, dir.path(), three_addresses()};
  all.ask_each(raft::request_kind::command);
  got.add(name_of(groups, "start_s"), start.seconds());
  // Until the timers of these requests have fired, and leaderships are balanced.
  std::this_thread::sleep_for(opts.smoke ? opts.span : patience);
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
  hosts others{{1, 2}, groups, dir.path(), addresses};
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
    bool is_least = false;
  };
  constexpr target targets[]{{"idle, % of a core", 1000, "idle_percent", 1},
                             {"idle, MB", 1000, "memory_mb", 100},
                             {"commits, % of one group's", 1000,
                              "commits_percent", 80, true},
                             {"a node dies, s", 1000, "failure_s", 4},
                             {"idle, % of a core", 10'000, "idle_percent", 3},
                             {"idle, MB", 10'000, "memory_mb", 500},
                             {"start, s", 10'000, "start_s", 10}};
  for (auto& x : targets) {
    auto name = name_of(x.groups, x.figure);
    if (!got.has(name))
      continue;
    auto value = got.median_of(name);
    auto is_met = x.is_least ? value >= x.limit : value <= x.limit;
    fmt::print("{:>6} | {:25} | {:6.1f} | at {:5} {:3} | {}\n", x.groups,
               x.text, value, x.is_least ? "least" : "most", x.limit,
               is_met ? "reached" : "missed");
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
