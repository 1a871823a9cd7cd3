#include "kvctl/cli/command.hpp"

#include "kvctl/text/output.hpp"

#include <fmt/format.h>

namespace kvctl {

namespace {

/// The longest --timeout without a unit that was probably meant as seconds.
constexpr std::chrono::milliseconds most_likely_seconds{60};

/// Names the timeout as a cause of a failure if it may be meant as seconds.
command_result with_timeout_hint(command_result x, const options& opts) {
  auto may_be_late = x.code == outcome::not_done || x.code == outcome::unknown;
  if (may_be_late && !x.problem.empty() && opts.timeout_lacks_unit
      && opts.timeout <= most_likely_seconds)
    x.problem = fmt::format(
      "--timeout {0} means {0} milliseconds, write {0}s for seconds; {1}",
      opts.timeout.count(), x.problem);
  return x;
}

} // namespace

command_result run_command(const action& wanted, const options& opts,
                           const environment& env) {
  try {
    return with_timeout_hint(run_about(wanted.subject, wanted.run, opts, env),
                             opts);
  } catch (const json::exception&) {
    auto is_read = wanted.effect == effect_t::none;
    return {is_read ? outcome::not_done : outcome::unknown,
            "the answer is not one of kvnode. Check --endpoints"};
  }
}

} // namespace kvctl
