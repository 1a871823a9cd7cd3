#include "caf/raft/net/certificate_watch.hpp"

#include "caf/raft/cluster/renewal.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>

namespace caf::raft {

namespace {

constexpr timespan warning_interval = std::chrono::hours(24);

/// Returns "2026-01-31 12:00 UTC".
std::string date_text(wall_time x) {
  return fmt::format("{:%Y-%m-%d %H:%M} UTC", fmt::gmtime(seconds_of(x)));
}

} // namespace

void certificate_watch::check(wall_time now) {
  auto is_new = certificate_->refresh();
  if (!is_new) {
    say_.error(is_new.error().text);
  } else if (*is_new) {
    next_warning_ = {};
    say_.info(fmt::format("new connections use a new certificate, which is "
                          "valid until {}",
                          date_text(certificate_->period().until)));
  }
  // The clock may have been set back.
  if (now >= next_warning_ || now + warning_interval < next_warning_)
    warn(now);
}

void certificate_watch::warn(wall_time now) {
  auto period = certificate_->period();
  auto x = status_of(period, now);
  auto is_early = now < period.from;
  if (!is_early && !should_renew(x.lifetime, x.left))
    return;
  next_warning_ = now + warning_interval;
  // The end is reported when it comes, not up to a day later.
  if (now < x.expires)
    next_warning_ = std::min(next_warning_, x.expires);
  if (is_early)
    say_.error(fmt::format("the certificate is not valid before {}, and the "
                           "clock of this machine says {}: new connections are "
                           "refused. Check this clock and that of the issuer",
                           date_text(period.from), date_text(now)));
  else if (x.left <= timespan{})
    say_.error(fmt::format("the certificate has expired at {}, and the clock "
                           "of this machine says {}: new connections are "
                           "refused. If the clock is right, replace the file",
                           date_text(x.expires), date_text(now)));
  else
    say_.warning(fmt::format("the certificate expires in {}, at {}: replace "
                             "its file before",
                             text_of_time(x.left), date_text(x.expires)));
}

certificate_status status_of(const certificate_period& period, wall_time now) {
  return {period.until, period.until - now, period.until - period.from};
}

} // namespace caf::raft
