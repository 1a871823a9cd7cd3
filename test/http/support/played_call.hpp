#pragma once

#include "caf/raft/http/http_counters.hpp"
#include "caf/raft/http/http_settings.hpp"

#include <doctest/doctest.h>

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

namespace http_testing {

namespace raft = caf::raft;

using namespace raft::admin;

/// @param text "METHOD TARGET", optionally followed by " If-Match: X" or "
///             If-None-Match: X".
inline http_request request_from(std::string_view text,
                                 std::string_view body = {}) {
  static const std::map<std::string_view, http_method> methods{
    {"GET", http_method::get},    {"HEAD", http_method::head},
    {"PUT", http_method::put},    {"POST", http_method::post},
    {"DELETE", http_method::del}, {"OPTIONS", http_method::options},
  };
  http_request request;
  for (std::string_view name : {" If-None-Match: ", " If-Match: "}) {
    if (auto at = text.find(name); at != text.npos) {
      auto value = text.substr(at + name.size());
      (name == " If-Match: " ? request.if_match : request.if_none_match)
        = value;
      text = text.substr(0, at);
    }
  }
  auto space = text.find(' ');
  auto method = methods.find(text.substr(0, space));
  request.method = method == methods.end() ? http_method::other
                                           : method->second;
  request.target = text.substr(space + 1);
  request.body = body;
  return request;
}

/// Begins the call of a plan. The test plays its groups.
class played_call final : public call_channel {
public:
  struct open_request {
    group_request what;
    reply_handler then;
    raft::group_id group;
  };

  explicit played_call(const plan& todo) : group_(todo.group) {
    // A copy, since a plan can be begun only once.
    carry_on(*this, plan{todo});
  }

  played_call(const played_call&) = delete;
  played_call& operator=(const played_call&) = delete;

  /// Returns the oldest request without a reply.
  template <class Request>
  const Request& next() const {
    REQUIRE(!asked.empty());
    REQUIRE(std::holds_alternative<Request>(asked.front().what));
    return std::get<Request>(asked.front().what);
  }

  /// Replies to it, and then does the work that the call asks for.
  template <class Reply>
  played_call& reply(const Reply& x) {
    REQUIRE(!asked.empty());
    auto then = std::move(asked.front().then);
    asked.pop_front();
    if constexpr (std::is_same_v<Reply, raft::status>)
      std::get<status_handler>(then)(&x);
    else if constexpr (std::is_null_pointer_v<Reply>)
      std::get<status_handler>(then)(nullptr);
    else
      std::get<std::function<void(const Reply&)>>(then)(x);
    return work();
  }

  played_call& work() {
    if (asked.empty() || !std::holds_alternative<ask_work>(asked.front().what))
      return *this;
    next<ask_work>().run();
    return reply(raft::outcome{});
  }

  /// Replies as the server does when the time is over.
  played_call& time_out() {
    REQUIRE(!asked.empty());
    auto late = [this](auto x) -> played_call& {
      x.code = raft::errc::outcome_unknown;
      return reply(x);
    };
    auto& then = asked.front().then;
    if (std::holds_alternative<status_handler>(then))
      return reply(nullptr);
    if (std::holds_alternative<log_handler>(then))
      return late(raft::log_page{});
    return std::holds_alternative<change_handler>(then)
             ? late(raft::members_changed{})
             : late(raft::outcome{});
  }

  /// Returns the answer, which the call must have given.
  http_answer result() const {
    REQUIRE(given.has_value());
    return *given;
  }

  void answer(const http_answer& whole) override {
    REQUIRE(!given.has_value());
    given = whole;
    given->text = std::string{whole.body()};
    given->view = {};
  }

  void begin_stream(std::string_view) override {
    FAIL("this call has no stream");
  }

  void send(std::string_view, std::string_view) override {
    begin_stream({});
  }

  bool has_room() const override {
    return true;
  }

  void finish(grpc_code, std::string_view) override {
    begin_stream({});
  }

  void request(group_request&& what, reply_handler&& then,
               raft::group_id group) override {
    asked.push_back({std::move(what), std::move(then), group ? group : group_});
  }

  void set_alarm(raft::timespan) override {
    FAIL("this call has no alarm");
  }

  server_view server() override {
    return {cfg, statistics};
  }

  http_settings cfg;
  http_statistics statistics{1};
  std::deque<open_request> asked;
  std::optional<http_answer> given;

private:
  raft::group_id group_;
};

} // namespace http_testing
