#include "kvnode/http/response_queue.hpp"

#include "kvnode/support/http_text.hpp"

#include <doctest/doctest.h>

#include <chrono>

using namespace kvnode;
using kvnode::testing::undated;
using namespace std::chrono_literals;
using caf::raft::request_id;
using caf::raft::time_point;

namespace {

const reply_plan any_plan;

http_answer value(std::string_view text) {
  http_answer result;
  result.view = text;
  return result;
}

std::string wire(std::string_view text, const answer_form& form = {}) {
  std::string result;
  append(result, value(text), form);
  return undated(result);
}

time_point at(std::chrono::milliseconds x) {
  return time_point{x};
}

} // namespace

TEST_CASE("answers are sent in the order of the requests (RFC 9112, 9.3.2)") {
  response_queue queue;
  std::string out;
  auto a = queue.open(any_plan, answer_form{}, at(1s));
  auto b = queue.open(any_plan, {.head = true}, at(1s));
  auto c = queue.open(any_plan, {.last = true}, at(1s));
  queue.settle(c, value("c"), out);
  CHECK(out.empty());
  CHECK(queue.held_bytes() > wire("c", {.last = true}).size());
  queue.settle(a, value("a"), out);
  CHECK(undated(out) == wire("a"));
  queue.settle(b, value("b"), out);
  CHECK(undated(out)
        == wire("a") + wire("b", {.head = true}) + wire("c", {.last = true}));
  CHECK(queue.empty());
  CHECK(queue.held_bytes() == 0);
}

TEST_CASE("a request is answered once") {
  response_queue queue;
  std::string out;
  auto a = queue.open(any_plan, answer_form{}, at(1s));
  auto b = queue.open(any_plan, answer_form{}, at(1s));
  CHECK(queue.find(b) != nullptr);
  queue.settle(b, value("b"), out);
  CHECK(queue.find(b) == nullptr);
  queue.settle(b, value("again"), out);
  queue.settle(a, value("a"), out);
  queue.settle(a, value("again"), out);
  queue.settle(b, value("again"), out);
  queue.settle(request_id{0}, value("none"), out);
  queue.settle(b + 1, value("to come"), out);
  CHECK(undated(out) == wire("a") + wire("b"));
  CHECK(queue.open(any_plan, answer_form{}, at(1s)) == b + 1);
}

TEST_CASE("only unanswered requests are late") {
  response_queue queue;
  std::string out;
  CHECK(queue.nearest_deadline() == time_point::max());
  auto a = queue.open(any_plan, answer_form{}, at(30ms));
  auto b = queue.open(any_plan, answer_form{}, at(10ms));
  auto c = queue.open(any_plan, answer_form{}, at(20ms));
  CHECK(queue.nearest_deadline() == at(10ms));
  CHECK(queue.late(at(9ms)).empty());
  CHECK(queue.late(at(20ms)) == std::vector{b, c});
  queue.settle(b, value("b"), out);
  CHECK(queue.nearest_deadline() == at(20ms));
  CHECK(queue.late(at(1s)) == std::vector{a, c});
}

TEST_CASE("the last answer says Connection: close") {
  response_queue queue;
  std::string out;
  queue.end_with_last();
  auto a = queue.open(any_plan, answer_form{}, at(1s));
  auto b = queue.open(any_plan, answer_form{}, at(1s));
  queue.end_with_last();
  queue.settle(b, value("b"), out);
  queue.settle(a, value("a"), out);
  CHECK(undated(out) == wire("a") + wire("b", {.last = true}));
}
