#pragma once

// The jobs of a member: what it does by itself, beside serving requests.

#include "kvnode/serve/part_settings.hpp"

#include <functional>
#include <memory>
#include <vector>

namespace kvnode {

/// What a job may use. All of it outlives the job.
struct member_parts {
  const options& opts;
  const client_files& files;
  const raft::group_actor& group;
  std::shared_ptr<kv_content> content;
  std::shared_ptr<server_facts> facts;
};

/// A running job. An actor that ends with the group needs none of the fields.
struct job {
  /// Is kept until the member and the HTTP server have stopped.
  std::shared_ptr<void> state{};
  /// Adds to the status, the findings and the metrics of the member.
  reporter reports{};
  /// The process was told to stop. The member may serve a little longer.
  std::function<void()> wind_down = [] {};
  /// The clients have their answers, unless these take long, and the member stops next. Must
  /// return within the given time. May be null.
  std::function<void(raft::timespan)> finish{};
};

enum class job_start : uint8_t { with_group, when_log_is_read };

/// Starts the jobs that are due, and appends them to `running`.
void start_jobs(job_start now, const member_parts& member,
                std::vector<job>& running);

} // namespace kvnode
