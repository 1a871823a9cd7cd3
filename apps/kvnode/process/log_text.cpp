#include "kvnode/process/log_text.hpp"

#include "kvnode/text.hpp"

#include <caf/raft/http/audit.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <cstdlib>
#include <ctime>

namespace kvnode {

namespace {

/// Returns the local time as in RFC 3339: `2025-01-31T09:05:00.123+01:00`.
std::string text_of_time(log_text::time_point now) {
  using namespace std::chrono;
  auto whole = floor<seconds>(now);
  auto time = system_clock::to_time_t(whole);
  std::tm parts{};
  localtime_r(&time, &parts);
  auto offset = parts.tm_gmtoff / 60;
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}{}{:02}:{:02}",
                     parts.tm_year + 1900, parts.tm_mon + 1, parts.tm_mday,
                     parts.tm_hour, parts.tm_min, parts.tm_sec,
                     duration_cast<milliseconds>(now - whole).count(),
                     offset < 0 ? '-' : '+', std::abs(offset) / 60,
                     std::abs(offset) % 60);
}

nlohmann::ordered_json audit_fields(const audit_line& x) {
  auto or_null = [](const std::string& text) {
    return text.empty() ? nlohmann::ordered_json{}
                        : nlohmann::ordered_json(text);
  };
  return {{"action", x.action},          {"token", or_null(x.token)},
          {"client", or_null(x.client)}, {"outcome", to_string(x.outcome)},
          {"reason", or_null(x.reason)}, {"count", x.count}};
}

} // namespace

std::string log_text::line(const raft::log_line& x, time_point now,
                           const audit_line* audit) const {
  if (format_ == log_format::text)
    return fmt::format("{} {} {}\n", text_of_time(now), to_string(x.level),
                       on_one_line(x.text));
  nlohmann::ordered_json result{{"time", text_of_time(now)},
                                {"level", to_string(x.level)},
                                {"member", member_.value}};
  if (x.group)
    result["group"] = x.group.value;
  result["message"] = x.text;
  if (audit != nullptr)
    result["audit"] = audit_fields(*audit);
  // ASCII only: no character that ends a line or controls a terminal is left.
  return result.dump(-1, ' ', true,
                     nlohmann::ordered_json::error_handler_t::replace)
         + "\n";
}

std::string log_text::notice(raft::log_level level, std::string_view text,
                             time_point now) const {
  if (format_ == log_format::text)
    return on_one_line(text) + "\n";
  return line({level, {}, text}, now);
}

} // namespace kvnode
