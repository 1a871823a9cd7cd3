#include "kvnode/offline/moment.hpp"

#include "kvnode/text.hpp"

#include <fmt/format.h>

#include <chrono>
#include <ctime>

namespace kvnode {

namespace {

/// Later times do not fit into a `wall_time`.
constexpr int last_year = 2200;

constexpr size_t digits_of_nanoseconds = 9;

} // namespace

std::optional<moment> parse_moment(std::string_view text) {
  using namespace std::chrono;
  if (auto number = parse_number(text))
    return *number == 0 ? std::nullopt
                        : std::optional<moment>{caf::raft::index_t{*number}};
  std::string all{text};
  std::tm x{};
  const char* rest = strptime(all.c_str(), "%Y-%m-%dT%H:%M:%S", &x);
  if (rest == nullptr)
    rest = strptime(all.c_str(), "%Y-%m-%d %H:%M:%S", &x);
  if (rest == nullptr)
    return std::nullopt;
  std::string fraction;
  if (*rest == '.')
    for (++rest; *rest >= '0' && *rest <= '9'; ++rest)
      fraction += *rest;
  fraction.resize(digits_of_nanoseconds, '0');
  std::tm zone{};
  rest = strptime(rest, "%z", &zone);
  auto date = year{x.tm_year + 1900} / (x.tm_mon + 1) / x.tm_mday;
  if (rest == nullptr || *rest != '\0' || !date.ok() || date.year() < year{1970}
      || date.year() > year{last_year})
    return std::nullopt;
  return caf::raft::wall_time{sys_days{date}} + hours{x.tm_hour}
         + minutes{x.tm_min} + seconds{x.tm_sec - zone.tm_gmtoff}
         + nanoseconds{std::stol(fraction)};
}

std::string exact_time(caf::raft::wall_time x) {
  using namespace std::chrono;
  auto day = floor<days>(x);
  year_month_day date{day};
  hh_mm_ss time{floor<microseconds>(x - day)};
  return fmt::format("{}-{:02}-{:02}T{:02}:{:02}:{:02}.{:06}Z",
                     static_cast<int>(date.year()),
                     static_cast<unsigned>(date.month()),
                     static_cast<unsigned>(date.day()), time.hours().count(),
                     time.minutes().count(), time.seconds().count(),
                     time.subseconds().count());
}

std::string time_including(caf::raft::wall_time x) {
  return exact_time(std::chrono::ceil<std::chrono::microseconds>(x));
}

} // namespace kvnode
