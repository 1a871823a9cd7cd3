#pragma once

#include "caf/raft/log.hpp"
#include "caf/raft/net/tls_context.hpp"
#include "caf/raft/status.hpp"
#include "caf/raft/time.hpp"

#include <chrono>
#include <memory>
#include <utility>

namespace caf::raft {

/// How often the files of certificates are checked.
inline constexpr timespan file_check_interval = std::chrono::seconds(1);

/// Keeps a certificate up to date with its files, and says when it
/// has changed and when it expires.
class certificate_watch {
public:
  certificate_watch(std::shared_ptr<tls_context> certificate, logger say)
    : certificate_(std::move(certificate)),
      say_(std::move(say)) {
    // nop
  }

  /// Call it once in each `file_check_interval`, always from the same thread.
  void check(wall_time now);

private:
  void warn(wall_time now);

  std::shared_ptr<tls_context> certificate_;
  logger say_;
  /// No warning is repeated before.
  wall_time next_warning_{};
};

certificate_status status_of(const certificate_period& period, wall_time now);

} // namespace caf::raft
