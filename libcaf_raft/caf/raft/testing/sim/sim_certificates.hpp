#pragma once

#include "caf/raft/net/secure_stream.hpp"
#include "caf/raft/support/certificate_authority.hpp"
#include "caf/raft/types.hpp"

#include <map>
#include <memory>

namespace caf::raft::testing {

/// The certificates of the members of a simulated cluster. Keys are random, but
/// everything that is sent always has the same size.
class sim_certificates {
public:
  sim_certificates();

  /// How the connections of a member are protected that it makes and accepts
  /// after its next start.
  tls_policy_ptr policy_of(server_id member, tls_mode mode);

  /// Gives a member a new certificate, without a restart.
  /// @param named The member that it names.
  void replace(server_id member, server_id named);

private:
  tls_texts issue(server_id member) const;

  tls_texts authority_;
  std::map<server_id, std::shared_ptr<tls_context>> certificates_;
};

} // namespace caf::raft::testing
