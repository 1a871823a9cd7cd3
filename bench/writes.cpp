// Compares the writes of kvnode with those of an older one: three members each, with
// the same load in turn. bench/compare_releases builds the older one.

#include "lib/contender.hpp"
#include "lib/figures.hpp"
#include "lib/load.hpp"
#include "lib/written_bytes.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>

using namespace bench;

namespace {

constexpr size_t keys = 10'000;
constexpr size_t members = 3;
constexpr auto row = "{:>5} {:>7} {:6} | {:26} {:>5} | {:>6} | {:>6} | {}\n";

struct write_options {
  std::string older;
  std::vector<size_t> sizes{256, 4096};
  std::vector<size_t> clients{64, 256};
};

/// Sums over all runs, since only a few of them have a snapshot.
struct totals {
  double puts = 0;
  double seconds = 0;
  double cpu = 0;
  double written = 0;
};

void compare(const options& opts, const std::string& older, size_t size,
             size_t clients, figures& got) {
  auto all = contenders(opts.dir, older, {}, nullptr);
  auto dir = opts.dir.empty() ? std::filesystem::temp_directory_path().string()
                              : opts.dir;
  auto name_of = [&](const std::string& server) {
    return fmt::format("{}_{}_{}_rate", server, size, clients);
  };
  std::map<std::string, totals> sums;
  for (size_t run = 0; run < opts.runs; ++run) {
    for (auto& x : all) {
      auto port = x->await_leader();
      auto& sum = sums[x->name()];
      sum.written -= bytes_on_disk(dir).value_or(0);
      sum.cpu -= x->cpu();
      auto result = run_load({.ports = {port},
                              .connections = clients,
                              .next = x->puts(size, keys),
                              .warm_up = {},
                              .span = opts.span});
      x->settle();
      sum.written += bytes_on_disk(dir).value_or(0);
      sum.cpu += x->cpu();
      sum.puts += static_cast<double>(result.done);
      sum.seconds += result.seconds;
      got.add(name_of(x->name()), result.rate());
    }
    std::ranges::reverse(all);
  }
  for (auto& [name, sum] : sums)
    fmt::print(row, size, clients, name, got.show(name_of(name), 0),
               fmt::format("{:.2f}",
                           got.ratio_of(name_of("kvnode"), name_of(name))),
               fmt::format("{:.0f}", sum.puts / sum.seconds),
               fmt::format("{:.1f}", sum.cpu * 1e6 / sum.puts),
               fmt::format("{:.2f}", sum.written / sum.puts
                                       / static_cast<double>(size * members)));
}

void run(const options& opts, const write_options& own) {
  figures got;
  fmt::print(row, "bytes", "clients", "", "PUTs/s (min .. max)", "ratio",
             "mean", "CPU us", "written");
  for (auto size : own.sizes)
    for (auto clients : own.clients)
      compare(opts, own.older, size, clients, got);
  fmt::print(
    "ratio: kvnode's rate divided by this one, run by run\n"
    "written: the bytes that reach the disk for each byte of a value, at "
    "each member; 0 if the system does not tell\n");
  got.print_json(opts, "writes");
}

} // namespace

int main(int argc, char** argv) {
  write_options own;
  return answer(
    argc, argv,
    "PUTs of many clients: how fast are they, and how much reaches the disk?",
    [&](const options& opts) {
      run(opts, opts.smoke ? write_options{own.older, {4096}, {64}} : own);
    },
    [&](CLI::App& app) {
      app
        .add_option("--older", own.older,
                    "The path of an older kvnode to compare with")
        ->check(CLI::ExistingFile);
      app.add_option("--bytes", own.sizes, "Sizes of the values")
        ->check(CLI::Range(1, 1 << 20));
      app.add_option("--clients", own.clients, "Numbers of clients")
        ->check(CLI::PositiveNumber);
    });
}
