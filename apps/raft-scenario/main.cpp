// Runs a scenario file or one seed of the swarm (docs/internals/testing.md) and prints
// what happens.

#include "options.hpp"
#include "page.hpp"
#include "run_apart.hpp"

#include "caf/raft/testing/scenario/scenario.hpp"
#include "caf/raft/testing/scenario/scenario_file.hpp"
#include "caf/raft/testing/swarm.hpp"

#include <CLI/CLI.hpp>

#include <fmt/format.h>

#include <exception>
#include <fstream>
#include <iostream>
#include <sstream>
#include <string>

namespace {

using namespace caf::raft;
using namespace caf::raft::testing;

std::string read(const std::string& path) {
  std::ifstream in{path};
  std::ostringstream content;
  content << in.rdbuf();
  return content.str();
}

/// Runs a scenario file. Prints it with its actual output or, with --check,
/// only the first difference.
int run_file(const options& opts) {
  auto expected = read(opts.file);
  run_page page{opts.html, timeline::axis_t::steps, {opts.file, expected}};
  auto actual = run_scenario(expected, page.handler());
  if (!opts.check) {
    std::cout << actual;
    return page.finish() ? 0 : 1;
  }
  auto difference = first_difference(expected, actual);
  std::cout << difference;
  return page.finish() && difference.empty() ? 0 : 1;
}

/// The reduced plan and the command that runs it.
swarm_plan plan_of(const options& opts) {
  auto plan = draw_plan(opts.seed);
  return opts.services ? with_services(plan) : plan;
}

/// The options that choose the plan.
std::string seed_options(const options& opts) {
  return fmt::format("--seed {}{}", opts.seed,
                     opts.services ? " --services" : "");
}

page_heading heading_of(const options& opts, const swarm_plan& plan) {
  return {fmt::format("Seed {}", opts.seed),
          fmt::format("{}\nraft-scenario {} {}\n", describe(plan),
                      seed_options(opts), options_of(opts.without))};
}

int run_seed(const options& opts) {
  swarm_options watch;
  watch.duration = opts.without.duration;
  if (opts.trace) {
    watch.events
      = trace_to([](const std::string& line) { std::cout << line << '\n'; });
    watch.log = [](log_level, std::string_view line) {
      std::cout << fmt::format("{:>12} {}\n", "log", line);
    };
  }
  auto plan = reduce(plan_of(opts), opts.without);
  run_page page{opts.html, timeline::axis_t::time, heading_of(opts, plan)};
  watch.events = page.handler(watch.events);
  std::cout << fmt::format("seed {}: {}\n", opts.seed, describe(plan))
            << std::unitbuf; // an assertion may end us
  auto report = run_swarm(plan, watch);
  std::cout << fmt::format(
    "{} faults, {} messages, {} operations, {} of them done; trace {:016x}\n",
    report.faults, report.messages, report.operations, report.done,
    report.trace_hash);
  return page.finish() ? 0 : 1;
}

int shrink_seed(const options& opts) {
  auto plan = plan_of(opts);
  auto found = shrink(plan, opts.without, opts.budget, run_apart);
  if (!found.failure) {
    std::cout << fmt::format("seed {} does not fail\n", opts.seed);
    return 0;
  }
  std::cout << fmt::format(
    "after {} runs: {}\n{}\nraft-scenario {} {} --trace\n", found.runs,
    found.failure->why, describe(reduce(plan, found.reduction)),
    seed_options(opts), options_of(found.reduction));
  return 1;
}

int run(const options& opts) {
  if (!opts.file.empty())
    return run_file(opts);
  return opts.shrink ? shrink_seed(opts) : run_seed(opts);
}

} // namespace

int main(int argc, char** argv) {
  options opts;
  CLI::App app{"Runs a scenario file or one seed of the swarm"};
  describe_options(app, opts);
  CLI11_PARSE(app, argc, argv);
  try {
    return run(opts);
  } catch (const std::exception& x) {
    std::cout << x.what() << '\n';
    return 1;
  }
}
