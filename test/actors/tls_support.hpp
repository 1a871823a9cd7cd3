#pragma once

#include "caf/raft/net/secure_stream.hpp"
#include "caf/raft/support/certificate_authority.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace net {

using namespace caf::raft;

/// The first day of a year.
inline wall_time year(int number) {
  using namespace std::chrono;
  return wall_time{sys_days{std::chrono::year{number} / January / 1}};
}

inline certificate_period years(int from, int until) {
  return {year(from), year(until)};
}

/// Issues certificates for tests.
class test_authority {
public:
  /// @param named Zero: a certificate for a client.
  tls_texts certificate(uint64_t named, std::vector<std::string> hosts = {},
                        certificate_period period = years(2020, 2100)) const {
    auto made = issue_certificate(authority_, {"test", std::move(hosts),
                                               server_id{named}, period});
    REQUIRE(made);
    return *made;
  }

  std::shared_ptr<tls_context> context(const tls_texts& texts) const {
    auto result = tls_context::make(texts, tls_purpose::members);
    REQUIRE_MESSAGE(result, (result ? "" : result.error().text));
    return *result;
  }

  tls_policy_ptr policy(tls_mode mode, const tls_texts& texts) const {
    return std::make_shared<tls_policy>(tls_policy{mode, context(texts)});
  }

  tls_policy_ptr policy(tls_mode mode, uint64_t member) const {
    return policy(mode, certificate(member));
  }

private:
  tls_texts authority_ = make_authority(key_algorithm::ed25519,
                                        years(2020, 2100));
};

} // namespace net
