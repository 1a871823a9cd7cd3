#pragma once

#include "caf/raft/testing/swarm_shrink.hpp"

#include <CLI/CLI.hpp>

#include <cstdint>
#include <string>

/// The options of raft-scenario.
struct options {
  std::string file;
  bool check = false;
  uint64_t seed = 0;
  /// What is left out of the plan of the seed.
  caf::raft::testing::plan_reduction without;
  bool trace = false;
  /// The path of the HTML page; empty: none is written.
  std::string html;
  bool services = false;
  bool shrink = false;
  size_t budget = 200;
};

/// Defines the options on the command line. `app` and `xs` must both outlive
/// parsing.
void describe_options(CLI::App& app, options& xs);
