#pragma once

#include <caf/raft/error.hpp>
#include <caf/raft/support/countdown.hpp>

#include <atomic>
#include <future>
#include <optional>
#include <string>

namespace kvnode {

class upkeep_table;

/// Searches the directory of the running member for damage, slowly and on a thread of its
/// own, and keeps `damage_so_far` up to date.
class disk_search {
public:
  /// @param upkeep Checks the values. Must outlive this object.
  disk_search(std::string directory, upkeep_table& upkeep);

  /// Waits for the end of the thread.
  ~disk_search();

  /// As `scrubber_settings::search`. There is no result after `stop`.
  std::optional<caf::raft::result_of<std::string>> poll();

  /// Raises or ends the alert.
  static void note(bool is_damaged);

  /// Ends the work soon, and does not wait for that. For any thread.
  void stop();

  bool is_stopped() const {
    return is_stopped_;
  }

private:
  caf::raft::result_of<std::string> search();

  std::string directory_;
  upkeep_table& upkeep_;
  caf::raft::countdown stopped_{1};
  std::atomic<bool> is_stopped_ = false;
  std::future<caf::raft::result_of<std::string>> running_;
};

} // namespace kvnode
