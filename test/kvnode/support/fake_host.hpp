#pragma once

#include "kvnode/text.hpp"

#include <caf/raft/http/http_session.hpp>

#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kvnode::testing {

struct asked_request {
  raft::request_id id;
  group_request what;
  raft::timespan time_left{};
};

/// The test's end of a call that only records its events.
struct call_record {
  /// Null when the call was destroyed.
  call_channel* channel = nullptr;
  /// Its messages, and other events in angle brackets.
  std::vector<std::string> events{};
  std::function<void(call_channel&)> at_end{};
  bool is_from_stranger = false;
  bool wants_message = true;

  /// Sends a command, and records the code of its outcome.
  void ask() {
    channel->ask(raft::request_kind::command, {}, {},
                 [this](const raft::outcome& x) {
                   events.push_back("<" + std::string{to_string(x.code)} + ">");
                 });
  }
};

class recording_call final : public call {
public:
  recording_call(call_record& to, call_channel& channel) : to_(to) {
    to_.channel = &channel;
  }

  ~recording_call() override {
    if (to_.at_end)
      to_.at_end(*to_.channel);
    to_.channel = nullptr;
  }

  void on_message(std::string_view bytes) override {
    to_.events.emplace_back(bytes);
  }

  void on_end_of_input() override {
    to_.events.emplace_back("<end>");
  }

  void on_room() override {
    to_.events.emplace_back("<room>");
  }

  void on_alarm() override {
    to_.events.emplace_back("<alarm>");
  }

  void on_stop() override {
    to_.events.emplace_back("<stop>");
  }

  bool wants_message() const override {
    return to_.wants_message;
  }

  bool is_from_stranger() const override {
    return to_.is_from_stranger;
  }

private:
  call_record& to_;
};

/// Owns a session in place of a connection. The test sets the time.
class fake_host : public http_session::host {
public:
  virtual ~fake_host() = default;

  std::unique_ptr<call> record(call_channel& channel) {
    calls.push_back({.is_from_stranger = is_stranger});
    return std::make_unique<recording_call>(calls.back(), channel);
  }

  http_settings cfg;
  http_statistics all{1};
  raft::time_point time{std::chrono::hours(1)};
  std::vector<asked_request> asked;
  std::deque<call_record> calls;
  bool is_changed = false;
  /// For the next calls.
  bool is_stranger = false;

private:
  raft::time_point now() const override {
    return time;
  }

  raft::time_point look_at_clock() override {
    return time;
  }

  void ask(raft::request_id id, raft::group_id, group_request& request,
           raft::timespan time_left) override {
    asked.push_back({id, std::move(request), time_left});
  }

  void changed() override {
    is_changed = true;
  }

  server_view server() override {
    return {cfg, all};
  }
};

} // namespace kvnode::testing
