#include "options.hpp"

#include <chrono>
#include <cmath>
#include <vector>

using namespace caf::raft::testing;

namespace {

/// CLI11 would take such a number for octal.
std::string without_leading_zeros(std::string x) {
  while (x.size() > 1 && x[0] == '0' && x[1] != 'x')
    x.erase(0, 1);
  return x;
}

/// Adds the options that leave out parts of the plan of a seed.
void describe_reduction(CLI::App& app, CLI::Option* seed, plan_reduction& xs) {
  app
    .add_option_function<double>(
      "--seconds",
      [&xs](double x) {
        xs.duration = std::chrono::milliseconds(std::llround(x * 1000));
      },
      "How long faults happen, in seconds of virtual time (default: 20)")
    ->check(CLI::Range(0.001, 1e6))
    ->needs(seed);
  auto is_kind = [](const std::string& x) {
    return find_fault_kind(x) ? std::string{}
                              : "'" + x + "' is not a kind of fault";
  };
  app
    .add_option_function<std::vector<std::string>>(
      "--without",
      [&xs](const std::vector<std::string>& names) {
        for (auto& x : names)
          if (auto kind = find_fault_kind(x))
            xs.without.insert(*kind);
      },
      "Kinds of faults to leave out, separated by commas")
    ->delimiter(',')
    ->check(is_kind)
    ->needs(seed);
  app.add_option("--members", xs.members, "Use at most this many members")
    ->check(CLI::Range(1, 1000))
    ->needs(seed);
  app.add_option("--groups", xs.groups, "Use at most this many groups")
    ->check(CLI::Range(1, 1000))
    ->needs(seed);
  app.add_option("--clients", xs.clients, "Use at most this many clients")
    ->needs(seed);
}

} // namespace

void describe_options(CLI::App& app, options& xs) {
  auto* file = app.add_option("file", xs.file, "The scenario file to run")
                 ->check(CLI::ExistingFile);
  app
    .add_flag("--check", xs.check,
              "Print only the first difference from the expected output")
    ->needs(file);
  auto* seed = app.add_option("--seed", xs.seed, "The seed of the swarm run")
                 ->transform(&without_leading_zeros)
                 ->excludes(file);
  describe_reduction(app, seed, xs.without);
  auto* trace
    = app.add_flag("--trace", xs.trace, "Print everything that happens")
        ->needs(seed);
  app
    .add_flag("--services", xs.services,
              "Switch on sessions, timers, feeds and the other services")
    ->needs(seed);
  auto* shrink
    = app
        .add_flag("--shrink", xs.shrink,
                  "Look for a smaller plan that fails in the same way")
        ->needs(seed)
        ->excludes(trace);
  app
    .add_option("--budget", xs.budget,
                "The largest number of runs for --shrink")
    ->check(CLI::Range(1, 1000000))
    ->needs(shrink)
    ->capture_default_str();
  app
    .add_option("--html", xs.html,
                "Write the run to this file, as an HTML page with a timeline")
    ->excludes(shrink);
  app.callback([file, seed] {
    if (file->empty() && seed->empty())
      throw CLI::RequiredError("A scenario file or --seed");
  });
}
