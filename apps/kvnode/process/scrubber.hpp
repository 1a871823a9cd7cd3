#pragma once

#include "kvnode/process/log_output.hpp"

#include <caf/raft/client.hpp>
#include <caf/raft/net/countdown.hpp>
#include <caf/raft/node_settings.hpp>

#include <optional>
#include <string>
#include <thread>

namespace kvnode {

/// Searches the disk of the running member for damage, slowly and on a thread of
/// its own. It mends damage with a new snapshot, or else with `rebuild_member`
/// (docs/damage.md).
class scrubber {
public:
  /// @param pause The time before each search; zero for no searches.
  scrubber(raft::group_actor group, const raft::node_settings& node,
           raft::timespan pause, log_output& lines);

  /// Waits for the end of the thread.
  ~scrubber();

  /// Ends the work soon, and does not wait for that.
  void stop();

private:
  void scrub();

  /// @returns The damage, or an empty text; `nullopt` if the search has not ended.
  std::optional<std::string> search();

  void take_snapshot();

  /// Returns if the member cannot be spared for a long time.
  void rebuild_in_turn(const std::string& damage);

  /// Sends a message to the member, and waits for the answer or for `stop`.
  template <class Answer, class Message>
  std::optional<Answer> request(Message msg);

  /// Logs it, and raises the alert.
  void report_damage(const std::string& text);

  void say(raft::log_level level, const std::string& text);

  raft::group_actor group_;
  std::string directory_;
  bool repairs_;
  raft::timespan pause_;
  log_output& lines_;
  raft::countdown stopped_{1};
  bool is_stopped_ = false;
  std::thread thread_;
};

} // namespace kvnode
