// A store that is larger than the memory of its members: what it costs, and whether all of its
// life works.

#include "lib/figures.hpp"
#include "lib/limited_memory.hpp"
#include "lib/load.hpp"

#include "process/support/cluster.hpp"

#include <CLI/CLI.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <future>
#include <list>
#include <random>
#include <string>

using namespace bench;

namespace {

using namespace std::chrono_literals;

constexpr size_t value_size = 4000;
constexpr double mebibyte = 1 << 20;

struct large_options : options {
  std::vector<std::string> only = {"costs", "puts", "life"};
  size_t keys = 250'000;
  size_t members = 1;
  std::string control_group;
  std::string older;
};

/// Random bytes, so that backups cannot compress them.
std::string value_for(size_t key, size_t round) {
  static const auto pool = [] {
    std::mt19937_64 random{1};
    std::string result(16 << 20, '\0');
    std::ranges::generate(result, [&] { return static_cast<char>(random()); });
    return result;
  }();
  return pool.substr((key * 4001 + round * 7) % (pool.size() - value_size),
                     value_size);
}

std::string path_of(size_t key) {
  return fmt::format("/kv/key-{:08}", key);
}

/// Members that each have 512 MB, unless they run another program.
class large_cluster {
public:
  large_cluster(const large_options& opts, size_t members,
                const std::string& program = {})
    : keys_(opts.keys),
      servers_{{.members = members, .where = opts.dir}} {
    for (size_t id = 1; id <= members; ++id)
      servers_.use_program(
        id, program.empty()
              ? limits_.emplace_back(opts.control_group, 512'000'000).kvnode()
              : program);
    servers_.start_all();
    servers_.await_leader();
  }

  harness::cluster& servers() {
    return servers_;
  }

  uint16_t leader_port() const {
    return servers_.http_port(servers_.await_leader(10min));
  }

  /// Writes each key once, in another order in each round.
  void write_all(size_t round) {
    // A prime, so that no key comes twice.
    size_t stride = round == 0 ? 1 : 15'485'863;
    size_t count = 0;
    auto next = [&] {
      auto key = (std::min(count++, keys_ - 1) * stride + round) % keys_;
      return http_text("PUT", path_of(key), value_for(key, round));
    };
    // Requests that are under way at the end of a turn are completed.
    for (auto port = leader_port(); count < keys_;)
      failed += run_load({.ports = {port},
                          .connections = 64,
                          .next = next,
                          .warm_up = 0ms,
                          .span = keys_ < 10'000 ? 50ms : 1000ms})
                  .failed;
  }

  /// Reads all keys with their values in pages, and some values alone.
  void check(size_t id, size_t round) const {
    auto client = servers_.client(id, 60s);
    size_t count = 0;
    for (std::string start = "key-"; !start.empty();) {
      auto page = client.get("/kv?prefix=key-&limit=500&start=" + start);
      if (page.status != 200)
        throw harness::failure{"cannot list: " + page.body};
      for (size_t at = 0;
           (at = page.body.find(R"("key":)", at + 1)) != std::string::npos;)
        ++count;
      constexpr std::string_view mark = R"("next":")";
      auto at = page.body.rfind(mark);
      start = at == std::string::npos
                ? ""
                : page.body.substr(at + mark.size(), path_of(0).size() - 4);
    }
    if (count != keys_)
      throw harness::failure{fmt::format("the list has {} keys", count)};
    for (size_t key = 0; key < keys_; key += 1 + keys_ / 1000)
      if (client.get(path_of(key)).body != value_for(key, round))
        throw harness::failure{"wrong value of " + path_of(key)};
  }

  void await_health(size_t id) const {
    harness::await(
      "the member's health",
      [&] { return servers_.client(id).get("/health").status == 200; }, 30min);
  }

  double own_mebibytes(size_t id) {
    return static_cast<double>(
             harness::private_bytes(servers_.process(id).pid()))
           / mebibyte;
  }

  size_t failed = 0;

private:
  size_t keys_;
  std::list<limited_memory> limits_;
  harness::cluster servers_;
};

// -- costs --------------------------------------------------------------------

void measure_start(large_cluster& x, const std::string& name, figures& got) {
  x.write_all(0);
  got.add(name + "_memory_mib", x.own_mebibytes(1));
  x.servers().kill(1);
  x.servers().start(1);
  harness::await(
    "an answer",
    [&] { return x.servers().client(1).get(path_of(0)).status == 200; }, 10min);
  got.add(name + "_restart_cpu_s",
          harness::cpu_seconds(x.servers().process(1).pid()));
}

void measure_cold_reads(large_cluster& x, const large_options& opts,
                        figures& got) {
  load writer{.ports = {x.leader_port()},
              .next = puts(),
              .warm_up = opts.span / 10,
              .span = opts.span};
  auto readers = writer;
  readers.connections = 8;
  readers.next = [&,
                  random = std::mt19937_64{std::random_device{}()}]() mutable {
    return http_text("GET", path_of(random() % opts.keys));
  };
  auto paced = readers;
  paced.rate = 1000;
  // Readers at full speed also take the CPU. These show how much that alone costs.
  auto cached = readers;
  cached.next = [] { return http_text("GET", path_of(0)); };
  auto measure = [&](const std::string& name, const load& beside) {
    auto both = run_loads({writer, beside});
    got.add("beside_" + name + "_p99_ms", both[0].p99_ms);
    got.add(name + "_per_s", both[1].rate());
  };
  for (size_t run = 0; run < opts.runs; ++run) {
    got.add("alone_p99_ms", run_load(writer).p99_ms);
    measure("paced_reads", paced);
    measure("cold_reads", readers);
    measure("cached_reads", cached);
  }
  for (std::string name : {"paced_reads", "cold_reads", "cached_reads"})
    fmt::print("p99 of a writer beside {} {} a second: {} ms, {:.2f} times "
               "that alone\n",
               got.show(name + "_per_s", 0), name,
               got.show("beside_" + name + "_p99_ms", 2),
               got.ratio_of("beside_" + name + "_p99_ms", "alone_p99_ms"));
  std::fflush(stdout);
}

void measure_files(large_cluster& x, const large_options& opts, figures& got) {
  std::mt19937_64 random{1};
  size_t count = 0;
  auto next = [&] {
    return http_text("PUT", path_of(random() % opts.keys),
                     value_for(++count, 1));
  };
  while (count < 10 * opts.keys) {
    run_load({.ports = {x.leader_port()},
              .connections = 64,
              .next = next,
              .warm_up = 0ms,
              .span = std::min<std::chrono::milliseconds>(opts.span, 1s)});
    auto sizes = x.servers().status(1).value().at("capacity");
    got.add("files_per_data", sizes["value_files"].get<double>()
                                / (sizes["data_bytes"].get<double>()
                                   + sizes["history_bytes"].get<double>()));
    got.add("overwritten_memory_mib", x.own_mebibytes(1));
  }
}

void measure_costs(const large_options& opts, figures& got) {
  if (!opts.older.empty()) {
    large_cluster older{opts, 1, opts.older};
    measure_start(older, "older", got);
  }
  large_cluster x{opts, 1};
  measure_start(x, "kvnode", got);
  measure_cold_reads(x, opts, got);
  measure_files(x, opts, got);
  for (const auto* name :
       {"kvnode_memory_mib", "older_memory_mib", "overwritten_memory_mib",
        "kvnode_restart_cpu_s", "older_restart_cpu_s", "alone_p99_ms",
        "files_per_data"})
    if (got.has(name))
      fmt::print("{}: {}\n", name, got.show(name, 2));
}

// -- puts ---------------------------------------------------------------------

/// The two clusters take turns, and each keeps its data from one turn to the next.
void measure_puts(const large_options& opts, figures& got) {
  std::list<large_cluster> all;
  all.emplace_back(opts, 3);
  if (!opts.older.empty())
    all.emplace_back(opts, 3, opts.older);
  for (size_t run = 0; run < opts.runs; ++run)
    for (auto& x : all)
      got.add(&x == &all.front() ? "kvnode_puts" : "older_puts",
              run_load({.ports = {x.leader_port()},
                        .connections = 64,
                        .next = puts(4096),
                        .warm_up = 0ms,
                        .span = opts.span})
                .rate());
  fmt::print("PUTs of 4 KB a second: {}\n", got.show("kvnode_puts", 0));
  if (!opts.older.empty())
    fmt::print("the older kvnode: {}; ratio {:.2f}\n",
               got.show("older_puts", 0),
               got.ratio_of("kvnode_puts", "older_puts"));
}

// -- life ---------------------------------------------------------------------

void run_program(const std::vector<std::string>& args) {
  auto end = harness::process{{args, {}, {}, "/dev/stderr"}}.wait(2h);
  if (!end || end->code != 0)
    throw harness::failure{args.at(0) + " " + args.at(1) + " has failed"};
}

void replace_follower(large_cluster& x) {
  auto& servers = x.servers();
  auto leader = servers.await_leader();
  auto term = servers.status(leader).value().at("term");
  auto id = leader % servers.size() + 1;
  std::atomic<bool> is_over = false;
  auto writes = std::async(std::launch::async, [&] {
    size_t failed = 0;
    while (!is_over)
      failed += run_load({.ports = {servers.http_port(leader)},
                          .connections = 16,
                          .next =
                            [key = 0]() mutable {
                              return http_text(
                                "PUT", fmt::format("/kv/load-{}", ++key % 1000),
                                value_for(0, 0));
                            },
                          .warm_up = 0ms,
                          .span = 500ms,
                          .rate = 2000})
                  .failed;
    return failed;
  });
  servers.kill(id);
  servers.wipe(id);
  servers.start(id);
  auto has_vote = harness::wait_until(
    [&] {
      auto status = servers.status(id);
      return servers.client(id).get("/health").status == 200 && status
             && status->at("role") == "follower"
             && std::ranges::all_of(status->at("members"),
                                    [](auto& y) { return y["voter"] == true; });
    },
    30min);
  is_over = true;
  x.failed += writes.get();
  if (!has_vote || servers.status(leader).value().at("term") != term)
    throw harness::failure{"the member is not back, or the leader has changed"};
}

void restore_alone(const large_options& opts, const std::string& backup) {
  large_cluster x{opts, 1};
  auto& servers = x.servers();
  servers.kill(1);
  servers.wipe(1);
  run_program({servers.command_of(1).args.front(), "restore", backup,
               "--data-dir", servers.data_dir(1), "--cluster", servers.list()});
  servers.start(1);
  x.await_health(1);
  x.check(1, 1);
}

void measure_life(const large_options& opts, figures& got) {
  auto step = [&](const std::string& name, auto work) {
    auto start = harness::steady::now();
    work();
    got.add(name + "_s", harness::seconds_since(start));
    fmt::print("{}: {} s\n", name, got.show(name + "_s", 1));
    std::fflush(stdout);
  };
  harness::temporary_directory home{opts.dir};
  auto backup = home.path() + "/backup";
  {
    large_cluster x{opts, opts.members};
    auto& servers = x.servers();
    step("fill", [&] { x.write_all(0); });
    step("overwrite", [&] { x.write_all(1); });
    step("list", [&] { x.check(1, 1); });
    step("backup", [&] {
      run_program({std::filesystem::path{KVNODE_PATH}.replace_filename("kvctl"),
                   "--endpoints",
                   fmt::format("127.0.0.1:{}", servers.http_port(1)), "backup",
                   backup});
    });
    if (opts.members > 1)
      step("replace", [&] { replace_follower(x); });
    fmt::print("own memory: {:.0f} MiB; failed writes: {}; term: {}\n",
               x.own_mebibytes(1), x.failed,
               servers.status(1).value().at("term").dump());
  }
  step("restore_and_list", [&] { restore_alone(opts, backup); });
}

} // namespace

int main(int argc, char** argv) {
  large_options opts;
  return answer(
    argc, argv,
    "What does a store cost that is larger than the memory of its members?",
    [&](const options& common) {
      static_cast<options&>(opts) = common;
      opts.keys = opts.smoke ? 300 : opts.keys;
      figures got;
      for (auto& x : opts.only)
        (x == "costs"  ? measure_costs
         : x == "puts" ? measure_puts
                       : measure_life)(opts, got);
      got.print_json(opts, "large_store");
    },
    [&](CLI::App& app) {
      app.add_option("--only", opts.only, "What to measure")
        ->delimiter(',')
        ->check(CLI::IsMember({"costs", "puts", "life"}));
      app.add_option("--keys", opts.keys, "Keys with values of 4,000 bytes");
      app.add_option("--members", opts.members, "Members for `life`");
      app.add_option("--control-group", opts.control_group,
                     "A control group below which each member gets 512 MB");
      app.add_option("--older", opts.older,
                     "Another kvnode to compare with; it gets no limit");
    });
}
