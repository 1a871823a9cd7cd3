#include <caf/raft/http/response_queue.hpp>

#include "http/support/http_text.hpp"

#include <doctest/doctest.h>

using namespace caf::raft::admin;
using caf::raft::request_id;
using http_testing::undated;

namespace {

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

} // namespace

TEST_CASE("answers are sent in the order of the requests (RFC 9112, 9.3.2)") {
  response_queue queue;
  std::string out;
  auto a = queue.open(answer_form{});
  auto b = queue.open({.head = true});
  auto c = queue.open({.last = true});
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
  auto a = queue.open(answer_form{});
  auto b = queue.open(answer_form{});
  queue.settle(b, value("b"), out);
  queue.settle(b, value("again"), out);
  queue.settle(a, value("a"), out);
  queue.settle(a, value("again"), out);
  queue.settle(b, value("again"), out);
  queue.settle(request_id{0}, value("none"), out);
  queue.settle(b + 1, value("to come"), out);
  CHECK(undated(out) == wire("a") + wire("b"));
  CHECK(queue.open(answer_form{}) == b + 1);
}

TEST_CASE("a kept value counts until its request is answered") {
  response_queue queue;
  std::string out;
  auto a = queue.open({}, 10);
  auto b = queue.open({}, 5);
  CHECK(queue.kept_bytes() == 15);
  queue.settle(b, value("b"), out);
  CHECK(queue.kept_bytes() == 10);
  queue.end(a, "a", out);
  CHECK(queue.kept_bytes() == 0);
}

TEST_CASE("the last answer says Connection: close") {
  response_queue queue;
  std::string out;
  queue.end_with_last();
  auto a = queue.open(answer_form{});
  auto b = queue.open(answer_form{});
  queue.end_with_last();
  queue.settle(b, value("b"), out);
  queue.settle(a, value("a"), out);
  CHECK(undated(out) == wire("a") + wire("b", {.last = true}));
}
