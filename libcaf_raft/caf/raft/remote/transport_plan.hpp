#pragma once

#include "caf/raft/net/secure_stream.hpp"
#include "caf/raft/remote_group.hpp"
#include "caf/raft/support/client_tokens.hpp"

namespace caf::raft {

/// What a `remote_transport` stands for, with its files read.
struct transport_plan {
  /// For CAF's protocol; none if that is not used.
  io::middleman_actor middleman{};
  /// False if only the middleman knows how connections are to be protected.
  bool uses_own_protocol = true;
  tls_policy_ptr tls{};
  /// Only for a port.
  std::shared_ptr<admin::token_file> tokens{};
  /// Only for a client.
  std::string token{};
  logger say{};
  /// The files are read again while there is a copy of this.
  std::shared_ptr<void> file_checks{};
};

/// @param middleman What `by` has returned.
/// @returns `invalid_argument` with the reason if the settings or the files cannot be used.
result_of<transport_plan> plan_for_port(const remote_transport& by,
                                        const io::middleman_actor& middleman);

result_of<transport_plan> plan_for_client(const remote_transport& by,
                                          const io::middleman_actor& middleman);

} // namespace caf::raft
