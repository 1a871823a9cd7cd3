#include "kvctl/http/channel.hpp"

#include <doctest/doctest.h>

#include <string>
#include <variant>

using namespace kvctl;

namespace {

/// Why files cannot be used; empty if they can.
std::string problem_of(const tls_files& files) {
  auto result = open_tls(files);
  auto* problem = std::get_if<std::string>(&result);
  return problem != nullptr ? *problem : "";
}

} // namespace

TEST_CASE("certificates that cannot be used are named with the reason") {
  CHECK(problem_of({}) == "");
  CHECK(problem_of({.authority = "/no/file"})
        == "cannot use /no/file: No such file or directory");
  CHECK(problem_of({.certificate = "/no/file"})
        == "cannot use /no/file: No such file or directory");
  CHECK(problem_of({.key = "a.key"})
        == "a.key is of no use without its certificate (--tls-cert)");
}

TEST_CASE("a key that takes the place of a file name is not repeated") {
  const std::string key = "Bag Attributes\n-----BEGIN PRIVATE KEY-----\nsecret";
  for (const auto& files :
       {tls_files{.authority = key}, tls_files{.certificate = key},
        tls_files{.key = key}})
    CHECK(problem_of(files).ends_with("Give the name of the file"));
}
