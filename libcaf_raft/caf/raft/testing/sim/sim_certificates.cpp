#include "caf/raft/testing/sim/sim_certificates.hpp"

#include "caf/raft/assert.hpp"

#include <chrono>

namespace caf::raft::testing {

namespace {

/// From 2020 to 2100: valid whenever the simulation runs.
constexpr certificate_period always{
  wall_time{std::chrono::seconds{1'577'836'800}},
  wall_time{std::chrono::seconds{4'102'444'800}}};

} // namespace

sim_certificates::sim_certificates()
  : authority_(make_authority(key_algorithm::ed25519, always)) {
  // nop
}

tls_policy_ptr sim_certificates::policy_of(server_id member, tls_mode mode) {
  auto& certificate = certificates_[member];
  if (!certificate) {
    auto made = tls_context::make(issue(member), tls_purpose::members);
    CAF_RAFT_ASSERT(made);
    certificate = *made;
  }
  return std::make_shared<tls_policy>(tls_policy{mode, certificate});
}

void sim_certificates::replace(server_id member, server_id named) {
  auto ok = certificates_.at(member)->replace(issue(named));
  CAF_RAFT_ASSERT(ok);
}

tls_texts sim_certificates::issue(server_id member) const {
  auto made = issue_certificate(
    authority_, {"member " + to_string(member), {}, member, always});
  CAF_RAFT_ASSERT(made);
  return *made;
}

} // namespace caf::raft::testing
