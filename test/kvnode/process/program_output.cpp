#include "kvnode/process/program_output.hpp"

#include <doctest/doctest.h>

#include <fcntl.h>
#include <unistd.h>

#include <chrono>
#include <string>
#include <thread>

using namespace kvnode;
using namespace std::chrono_literals;

namespace {

struct pipe_ends {
  int ends[2];

  pipe_ends() {
    REQUIRE(pipe2(ends, O_CLOEXEC) == 0);
  }

  ~pipe_ends() {
    close(ends[0]);
    close(ends[1]);
  }

  /// Reads until the text ends with `last`.
  std::string read_up_to(std::string_view last) {
    std::string result;
    char buf[65536];
    while (!result.ends_with(last)) {
      auto n = ::read(ends[0], buf, sizeof(buf));
      REQUIRE(n > 0);
      result.append(buf, static_cast<size_t>(n));
    }
    return result;
  }
};

} // namespace

TEST_CASE("lines are written in order") {
  pipe_ends log;
  program_output out;
  out.write(log.ends[1], "a\n");
  out.write(log.ends[1], "b\n");
  CHECK(out.flush(10s));
  CHECK(log.read_up_to("b\n") == "a\nb\n");
}

TEST_CASE("a log that is not read does not block the program") {
  pipe_ends log;
  program_output out;
  const std::string line(1023, 'x');
  // More than the pipe and the program can buffer together.
  for (int i = 0; i < 4096; ++i)
    out.write(log.ends[1], line + "\n");
  CHECK_FALSE(out.flush(0s));
  std::string seen;
  std::thread reader{[&] { seen = log.read_up_to("last\n"); }};
  CHECK(out.flush(10s));
  out.write(log.ends[1], "last\n");
  reader.join();
  CHECK(seen.starts_with(line));
  CHECK(seen.size() < 4096 * 1024);
  CHECK(seen.find("kvnode: dropped ") != std::string::npos);
}

TEST_CASE("a program can exit while nobody reads its log") {
  pipe_ends log;
  {
    program_output out;
    out.write(log.ends[1], std::string(1 << 19, 'x') + "\n");
    CHECK_FALSE(out.flush(1ms));
  }
  // The thread still writes; its descriptor must not be closed and used again.
  log.read_up_to("\n");
}
