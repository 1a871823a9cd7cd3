#pragma once

#include "caf/raft/data/log_write.hpp"
#include "caf/raft/entry.hpp"
#include "caf/raft/testing/sim_cluster.hpp"

#include <map>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>

namespace caf::raft::testing {

/// A scenario command is invalid or cannot be carried out.
class scenario_error : public std::runtime_error {
public:
  using std::runtime_error::runtime_error;
};

uint64_t parse_number(std::string_view word);

/// Parses `100ms` or `2s`.
timespan parse_duration(std::string_view word);

/// The arguments of the scenario command `cluster`.
struct scenario_plan {
  /// The initial content of a member's disk.
  struct stored {
    entries log;
    hard_state state;
  };

  cluster_settings cfg;
  std::map<uint64_t, stored> members;
  /// Entries up to this index count as committed on members that have them.
  uint64_t committed = 0;
  /// Members that are not started.
  std::set<uint64_t> down;

  scenario_plan();

  /// Adds one argument of the command.
  /// @throws scenario_error
  void add(const std::string& word);

private:
  void add_setting(const std::string& key, const std::string& value);
};

} // namespace caf::raft::testing
