#include "kvctl/system/descriptors.hpp"

#include "kvctl/system/input.hpp"

#include <doctest/doctest.h>

#include <fcntl.h>
#include <unistd.h>

#include <future>
#include <istream>
#include <string>

using namespace kvctl;

TEST_CASE("a non-blocking pipe carries more than it can hold") {
  int ends[2];
  REQUIRE(::pipe2(ends, O_NONBLOCK) == 0);
  const std::string sent(4 << 20, 'x');
  auto is_written = std::async(std::launch::async, [&] {
    auto result = write_all(ends[1], sent);
    ::close(ends[1]);
    return result;
  });
  std::string received;
  SUBCASE("as a value") {
    received = read_all(ends[0]).value_or("");
  }
  SUBCASE("as lines") {
    descriptor_reader reader{ends[0]};
    std::istream input{&reader};
    std::getline(input, received);
    CHECK(input.eof());
  }
  ::close(ends[0]);
  CHECK(is_written.get());
  CHECK(received.size() == sent.size());
}

TEST_CASE("a stream does not take a failed read for the end") {
  descriptor_reader reader{-1};
  std::istream input{&reader};
  std::string line;
  CHECK(std::getline(input, line).bad());
}
