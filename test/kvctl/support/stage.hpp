#pragma once

#include "kvctl/support/command_line.hpp"
#include "kvctl/support/replies.hpp"

#include <algorithm>
#include <deque>
#include <set>
#include <string>
#include <vector>

namespace kvctl::testing {

/// Runs commands with given replies, on a virtual clock.
class stage {
public:
  explicit stage(std::vector<reply> replies)
    : replies_(replies.begin(), replies.end()) {
    // nop
  }

  /// @returns The outcome, what is printed, and the problem.
  std::string run(const words& args) {
    printed_.clear();
    auto end = run_line(args, endpoints, env());
    return std::string{name_of(end.code)} + "|" + printed_ + "|" + end.problem;
  }

  /// The requests so far: `h:1 GET /kv/a`.
  const std::vector<std::string>& asked() const {
    return asked_;
  }

  std::string endpoints = "h:1,h:2";
  /// The last request that was not a probe.
  request last;
  std::vector<std::string> warnings;
  bool on_terminal = false;
  bool takes_output = true;
  /// How long the endpoints had when all were asked at once.
  std::chrono::milliseconds patience{};
  /// How often endpoints were probed, one or all at once.
  int probes = 0;
  /// The ports of members that never answer, and of those without a leader.
  std::set<uint16_t> silent;
  std::set<uint16_t> leaderless;

  /// The time that has passed.
  std::chrono::steady_clock::duration passed() const {
    return now_.time_since_epoch();
  }

private:
  reply send(const endpoint& to, const request& req) {
    auto is_silent = silent.contains(to.port);
    if (req.is_probe && !is_silent)
      return leaderless.contains(to.port) && req.target == "/health"
               ? refusal(503)
               : success();
    if (is_silent)
      return lost();
    last = req;
    asked_.push_back(to_string(to) + " " + req.method + " " + req.target
                     + (req.body.empty() ? "" : " " + req.body));
    if (replies_.empty())
      return not_sent();
    auto result = replies_.front();
    replies_.pop_front();
    return result;
  }

  environment env() {
    environment result;
    result.send = [this](const endpoint& to, const request& req,
                         const time_limits& limits) {
      if (silent.contains(to.port))
        now_ += std::min(limits.silence, limits.total);
      probes += req.is_probe ? 1 : 0;
      return send(to, req);
    };
    result.send_to_all = [this](const std::vector<endpoint>& to,
                                const request& req, const time_limits& limits) {
      std::vector<reply> all;
      patience = limits.total;
      for (auto& x : to)
        all.push_back(send(x, req));
      probes += req.is_probe ? 1 : 0;
      if (limits.favorite && is_served(all[*limits.favorite]))
        return all;
      now_ += limits.head_start;
      auto is_silent = [this](auto& x) { return silent.contains(x.port); };
      auto is_cut_short = limits.grace
                          && std::any_of(all.begin(), all.end(), &is_served);
      if (std::any_of(to.begin(), to.end(), is_silent))
        now_ += is_cut_short ? *limits.grace : limits.total;
      return all;
    };
    result.now = [this] { return now_; };
    result.pause = [this](std::chrono::milliseconds x) { now_ += x; };
    result.print = [this](std::string_view text) {
      printed_ += takes_output ? text : "";
      return takes_output;
    };
    result.warn = [this](std::string_view text) {
      warnings.emplace_back(text);
    };
    result.read_stdin = [] { return "from stdin"; };
    result.on_terminal = on_terminal;
    return result;
  }

  std::deque<reply> replies_;
  std::vector<std::string> asked_;
  std::string printed_;
  std::chrono::steady_clock::time_point now_{};
};

/// Returns the last request of a command line whose first one succeeds.
inline request request_of(const words& args) {
  stage x{{success()}};
  x.run(args);
  return x.last;
}

/// The same as text: `PUT /kv/a If-Match: "7"`, then the body.
inline std::string sent_by(const words& args) {
  auto x = request_of(args);
  auto result = x.method + " " + x.target;
  for (auto& [name, value] : x.headers)
    result += " " + name + ": " + value;
  return x.body.empty() ? result : result + " " + x.body;
}

/// Returns what a command prints if the endpoints h:1, h:2 and so on give these replies.
inline std::string printed_by(const words& args,
                              const std::vector<reply>& replies) {
  stage x{replies};
  x.endpoints = "h:1";
  for (size_t port = 2; port <= replies.size(); ++port)
    x.endpoints += ",h:" + std::to_string(port);
  auto end = x.run(args);
  REQUIRE(end.starts_with("done|"));
  auto begin = end.find('|') + 1;
  return end.substr(begin, end.rfind('|') - begin);
}

} // namespace kvctl::testing
