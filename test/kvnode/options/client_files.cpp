#include "kvnode/options/client_files.hpp"

#include "kvnode/commands/commands.hpp"

#include <caf/raft/support/pem.hpp>

#include <doctest/doctest.h>

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

using namespace kvnode;

namespace {

namespace fs = std::filesystem;

/// The certificates of two members and of a strange authority, and the files
/// that member 1 uses.
struct certificates_fixture {
  certificates_fixture() {
    for (auto by : {"ours", "strange"})
      make(by);
    fs::copy_file(path + "/ours/ca.crt", path + "/ca.crt");
    install("ours/member-1");
  }

  ~certificates_fixture() {
    fs::remove_all(path);
  }

  void make(const std::string& by) const {
    make_certificates({"--dir", path + "/" + by, "--cluster", "a:1,b:2"});
  }

  /// Replaces the certificate and the key of member 1.
  void install(const std::string& name) const {
    for (auto end : {".crt", ".key"}) {
      fs::copy_file(path + "/" + name + end, path + "/new");
      fs::rename(path + "/new", path + "/own" + end);
    }
  }

  raft::result_of<client_files> try_with(std::vector<std::string> args) const {
    args.insert(args.end(),
                {"--cluster", "a:1,b:2", "--tls-cert", path + "/own.crt",
                 "--tls-key", path + "/own.key", "--tls-ca", path + "/ca.crt"});
    auto parsed = parse_command_line(args);
    REQUIRE(parsed);
    return open_client_files(*parsed);
  }

  client_files open(const std::string& peers) const {
    auto result = try_with({"--tls-peers", peers});
    REQUIRE(result);
    return *result;
  }

  std::string path = fs::temp_directory_path()
                     / ("kvnode-client-files-" + std::to_string(getpid()));
};

/// @returns Why the files cannot be used; empty if they can.
std::string problem_after_refresh(raft::tls_context& certificate) {
  // The first failure may mean that somebody is replacing them.
  if (auto first = certificate.refresh(); !first || *first)
    return first ? "" : first.error().text;
  auto second = certificate.refresh();
  return second ? "" : second.error().text;
}

} // namespace

TEST_CASE_FIXTURE(certificates_fixture,
                  "clients get no certificate that the member refuses") {
  for (auto peers : {"required", "optional"}) {
    CAPTURE(std::string{peers});
    install("ours/member-1");
    auto files = open(peers);
    auto& certificate = *files.certificate;
    auto first = certificate.current();
    install("strange/member-1");
    CHECK(problem_after_refresh(certificate).find("would not trust")
          != std::string::npos);
    install("ours/member-2");
    CHECK(problem_after_refresh(certificate).find("for member 2")
          != std::string::npos);
    CHECK(certificate.current() == first);
    make("ours");
    install("ours/member-1");
    CHECK(problem_after_refresh(certificate).empty());
    CHECK(certificate.current() != first);
  }
}

TEST_CASE_FIXTURE(certificates_fixture,
                  "a certificate for clients alone may be of any authority") {
  auto files = open("off");
  install("strange/member-2");
  CHECK(problem_after_refresh(*files.certificate).empty());
  CHECK(files.certificate->present().names.members
        == std::vector{raft::server_id{2}});
}

TEST_CASE_FIXTURE(certificates_fixture,
                  "clients are not served with the certificate of a client") {
  auto files = open("off");
  install("ours/client");
  CHECK(problem_after_refresh(*files.certificate).find("not for servers")
        != std::string::npos);
  auto refused = try_with({"--tls-peers", "off"});
  REQUIRE(!refused);
  CHECK(refused.error().text.find("not for servers") != std::string::npos);
}

TEST_CASE_FIXTURE(certificates_fixture,
                  "an authority of clients needs a key that is long enough") {
  auto authority = path + "/clients.crt";
  fs::copy_file(path + "/strange/ca.crt", authority);
  auto files = try_with({"--tls-client-ca", authority});
  REQUIRE(files);
  auto all = raft::certificates_in(*raft::read_file(authority), "authority");
  REQUIRE(all);
  auto* weak = all->front().get();
  raft::openssl_ptr<EVP_PKEY> key{
    EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", size_t{768})};
  REQUIRE(X509_set_pubkey(weak, key.get()) == 1);
  REQUIRE(X509_sign(weak, key.get(), EVP_sha256()) > 0);
  std::ofstream{authority} << raft::pem_of(weak);
  CHECK(problem_after_refresh(*files->certificate).find("too short")
        != std::string::npos);
  CHECK(!try_with({"--tls-client-ca", authority}));
}
