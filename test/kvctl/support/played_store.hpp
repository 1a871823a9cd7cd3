#pragma once

#include "kvctl/support/command_line.hpp"
#include "kvctl/support/replies.hpp"

#include <fmt/format.h>

#include <chrono>
#include <functional>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

namespace kvctl::testing {

/// Runs commands on a virtual clock, against two members that a function plays.
struct played_store {
  /// @returns The outcome or exit status, what is printed, and the problem.
  std::string run(const std::vector<std::string>& args, std::string body = {}) {
    std::string printed;
    environment env;
    env.send = [this](const endpoint& to, const request& x,
                      const time_limits&) {
      asked.push_back(fmt::format("{} {} {}", to.port, x.method, x.target));
      return serve(x);
    };
    env.send_to_all = [](auto& to, auto&, auto&) {
      return std::vector<reply>(to.size(), success());
    };
    env.now = [this] { return std::chrono::steady_clock::time_point{now}; };
    env.pause = [this](std::chrono::milliseconds x) { now += x; };
    env.print = [&](std::string_view text) {
      printed += text;
      return true;
    };
    env.warn = [this](std::string_view text) { warnings.emplace_back(text); };
    env.take_signals = [this]() -> process_control& { return *processes; };
    env.read_stdin = [&] { return body; };
    std::istringstream input{body};
    env.input = &input;
    auto end = run_line(args, "h:1,h:2", env);
    return fmt::format("{}|{}|{}",
                       end.status ? std::to_string(*end.status)
                                  : std::string{name_of(end.code)},
                       printed, end.problem);
  }

  std::function<reply(const request&)> serve;
  process_control* processes = nullptr;
  std::chrono::milliseconds now{};
  /// The port, method and target of each request.
  std::vector<std::string> asked;
  std::vector<std::string> warnings;
};

/// Returns an event with one change: the key `a` gets the value `v`.
inline std::string change_event(int revision) {
  return fmt::format(
    "id: {0}\nevent: change\ndata: {{\"revision\":{0},"
    R"("changes":[{{"type":"put","key":"a","value":"dg=="}}]}})"
    "\n\n",
    revision);
}

} // namespace kvctl::testing
