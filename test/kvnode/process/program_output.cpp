#include "kvnode/process/program_output.hpp"

#include <doctest/doctest.h>

#include <fcntl.h>
#include <unistd.h>

#include <chrono>
#include <sstream>
#include <string>
#include <thread>
#include <utility>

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

std::string count_alone(size_t dropped) {
  return std::to_string(dropped) + "\n";
}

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
  program_output out{count_alone};
  const std::string line(1023, 'x');
  // More than the pipe and the program can buffer together.
  for (int i = 0; i < 4096; ++i)
    out.write(log.ends[1], line + "\n");
  CHECK_FALSE(out.flush(0s));
  std::string seen;
  std::thread reader{[&] { seen = log.read_up_to("last\n"); }};
  CHECK(out.flush(10s));
  // Past the program: the notices must not wait for its next line.
  REQUIRE(::write(log.ends[1], "last\n", 5) == 5);
  reader.join();
  size_t written = 0;
  size_t dropped = 0;
  std::istringstream lines{seen};
  for (std::string x; std::getline(lines, x) && x != "last";)
    x == line ? ++written : dropped += std::stoul(x);
  CHECK(dropped > 0);
  CHECK(written + dropped == 4096);
}

TEST_CASE("a log whose disk was full says how many lines it lacks") {
  pipe_ends log;
  auto full = open("/dev/full", O_WRONLY | O_CLOEXEC);
  REQUIRE(full >= 0);
  program_output out{count_alone};
  out.write(full, "a\nb\n");
  out.write(full, "c\n");
  REQUIRE(out.flush(10s));
  REQUIRE(dup3(log.ends[1], full, O_CLOEXEC) == full);
  out.write(full, "d\n");
  out.write(full, "e\n");
  CHECK(log.read_up_to("e\n") == "3\nd\ne\n");
  CHECK(out.flush(10s));
  close(full);
}

TEST_CASE("a line that an error has cut off is ended before the notice") {
  pipe_ends broken;
  pipe_ends log;
  program_output out{count_alone};
  auto file = broken.ends[1];
  // More than the pipe takes.
  out.write(file, "a\n" + std::string(1 << 19, 'x') + "\n");
  char first[3];
  REQUIRE(::read(broken.ends[0], first, sizeof(first)) == 3);
  close(std::exchange(broken.ends[0], -1));
  REQUIRE(out.flush(10s));
  REQUIRE(dup3(log.ends[1], file, O_CLOEXEC) == file);
  out.write(file, "b\n");
  CHECK(log.read_up_to("b\n") == "\n1\nb\n");
  CHECK(out.flush(10s));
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
