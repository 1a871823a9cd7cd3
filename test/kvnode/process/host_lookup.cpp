#include "kvnode/process/host_lookup.hpp"

#include <doctest/doctest.h>

#include <atomic>
#include <future>

using namespace kvnode;
using namespace std::chrono_literals;

namespace {

using caf::raft::errc;
using caf::raft::failure;
using list = std::vector<std::string>;

/// Runs `await_host` and records its reports and waits.
struct fixture {
  std::optional<addresses_of_host> run(
    std::function<addresses_of_host()> find,
    std::function<bool()> must_stop = [] { return false; }) {
    return await_host({std::move(find),
                       [this, must_stop](auto) {
                         ++waits;
                         return must_stop();
                       },
                       [this](auto& reason) { said.push_back(reason); }});
  }

  size_t waits = 0;
  list said;
};

} // namespace

TEST_CASE("an invalid host is refused without a lookup") {
  for (auto host : {"", "no such host", "a/b", "http://a", "a,b", "a:80", "[]",
                    "::g", "10.0.0.256"}) {
    CAPTURE(host);
    auto found = find_host(host, 1);
    REQUIRE_FALSE(found);
    CHECK(found.error().code == errc::invalid_argument);
    CHECK(found.error().text.starts_with("--host: '"));
  }
}

TEST_CASE("IPv6 addresses are accepted with and without brackets") {
  for (auto host : {"::1", "[::1]"}) {
    auto found = find_host(host, 80);
    REQUIRE(found);
    CHECK(*found == list{"[::1]:80"});
  }
}

TEST_CASE("a host with an address is returned without waiting") {
  fixture f;
  auto found = f.run([] { return list{"127.0.0.1:80"}; });
  REQUIRE(found);
  REQUIRE(*found);
  CHECK(**found == list{"127.0.0.1:80"});
  CHECK(f.said.empty());
}

TEST_CASE("a host without an address is looked up until it has one") {
  fixture f;
  auto tries = std::make_shared<std::atomic<int>>(0);
  auto found = f.run([tries]() -> addresses_of_host {
    if (++*tries < 4)
      return failure{errc::rejected, "no address yet"};
    return list{"10.0.0.1:80"};
  });
  REQUIRE(found);
  CHECK(*found);
  CHECK(f.said == list{"no address yet"});
  CHECK(f.waits >= 3);
}

TEST_CASE("an invalid host ends the wait") {
  fixture f;
  auto found = f.run([]() -> addresses_of_host {
    return failure{errc::invalid_argument, "not valid"};
  });
  REQUIRE(found);
  REQUIRE_FALSE(*found);
  CHECK(found->error().text == "not valid");
  CHECK(f.said.empty());
}

TEST_CASE("shutdown does not wait for a pending lookup") {
  fixture f;
  std::promise<void> answer;
  auto answered = answer.get_future().share();
  auto found = f.run(
    [answered]() -> addresses_of_host {
      answered.wait();
      return list{};
    },
    [&] { return f.waits == 20; });
  CHECK_FALSE(found);
  CHECK(f.said == list{"no answer from the name server yet"});
  answer.set_value();
}
