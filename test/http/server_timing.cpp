#include <caf/raft/http/server_timing.hpp>

#include "http/support/http_text.hpp"

#include <caf/raft/http/http_message.hpp>

#include <doctest/doctest.h>

using namespace caf::raft::admin;
using namespace caf::raft;
using namespace std::chrono_literals;

TEST_CASE("Server-Timing has the measured stages in milliseconds") {
  server_timing x;
  x.arrived = time_point{1s};
  x.taken = time_point{1s + 12us};
  x.stages.queue = 5us;
  x.stages.append = 400us;
  x.stages.quorum = 1500us;
  CHECK(x.text(time_point{1s + 2ms})
        == "parse;dur=0.012, queue;dur=0.005, append;dur=0.400, "
           "quorum;dur=1.500, total;dur=2.000");
}

TEST_CASE("stages that took no time are left out of Server-Timing") {
  CHECK(server_timing{}.text({}).empty());
}

TEST_CASE("an answer with timing has a Server-Timing header") {
  http_answer answer;
  answer.status = 204;
  answer.timing = "total;dur=2.000";
  std::string text;
  append(text, answer, {});
  CHECK(http_testing::undated(text)
        == "HTTP/1.1 204 No Content\r\nServer-Timing: total;dur=2.000\r\n"
           "\r\n");
}
