#include "kvnode/options/exposure.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace kvnode;

TEST_CASE("a member warns of everyone who can reach it") {
  using caf::raft::tls_mode;
  options opts;
  auto warning = [&](const char* http, const char* peers) {
    opts.node.members = {peers};
    return exposure_warning(opts, {http});
  };
  auto has = [](const std::string& text, const char* option) {
    return text.find(option) != text.npos;
  };
  CHECK(warning("127.0.0.1:1", "127.0.0.1:2").empty());
  CHECK(warning("[::1]:1", "localhost:2").empty());
  auto text = warning("0.0.0.0:1", "127.0.0.1:2");
  CHECK(has(text, "--tokens"));
  CHECK(has(text, "--tls-cert"));
  CHECK(!has(text, "--tls-ca"));
  text = warning("127.0.0.1:1", "db1:2");
  CHECK(!has(text, "--tokens"));
  CHECK(has(text, "--tls-ca"));
  // With --tls-client-ca, clients need a certificate.
  opts.client_files.authority = "ca.crt";
  opts.client_tls = tls_mode::optional;
  CHECK(has(warning("0.0.0.0:1", "127.0.0.1:2"), "--tokens"));
  opts.client_tls = tls_mode::required;
  CHECK(warning("0.0.0.0:1", "127.0.0.1:2").empty());
  opts.client_files.authority.clear();
  CHECK(has(warning("0.0.0.0:1", "127.0.0.1:2"), "--tokens"));
  opts.tokens = "tokens";
  opts.client_tls = tls_mode::required;
  opts.node.tls.peers = tls_mode::optional;
  CHECK(has(warning("0.0.0.0:1", "db1:2"), "--tls-ca"));
  opts.node.tls.peers = tls_mode::required;
  CHECK(warning("0.0.0.0:1", "db1:2").empty());
}
