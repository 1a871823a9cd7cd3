#pragma once

#include "caf/raft/support/tls_context.hpp"

#include <memory>
#include <mutex>
#include <optional>
#include <vector>

namespace caf::raft {

/// The certificates with which a node and its servers show themselves. Safe for all threads.
class shown_certificates {
public:
  /// The certificate counts for as long as it exists. Ignores null.
  void add(const std::shared_ptr<const tls_context>& x);

  /// Returns the one that needs attention first; `nullopt` if there is none. It counts as
  /// outdated if any of them is.
  std::optional<certificate_status> most_urgent(wall_time now) const;

private:
  mutable std::mutex mutex_;
  std::vector<std::weak_ptr<const tls_context>> all_;
};

} // namespace caf::raft
