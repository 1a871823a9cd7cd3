#include "kvctl/client/calls.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace kvctl {

namespace {

using std::chrono::milliseconds;

milliseconds since(std::chrono::steady_clock::time_point start,
                   const environment& env) {
  return std::chrono::duration_cast<milliseconds>(env.now() - start);
}

/// Returns limits that end within the time that is left.
time_limits shortened(time_limits x, milliseconds left) {
  x.connect = std::min(x.connect, left);
  x.total = std::min(x.total, left);
  return x;
}

// -- probes -------------------------------------------------------------------

/// Succeeds at a member that knows a leader.
constexpr auto ready_probe = "/health";

/// Succeeds at any member that runs.
constexpr auto live_probe = "/health?live";

/// How long the endpoint whose turn it is has for a probe before the others get
/// one, and at least how much later than them it may answer.
constexpr milliseconds head_start{100};

/// How much later than the others an endpoint may answer when all are asked, if
/// --timeout does not allow more.
constexpr milliseconds usual_grace{500};

/// With a shorter --timeout, a probe could take the time that the request needs.
constexpr milliseconds least_timeout_for_probes{1000};

bool uses_probes(const options& opts) {
  return opts.endpoints.size() > 1 && opts.timeout >= least_timeout_for_probes;
}

/// Finds out which endpoints are in shape for a request. Without that, a member
/// that hangs would cost seconds, and leave the outcome of a change unknown.
/// @param passed The time that the request has taken so far. A slow endpoint
///               gets as much, in case that the quick ones are of no use.
std::vector<reply> probe(const attempt& next, bool needs_leader,
                         milliseconds passed, const options& opts,
                         const environment& env) {
  // Most of the time stays for the request itself.
  auto limit = std::min(next.limits.total / 4, status_limit);
  return env.send_to_all(opts.endpoints,
                         {.target = needs_leader ? ready_probe : live_probe,
                          .is_probe = true},
                         {.connect = limit,
                          .silence = limit,
                          .total = limit,
                          .grace = std::max(head_start, passed),
                          .favorite = next.endpoint,
                          .head_start = std::min(limit, head_start)});
}

/// Decides whether to pass over an endpoint because others are in better shape.
/// @param probed The replies to a probe; empty if there was none.
/// @returns Why the request is not sent there; `nullopt` if it is.
std::optional<reply> pass_over(size_t position,
                               const std::vector<reply>& probed) {
  auto rank = [](const reply& x) {
    return std::pair{is_served(x), x.kind == reply::kind_t::answered};
  };
  if (std::none_of(probed.begin(), probed.end(),
                   [&](auto& x) { return rank(x) > rank(probed[position]); }))
    return std::nullopt;
  return reply{.kind = reply::kind_t::not_sent,
               .problem = reason_of(probed[position]),
               .advice = probed[position].advice};
}

// -- requests -----------------------------------------------------------------

/// The errors of all attempts of a request.
struct history {
  /// The last reason of each endpoint; empty: there is none.
  std::vector<std::string> reasons;
  /// The hint to print if no member has done the request.
  std::string advice = name_members;
};

std::string joined(const std::vector<std::string>& reasons) {
  std::string result;
  for (auto& x : reasons)
    if (!x.empty())
      result += (result.empty() ? "" : "; ") + x;
  return result;
}

/// Says what went wrong and what would help.
std::string explain(outcome code, const reply& last, const history& past,
                    const request& asked) {
  switch (code) {
    case outcome::done:
      break;
    case outcome::refused:
    case outcome::invalid:
      return reason_of(last);
    case outcome::not_done:
      return fmt::format("not done: {}. {}", joined(past.reasons), past.advice);
    case outcome::unknown:
      return fmt::format("it may or may not have been done: {}. Check with {} "
                         "before you repeat it",
                         joined(past.reasons), asked.check_with);
  }
  return {};
}

} // namespace

void move_to_front(std::vector<endpoint>& xs, size_t position) {
  auto at = xs.begin() + static_cast<ptrdiff_t>(position);
  std::rotate(xs.begin(), at, at + 1);
}

void move_to_back(std::vector<endpoint>& xs, size_t position) {
  auto at = xs.begin() + static_cast<ptrdiff_t>(position);
  std::rotate(at, at + 1, xs.end());
}

call_result call(const request& asked, const options& opts,
                 const environment& env, bool has_served) {
  attempts plan{opts.endpoints.size(), asked.effect, opts.timeout};
  history past;
  past.reasons.resize(opts.endpoints.size());
  call_result result;
  std::vector<reply> probed;
  std::vector<std::string> refusals(opts.endpoints.size());
  auto start = env.now();
  while (auto next = plan.next(since(start, env))) {
    env.pause(next->pause);
    auto& to = opts.endpoints[next->endpoint];
    if (probed.empty() && uses_probes(opts)
        && !std::exchange(has_served, false))
      probed = probe(*next, asked.needs_leader, since(start, env), opts, env);
    if (auto reason = pass_over(next->endpoint, probed)) {
      result.answer = std::move(*reason);
    } else {
      auto limits = shortened(next->limits, opts.timeout - since(start, env));
      if (asked.loads_state && !opts.is_timeout_given)
        limits.silence = limits.total = usual_limit_for_load;
      result.answer = env.send(to, asked, limits);
      probed.clear();
    }
    result.endpoint = next->endpoint;
    plan.add(result.answer);
    if (plan.result() == outcome::done)
      break;
    auto reason = reason_of(result.answer);
    // The last attempt often has too little time to get the same refusal again.
    if (auto& earlier = refusals[next->endpoint];
        result.answer.kind == reply::kind_t::answered)
      earlier = reason;
    else if (result.answer.kind == reply::kind_t::lost && !earlier.empty())
      reason = fmt::format("{}, and then {}", earlier, reason);
    past.reasons[next->endpoint] = to_string(to) + ": " + reason;
    if (result.answer.kind == reply::kind_t::answered)
      past.advice = "Repeating it is safe";
    else if (!result.answer.advice.empty())
      past.advice = result.answer.advice;
    else if (result.answer.kind == reply::kind_t::lost
             && past.advice == name_members)
      past.advice = "Run kvctl explain to see why";
  }
  result.end.code = plan.result();
  result.end.problem = explain(result.end.code, result.answer, past, asked);
  return result;
}

std::vector<reply> send_to_running(const request& asked, milliseconds limit,
                                   const options& opts,
                                   const environment& env) {
  limit = std::min(limit, opts.timeout);
  time_limits limits{std::min(limit, status_limit), limit, limit};
  if (!uses_probes(opts))
    return env.send_to_all(opts.endpoints, asked, limits);
  auto start = env.now();
  limits.grace = std::min(std::max(usual_grace, opts.timeout / 20), limit / 2);
  auto result = env.send_to_all(
    opts.endpoints, {.target = live_probe, .is_probe = true}, limits);
  std::vector<endpoint> running;
  for (size_t i = 0; i < result.size(); ++i)
    if (result[i].kind == reply::kind_t::answered)
      running.push_back(opts.endpoints[i]);
  limits.grace.reset();
  auto replies = env.send_to_all(
    running, asked, shortened(limits, opts.timeout - since(start, env)));
  auto next = replies.begin();
  for (auto& x : result)
    if (x.kind == reply::kind_t::answered)
      x = std::move(*next++);
  return result;
}

call_result ask_revision(const options& opts, const environment& env) {
  return call({.method = "POST", .target = "/txn", .body = "{}"}, opts, env);
}

command_result print_read(const environment& env, const std::string& text) {
  return {env.print(text) ? outcome::done : outcome::not_done};
}

} // namespace kvctl
