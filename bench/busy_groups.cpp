// Compares builds of peers/groups: three nodes with many busy groups, in turn.
// bench/compare_releases builds that program with this release and the one before.

#include "lib/figures.hpp"
#include "lib/line_process.hpp"

#include "process/support/cluster.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include <list>
#include <thread>

using namespace bench;

namespace {

struct group_build {
  group_build(const options& opts, const std::string& program, size_t groups)
    : dir(opts.dir),
      nodes({program, std::to_string(groups), dir.path(), address(), address(),
             address()},
            dir.path() + "/nodes") {
    // nop
  }

  static std::string address() {
    return fmt::format("127.0.0.1:{}", harness::free_port());
  }

  double rate(const char* to, harness::milliseconds span) {
    auto answer = nodes.ask(fmt::format("{} {}", to, span.count()),
                            span + harness::seconds(180));
    // Until the groups sleep.
    std::this_thread::sleep_for(harness::seconds(1));
    return std::stod(answer);
  }

  harness::temporary_directory dir;
  line_process nodes;
};

void run(const options& opts, const std::vector<std::string>& programs,
         size_t groups) {
  if (programs.empty())
    return fmt::print(
      "no --programs are given; bench/compare_releases builds them\n");
  std::list<group_build> all;
  for (auto& x : programs)
    all.emplace_back(opts, x, groups).rate("fixed", opts.span);
  auto name_of = [](size_t build, const char* to) {
    return fmt::format("{}_{}", to, build + 1);
  };
  figures got;
  for (size_t run = 0; run < opts.runs; ++run)
    for (auto* to : {"fixed", "leaders"})
      for (size_t i = 0; auto& x : all)
        got.add(name_of(i++, to), x.rate(to, opts.span));
  fmt::print("{:7} | {:26} | ratio | program\n", "sent to",
             "commits/s (min .. max)");
  for (auto* to : {"fixed", "leaders"})
    for (size_t i = 0; i < programs.size(); ++i)
      fmt::print("{:7} | {:26} | {:5.2f} | {}\n", to,
                 got.show(name_of(i, to), 0),
                 got.ratio_of(name_of(i, to), name_of(0, "fixed")),
                 programs[i]);
  fmt::print(
    "fixed: each group is asked at one node, which leads it only by chance\n"
    "ratio: this rate divided by that of the first row, run by run\n");
  got.print_json(opts, "busy_groups");
}

} // namespace

int main(int argc, char** argv) {
  std::vector<std::string> programs;
  size_t groups = 1000;
  return answer(
    argc, argv,
    "Many groups with 2,048 commands under way: how fast is each release?",
    [&](const options& opts) { run(opts, programs, groups); },
    [&](CLI::App& app) {
      app.add_option("--programs", programs, "Builds of bench/peers/groups")
        ->check(CLI::ExistingFile);
      app.add_option("--groups", groups, "Number of groups")
        ->check(CLI::PositiveNumber);
    });
}
