// The options that a member gets from the flags of etcd and from our own variables.

#include "kvnode/commands/as_etcd.hpp"

#include "kvnode/support/temporary_file.hpp"

#include <doctest/doctest.h>

#include <unistd.h>

#include <array>
#include <filesystem>
#include <string_view>

TEST_CASE("our own settings replace the defaults that resemble those of etcd") {
  kvnode::testing::temporary_file unique{""};
  auto directory = unique.name() + ".etcd";
  kvnode::argument_list args{"--data-dir", directory};
  auto usual = kvnode::options_as_etcd(args, {});
  CHECK(usual.node.bootstrap_by_majority);
  CHECK(!usual.node.join);
  auto chosen = kvnode::options_as_etcd(args, [](std::string_view name) {
    return name == "KVNODE_JOIN"                    ? "true"
           : name == "KVNODE_BOOTSTRAP_BY_MAJORITY" ? "false"
                                                    : nullptr;
  });
  CHECK(!chosen.node.bootstrap_by_majority);
  CHECK(chosen.node.join);
  kvnode::testing::temporary_file file{"open-metrics = false\n"};
  auto configured = kvnode::options_as_etcd(args, [&](std::string_view name) {
    return name == "KVNODE_CONFIG" ? file.name().c_str() : nullptr;
  });
  CHECK(usual.has_open_metrics);
  CHECK(!configured.has_open_metrics);
  std::filesystem::remove(directory);
}

TEST_CASE("our own file must not be a pipe, since it is read twice") {
  kvnode::testing::temporary_file unique{""};
  kvnode::argument_list args{"--data-dir", unique.name() + ".etcd"};
  std::array<int, 2> ends{};
  REQUIRE(pipe(ends.data()) == 0);
  close(ends[1]);
  auto file = "/dev/fd/" + std::to_string(ends[0]);
  auto variables = [&](std::string_view name) {
    return name == "KVNODE_CONFIG" ? file.c_str() : nullptr;
  };
  CHECK_THROWS_WITH(kvnode::options_as_etcd(args, variables),
                    doctest::Contains("must be a regular file"));
  close(ends[0]);
}
