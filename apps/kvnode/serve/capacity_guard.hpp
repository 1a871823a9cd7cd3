#pragma once

#include "kvnode/capacity/capacity_watch.hpp"
#include "kvnode/text.hpp"

#include <caf/raft/http/http_settings.hpp>
#include <caf/raft/support/repeated_task.hpp>

#include <memory>
#include <optional>

namespace kvnode {

class kv_content;
struct options;

/// Sets `max_data` if it was not given, and scales down the log and the buffers.
void fit_to_machine(options& to, const machine_memory& memory,
                    const disk_usage& disk);

/// Scales down the buffers, and adds the budget of answers.
void fit_to_machine(http_settings& to, const machine_memory& memory,
                    bool has_tls = false);

/// Fits the settings of a member to its machine, and measures that machine on a
/// thread of its own for as long as this object lives.
class capacity_guard {
public:
  capacity_guard(options& opts, http_settings& http,
                 std::shared_ptr<const kv_content> content,
                 const caf::raft::log_line_sink& say);

  std::shared_ptr<const capacity_watch> watch() const {
    return watch_;
  }

  size_t max_watches() const;

private:
  std::shared_ptr<capacity_watch> watch_;
  std::optional<caf::raft::repeated_task> task_;
};

} // namespace kvnode
