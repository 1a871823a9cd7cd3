#pragma once

#include "caf/raft/admin/reporter.hpp"
#include "caf/raft/http/http_message.hpp"

#include <optional>
#include <span>

namespace caf::raft::admin {

/// Enough to tell clusters apart. The id itself is for those with a token.
std::string tag_of_cluster(cluster_id x);

/// Returns whether a member is to be a voter, but cannot yet stand in for another voter.
bool awaits_its_vote(const status& x);

/// Returns why a member should get no requests; `nullopt` if it is healthy.
std::optional<ailment> ailment_of(const status& member,
                                  std::span<const reporter> more = {});

/// Returns `raft_healthy`, for a node with one group.
metric health_metric(const status& member, std::span<const reporter> more);

struct client_files;

/// Reports changed tokens and certificates that cannot be used.
reporter reporter_of(const client_files& files);

/// The facts of a health check besides the status.
struct health_check {
  std::span<const reporter> reporters{};
  /// The member is about to shut down.
  bool is_stopping = false;
  /// Whether to tell when the certificate expires.
  bool is_verbose = false;
};

/// Answers `/health` and `/readyz`.
/// @param member Null if it has not answered in time.
http_answer health_answer(const status* member, const health_check& check = {});

/// Answers `/livez`.
http_answer live_answer();

} // namespace caf::raft::admin
