#pragma once

// The rules that involve several options. They throw `invalid_option`.

#include "kvnode/options/cli.hpp"

namespace kvnode {

/// Checks `--id` against `--cluster`.
void check_own_place(const raft::node_settings& node);

/// Checks the options against each other, and sets the defaults that depend on other
/// options or on the machine. Needs `options::given`.
void complete_options(options& xs);

} // namespace kvnode
