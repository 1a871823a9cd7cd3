#pragma once

#include "line_process.hpp"
#include "options.hpp"

#include "process/support/cluster.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace bench {

/// Three members of a counter, each in a process of its own. They run this
/// program, which must pass the arguments after `--member` to `become_counter`.
class counter_cluster {
public:
  explicit counter_cluster(const options& opts);

  /// The ports at which the members publish the group.
  const std::vector<uint16_t>& ports() const {
    return ports_;
  }

  line_process& leader() {
    return *processes_[find_leader()];
  }

  /// Kills the leader, and starts it again when another one leads.
  void kill_leader();

  /// Keeps requests open at the leader's typed handle, and returns their rate.
  /// @param how See `become_counter`.
  double rate_at_leader(const std::string& how, size_t open);

private:
  static constexpr size_t members = 3;

  void start(size_t i);
  size_t find_leader();

  harness::milliseconds span_;
  harness::temporary_directory directory_;
  std::vector<std::string> addresses_;
  std::vector<uint16_t> ports_;
  std::array<std::optional<line_process>, members> processes_;
  size_t starts_ = 0;
};

} // namespace bench
